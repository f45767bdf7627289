// The row of the table of times about Pods that must be unique: one of a StatefulSet runs on a machine that is killed or cut off;
// how long until it is Ready on another. Its old peer may live on, so nobody replaces it before its lease is over.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Client } from '../../node/client/client.ts'
import { pods, statefulSets } from '../../node/client/resource-types.ts'
import { dialTimeoutMs } from '../../node/peer/limits.ts'
import { type BenchCluster, isServing, secondsUntil } from './cluster.ts'
import { type Figure, timerSpread } from './figures.ts'

const name = 'bench-unique'
/** Since the last answer that its peer had; that is at most 2 s older than the fault, from which this counts. */
const readySeconds = 17.5
const timeoutSeconds = 60

/** Where the Pod is Ready, as this peer sees it. */
async function homeOf(client: Client): Promise<string | undefined> {
  const { items } = await client.resource(pods).list({ namespace: 'default', labelSelector: `app=${name}`, resourceVersion: '0' })
  return items.find(isServing)?.spec?.nodeName
}

/** So many machines killed, and as many cut off, each the one with the Pod. */
export async function uniqueMoves(cluster: BenchCluster, clients: ReadonlyMap<string, Client>, rounds: number, say: (line: string) => void): Promise<readonly Figure[]> {
  const clientOf = (peer: string | undefined): Client => {
    const client = clients.get(peer ?? '')
    if (client === undefined) throw new Error(`no client for ${peer}`)
    return client
  }
  const labels = { app: name }
  await clientOf(cluster.names[0]).resource(statefulSets).create({
    metadata: { name, namespace: 'default' },
    spec: { serviceName: name, selector: { matchLabels: labels }, template: { metadata: { labels }, spec: { terminationGracePeriodSeconds: 1, containers: [{ name: 'nginx', image: 'nginx' }] } } },
  })
  const faults = [
    { what: 'machine killed', act: (peer: string) => cluster.local.killMachine(peer), undo: (peer: string) => cluster.local.startMachine(peer) },
    { what: 'link down', act: (peer: string) => cluster.local.setLink(peer, false), undo: (peer: string) => cluster.local.setLink(peer, true) },
  ]
  const figures: Figure[] = []
  for (const { what, act, undo } of faults) {
    const took: number[] = []
    for (let round = 0; round < rounds; round++) {
      let victim: string | undefined
      const whole = await secondsUntil(performance.now(), timeoutSeconds, async () => {
        const homes = await Promise.all(cluster.names.map((peer) => homeOf(clientOf(peer))))
        victim = homes.every((home) => home === homes[0]) ? homes[0] : undefined
        return victim !== undefined && await cluster.allReady(clientOf(victim))
      }, 500)
      if (victim === undefined || Number.isNaN(whole)) throw new Error(`the Pod was not Ready within ${timeoutSeconds} s, or not all Nodes`)
      // The last victim is Ready as soon as it reaches the leader, while its dial of the third machine may still hang.
      // Without this wait the next fault could leave two machines that are not connected, which is a double fault.
      await sleep(dialTimeoutMs)
      const [peer, observer] = [victim, clientOf(cluster.others(victim)[0])]
      const startMs = performance.now()
      await act(peer)
      const seconds = await secondsUntil(startMs, timeoutSeconds, async () => ![undefined, peer].includes(await homeOf(observer)))
      say(`${what}, ${peer}: its unique Pod was Ready elsewhere after ${seconds.toFixed(2)} s`)
      took.push(seconds)
      await undo(peer)
    }
    figures.push(...timerSpread(`${what}: unique Pod Ready elsewhere`, took, 's', readySeconds))
  }
  return figures
}
