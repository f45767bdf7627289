// What Pods that are not Ready say of themselves: the cause, what to do, and the last words of the container's log.
// `shoal why` prints it, and so does a command that waited for Pods in vain: without it the reader would know that
// something failed, and not what.
import { stripVTControlCharacters } from 'node:util'
import type { Client } from '../client/client.ts'
import { ApiError, ifOutOfReach } from '../client/errors.ts'
import { events as eventType, pods as podType } from '../client/resource-types.ts'
import type { Event, Pod } from '../objects/generated/core-v1.ts'
import { isPodReady } from '../objects/pods/lifecycle.ts'
import { whyPod } from '../objects/pods/why.ts'
import type { Cause } from '../objects/pods/why.ts'

const tailLines = '5'

type PodName = Pick<Pod['metadata'], 'name' | 'namespace'>

const timeOf = ({ lastTimestamp, eventTime, metadata }: Event): string =>
  lastTimestamp ?? eventTime ?? metadata.creationTimestamp ?? ''

/** The events about an object, the oldest first; none where the caller may not read them. */
export async function eventsOf(client: Client, namespace: string, uid: string): Promise<readonly Event[]> {
  const { items } = await client
    .resource(eventType)
    .list({ namespace, fieldSelector: `involvedObject.uid=${uid}` })
    .catch(ifOutOfReach({ items: [] }))
  return [...items].sort((a, b) => (timeOf(a) < timeOf(b) ? -1 : 1))
}

/** The end of a container's log: of the run that crashed, if it was started again since. */
async function lastLines(
  client: Client,
  { name = '', namespace }: PodName,
  container: string,
): Promise<readonly string[]> {
  const path = client.resource(podType).path(namespace, name, 'log')
  for (const previous of [{}, { previous: 'true' }]) {
    try {
      // With its time before each line a log never is JSON, which the client would read.
      const text = await client.transport.send({
        method: 'GET',
        path,
        query: { container, tailLines, timestamps: 'true', ...previous },
      })
      if (typeof text === 'string' && text.trim() !== '')
        return text
          .trimEnd()
          .split('\n')
          .map((line) => line.replace(/^\S+ /, ''))
    } catch (error) {
      // A container that never ran has no log, and what the status says was told already.
      if (!(error instanceof ApiError)) throw error
    }
  }
  return []
}

/** Text from the cluster as one line that cannot steer a terminal. */
export const plainLine = (text: string): string =>
  stripVTControlCharacters(text)
    .replaceAll(/\p{Cc}+/gu, ' ')
    .trimEnd()

/** One cause, and below it its numbers, what to do, and the end of the log if it is about a container of this Pod. */
export async function causeLines(
  client: Client,
  pod: PodName,
  { cause, figures = [], remedy, container }: Cause,
): Promise<readonly string[]> {
  const log = container === undefined ? [] : await lastLines(client, pod, container)
  const below = [
    ...figures,
    ...(remedy === '' ? [] : [remedy]),
    ...(log.length === 0 ? [] : ['Its log ends:', ...log.map((line) => `  ${line}`)]),
  ]
  return [cause, ...below.map((line) => `  ${line}`)].map(plainLine)
}

/**
 * Why one Pod is not well: a line for each cause, and below it what to do and the end of the log. Empty for a Pod that
 * is well.
 */
export async function wordsOfPod(client: Client, pod: Pod): Promise<readonly string[]> {
  const { namespace = '', uid = '' } = pod.metadata
  const lines: string[] = []
  for (const cause of whyPod(pod, await eventsOf(client, namespace, uid)))
    lines.push(...(await causeLines(client, pod.metadata, cause)))
  return lines
}

/** The same of several Pods, each under its name; that there is none is said too. */
export async function wordsOfPods(client: Client, pods: readonly Pod[]): Promise<string> {
  if (pods.length === 0) return 'there is no Pod'
  const lines: string[] = []
  for (const pod of pods.filter((each) => !isPodReady(each))) {
    const words = await wordsOfPod(client, pod)
    lines.push(
      `${pod.metadata.name ?? ''} on ${pod.spec?.nodeName ?? 'no Node'}:`,
      ...(words.length === 0 ? [`  ${pod.status?.phase ?? 'Pending'}`] : words.map((line) => `  ${line}`)),
    )
  }
  return lines.length === 0 ? 'every Pod that is there is Ready' : lines.join('\n')
}
