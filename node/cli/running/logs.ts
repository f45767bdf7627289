// `shoal logs SERVICE`: the logs of all replicas. With --follow it keeps looking for new Pods and restarted containers,
// and continues after the last line when a connection breaks. With --since it begins with the log history.
import { once } from 'node:events'
import { styleText } from 'node:util'
import { delay } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { ApiError, isNotFound } from '../../client/errors.ts'
import { objectName } from '../../deploy/convert/names.ts'
import { noSuchService, serviceNotRunning } from '../../deploy/operating/errors.ts'
import { containerOf, containerStatusOf, readPods, readServices, replicasIn } from '../../deploy/operating/services.ts'
import { serviceOf } from '../../deploy/rollout/kinds.ts'
import { sharedContainerOf } from '../../objects/docker/shared-network.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import type { HistoryLine } from '../../objects/logs/history.ts'
import { type LogLine, logLines, logTime, mergedByTime } from '../../objects/logs/lines.ts'
import { isAttachedOneOff, projectLabel, serviceLabel } from '../../objects/pods/projects.ts'
import { badArgument } from '../errors.ts'
import { pastTime } from '../past-time.ts'
import { plainLine } from '../pod-words.ts'
import { openBody } from '../streams/dial.ts'
import { type CliContext, integerFlag } from '../verb.ts'
import type { LogsFlags } from './flags.ts'
import { readHistory } from './log-history.ts'
import { indexOf, type ProjectConnection, withProject } from './project.ts'

const lookEveryMs = 1_000
const colours = ['cyan', 'yellow', 'green', 'magenta', 'blue'] as const

/** Which lines are wanted. Times are as in `LogLine`. */
interface Range {
  readonly tail?: number | undefined
  readonly since?: string | undefined
  readonly until?: string | undefined
}

interface Reading {
  readonly project: ProjectConnection
  readonly range: Range
  readonly findPods: () => Promise<readonly Pod[]>
  readonly print: (line: HistoryLine) => Promise<void>
  readonly warn: (message: string) => void
  /** By `originKey`: the time of the last line that was printed before following. */
  readonly printedUntil: Map<string, string>
}

function originOf(pod: Pod): Omit<HistoryLine, keyof LogLine> {
  const { name = '', uid = '' } = pod.metadata
  const service = sharedContainerOf(pod)
  return { pod: name, uid, node: pod.spec?.nodeName ?? '', ...(service === undefined ? {} : { service }) }
}

const lineOf = (pod: Pod, line: LogLine): HistoryLine => ({ ...line, ...originOf(pod) })

/** Includes the node, so that one node cannot make the command skip the lines of another. */
const originKey = ({ node, uid, service = '' }: Omit<HistoryLine, keyof LogLine>): string => `${node}/${uid}/${service}`

const unreadable = (pod: Pod, error: unknown): string =>
  `cannot read the log of ${pod.metadata.name}: ${messageOf(error)}`

/** How far the log of a Pod has been followed. */
interface Cursor {
  /** The container that ran when the command began. Only its log is cut by --tail. */
  readonly initialRun: string | undefined
  time?: string | undefined
  /** The last container whose log was read to its end. */
  finishedRun?: string | undefined
  isOpen?: boolean
  hasWarned?: boolean
}

function rangeOf(flags: LogsFlags): Range {
  const tail = flags.tail === undefined ? 'lines' : 'tail'
  const [since, until] = (['since', 'until'] as const).map((name) => {
    const text = flags[name]
    return text === undefined ? undefined : logTime(pastTime(text, Date.now(), name))
  })
  return { since, until, tail: (flags[tail] ?? 'all') === 'all' ? undefined : integerFlag(flags, tail, 0, 0, 1e9) }
}

/** The ID of the newest container that has started. */
function runOf(pod: Pod): string | undefined {
  const { state, lastState, containerID } = containerStatusOf(pod) ?? {}
  return state?.waiting === undefined ? containerID : lastState?.terminated?.containerID
}

