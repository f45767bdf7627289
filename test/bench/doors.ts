// Requests to the web example through every door that clients have, at an even pace and a new connection each: the node port
// of each peer, Ingress by host name, the load balancer address. It tells when the last request was sent that failed: failing
// is allowed until the dead are suspected, and no longer. The asking is done by parts/knock.ts in the network of the machines.
import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import { ingresses, services } from '../../node/client/resource-types.ts'
import type { Client } from '../../node/client/client.ts'
import { yardPid } from '../../node/cli/machines/yard-process.ts'
import { rootless } from '../support/clusters/cluster.ts'
import type { BenchCluster } from './cluster.ts'
import type { KnockOrder, KnockReport } from './parts/knock.ts'

/** A place to ask, and the name to ask for. */
export interface Door {
  /** Doors of one kind are counted together. */
  readonly kind: string
  readonly address: string
  readonly port: number
  readonly host: string
}

/** What came of the requests through the doors of one kind. */
export interface Knocks {
  readonly count: number
  readonly failures: number
  /** When the last one was sent that failed, in seconds after the given start; 0 when none did. */
  readonly lastFailureSeconds: number
  readonly lastReason: string
}

/** The doors of the web example: node port and Ingress at each of these peers, and the address that all of them share. */
export async function webDoors(cluster: BenchCluster, client: Client, names: readonly string[]): Promise<readonly Door[]> {
  const service = await client.resource(services).get('web-svr-lb', 'default')
  const ingress = await client.resource(ingresses).get('web-svr-ingress', 'default')
  const nodePort = service.spec?.ports?.[0]?.nodePort ?? 0
  const shared = service.status?.loadBalancer?.ingress?.[0]?.ip ?? ''
  const host = ingress.spec?.rules?.[0]?.host ?? ''
  if (nodePort === 0 || shared === '' || host === '') throw new Error('the web example has no node port, no address or no host yet')
  return [
    ...names.map((name): Door => ({ kind: 'node ports', address: cluster.local.machine(name).address, port: nodePort, host: 'web' })),
    ...names.map((name): Door => ({ kind: 'Ingress', address: cluster.local.machine(name).address, port: 80, host })),
    { kind: 'the shared address', address: shared, port: 80, host: 'web' },
  ]
}

/** Asks at `perSecond` through the doors in turn until it is stopped. */
export class Knocking {
  readonly #child: ChildProcessByStdio<Writable, Readable, null>
  readonly #lines: AsyncIterator<string>

  private constructor(child: ChildProcessByStdio<Writable, Readable, null>) {
    this.#child = child
    this.#lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  }

  /** Resolves when clients ask steadily, so that what is measured afterwards shares the processors with nothing that begins. */
  static async begin(cluster: BenchCluster, doors: readonly Door[], perSecond: number): Promise<Knocking> {
    const order: KnockOrder = { doors, perSecond }
    const user = rootless ? ['-U', '--preserve-credentials'] : []
    const command = ['-t', String(yardPid(cluster.home)), ...user, '-n', process.execPath, join(import.meta.dirname, 'parts/knock.ts'), JSON.stringify(order)]
    const knocking = new Knocking(spawn('nsenter', command, { stdio: ['pipe', 'pipe', 'inherit'] }))
    await knocking.#line()
    return knocking
  }

  /** Sends no more, waits for what is under way, and tells by kind; `startMs`, on the clock of `performance`, is when the fault happened. */
  async stop(startMs: number): Promise<ReadonlyMap<string, Knocks>> {
    this.#child.stdin.end()
    const startEpochMs = Date.now() - (performance.now() - startMs)
    // knock.ts wrote it.
    const reports = JSON.parse(await this.#line()) as readonly [string, KnockReport][]
    return new Map(reports.map(([kind, { count, failures, last }]): [string, Knocks] =>
      [kind, { count, failures, lastFailureSeconds: last === undefined ? 0 : (last.sentEpochMs - startEpochMs) / 1000, lastReason: last?.reason ?? '' }]))
  }

  async #line(): Promise<string> {
    const { value, done } = await this.#lines.next()
    if (done === true) throw new Error('the client of the benchmark ended early')
    return value
  }
}

/** For people: how many failed through which door, and until when. */
export const describeKnocks = (results: ReadonlyMap<string, Knocks>): string =>
  [...results].map(([kind, one]) => `${kind} ${one.failures}/${one.count}${one.failures === 0 ? '' : ` until ${one.lastFailureSeconds.toFixed(2)} s (${one.lastReason})`}`).join(', ')