/** Without a signal it ends with the lines that there are. */
async function* linesOf(
  { access }: ProjectConnection,
  pod: Pod,
  { tail, since }: Range,
  signal?: AbortSignal,
): AsyncGenerator<LogLine> {
  const query = new URLSearchParams({
    container: containerOf(pod),
    timestamps: 'true',
    follow: String(signal !== undefined),
  })
  if (tail !== undefined) query.set('tailLines', String(tail))
  if (since !== undefined) query.set('sinceTime', since.replace(/\.\d+/, ''))
  async function* read(asked: URLSearchParams): AsyncGenerator<LogLine> {
    for await (const line of logLines(await openBody({ access, pod, subresource: 'log', query: asked, signal }))) {
      if (since === undefined || line.time > since) yield line
    }
  }
  const { state, lastState } = containerStatusOf(pod) ?? {}
  // As in Docker, the log shows why the container was restarted.
  if (tail === undefined && state?.running !== undefined && lastState?.terminated !== undefined) {
    try {
      yield* read(new URLSearchParams({ ...Object.fromEntries(query), previous: 'true', follow: 'false' }))
    } catch (error) {
      const isRemoved = error instanceof ApiError && error.code === 400
      if (!isRemoved) throw error
    }
  }
  yield* read(query)
}

function printer(flags: LogsFlags, pods: readonly Pod[]): Reading['print'] {
  const prefixes = new Map<string, string>()
  const width = Math.max(0, ...pods.map(originOf).map(({ pod, service = pod }) => service.length))
  const prefixOf = (name: string): string => {
    if (flags.logPrefix === false) return ''
    const plain = `${name.padEnd(width)} | `
    return flags.color === false ? plain : styleText(colours[prefixes.size % colours.length] ?? 'cyan', plain)
  }
  let drained: Promise<unknown> | undefined
  return async ({ pod, service = pod, node, guest, time, text }) => {
    const name = guest === true ? `${service} (guest ${node})` : service
    const prefix = prefixes.getOrInsertComputed(name, () => prefixOf(name))
    if (process.stdout.write(`${prefix}${flags.timestamps === true ? `${time} ` : ''}${text}\n`)) return
    drained ??= once(process.stdout, 'drain').finally(() => (drained = undefined))
    await drained
  }
}

/** A log that cannot be read does not hide the others, but makes the exit status 1. */
async function printOnce(
  { project, range, print, warn, printedUntil }: Reading,
  pods: readonly Pod[],
  history: readonly AsyncIterator<HistoryLine>[] = [],
): Promise<number> {
  let status = 0
  async function* read(pod: Pod): AsyncGenerator<HistoryLine> {
    try {
      for await (const line of linesOf(project, pod, range)) {
        if (range.until !== undefined && line.time >= range.until) return
        yield lineOf(pod, line)
      }
    } catch (error) {
      if (isNotFound(error) || pod.metadata.deletionTimestamp !== undefined) return
      warn(unreadable(pod, error))
      status = 1
    }
  }
  for await (const line of mergedByTime([...history, ...pods.map(read)])) {
    const key = originKey(line)
    if (line.time > (printedUntil.get(key) ?? '')) printedUntil.set(key, line.time)
    await print(line)
  }
  return status
}

/** Prints the history of the Pods that match the selector, or without one of `pods`. Returns the exit status. */
async function printHistory(
  reading: Reading,
  pods: readonly Pod[],
  labelSelector: string | undefined,
): Promise<number> {
  const { project, range } = reading
  const parameters = { labelSelector, sinceTime: range.since, untilTime: range.until, tailLines: range.tail }
  const query = new URLSearchParams()
  for (const [name, value] of Object.entries(parameters)) if (value !== undefined) query.set(name, String(value))

  const warnings = new Map<string, boolean>()
  const warn = (message: string, isFailure: boolean): void => {
    if (!warnings.has(message)) reading.warn(message)
    warnings.set(message, isFailure)
  }
  const { lines, uncovered } = await readHistory({ project, query, pods, warn, wantsAll: labelSelector !== undefined })
  const status = await printOnce(reading, uncovered, [lines])
  return warnings.values().some((isFailure) => isFailure) ? 1 : status
}

async function followPod(
  { project, range, print, warn }: Reading,
  pod: Pod,
  cursor: Cursor,
  end: AbortController,
): Promise<void> {
  const tail = cursor.time === undefined && cursor.initialRun === runOf(pod) ? range.tail : undefined
  cursor.isOpen = true
  try {
    for await (const line of linesOf(
      project,
      pod,
      { tail, since: cursor.time ?? range.since },
      AbortSignal.any([end.signal]),
    )) {
      if (line.time > (cursor.time ?? '')) cursor.time = line.time
      cursor.hasWarned = false
      await print(lineOf(pod, line))
    }
    if (containerStatusOf(pod)?.state?.running === undefined) cursor.finishedRun = runOf(pod)
  } catch (error) {
    if (error instanceof ApiError && [401, 403].includes(error.code)) end.abort(error)
    const isExpected = end.signal.aborted || isNotFound(error) || pod.metadata.deletionTimestamp !== undefined
    if (!isExpected && cursor.hasWarned !== true) warn(unreadable(pod, error))
    cursor.hasWarned = true
  } finally {
    cursor.isOpen = false
  }
}

async function follow(reading: Reading, initial: readonly Pod[]): Promise<never> {
  const end = new AbortController()
  const cursors = new Map<string, Cursor>(initial.map((pod) => [originKey(originOf(pod)), { initialRun: runOf(pod) }]))
  try {
    for (let pods = initial; ; pods = await reading.findPods()) {
      for (const pod of pods) {
        const key = originKey(originOf(pod))
        const cursor = cursors.getOrInsertComputed(key, () => ({ initialRun: undefined }))
        cursor.time ??= reading.printedUntil.get(key)
        if (cursor.isOpen !== true && cursor.finishedRun !== runOf(pod)) void followPod(reading, pod, cursor, end)
      }
      await delay(reading.project.clock, lookEveryMs)
      end.signal.throwIfAborted()
    }
  } finally {
    end.abort()
  }
}

const hasLog = (pod: Pod): boolean => runOf(pod) !== undefined && !isAttachedOneOff(pod)

/** The labels of the named services, or of all. One that is not deployed is an error unless `warn` is given. */
async function wantedServices(
  project: ProjectConnection,
  names: readonly string[],
  warn: Reading['warn'] | undefined,
): Promise<readonly string[]> {
  const deployed = (await readServices(project)).map(serviceOf)
  for (const service of names) {
    if (deployed.includes(objectName(service))) continue
    const error = noSuchService.make({ project: project.project, service, deployed })
    if (warn === undefined) throw error
    warn(error.message)
  }
  return names.length === 0 ? deployed : [...new Set(names.map(objectName))]
}

/** Answers the exit status. */
export function runLogs(context: CliContext, names: readonly string[], flags: LogsFlags): Promise<number> {
  const range = rangeOf(flags)
  const index = indexOf(flags)
  if (index !== undefined && names.length !== 1)
    throw badArgument.make({ argument: '--index', expected: 'exactly one service' })
  return withProject(context, flags, async (project) => {
    const warn = (message: string): void => context.err(plainLine(`warning: ${message}`))
    const findsRemoved = range.since !== undefined && index === undefined
    const services = await wantedServices(project, names, findsRemoved ? warn : undefined)
    const findPods = async (): Promise<readonly Pod[]> => {
      const all = (await readPods(project)).filter((pod) => names.length === 0 || services.includes(serviceOf(pod)))
      return (index === undefined ? all : replicasIn(all).slice(index - 1, index)).filter(hasLog)
    }
    const pods = await findPods()
    const service = services.join(', ')
    if (pods.length === 0 && index !== undefined)
      throw serviceNotRunning.make({ service, reason: `has no replica ${index} with a log` })
    if (pods.length === 0 && range.since === undefined)
      context.err(
        `No container of ${service || project.project} has a log; see \`shoal ps --all\`, ` +
          'or add --since 12h for removed ones.',
      )
    const reading: Reading = { project, range, findPods, warn, print: printer(flags, pods), printedUntil: new Map() }
    const follows = flags.follow === true && range.until === undefined
    if (range.since === undefined) return follows ? follow(reading, pods) : printOnce(reading, pods)

    const ofServices = names.length === 0 ? '' : `,${serviceLabel} in (${service})`
    const selector = index === undefined ? `${projectLabel}=${project.project}${ofServices}` : undefined
    const status = await printHistory(reading, pods, selector)
    return follows ? follow(reading, pods) : status
  })
}
