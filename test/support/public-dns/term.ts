// The controller of public DNS as one peer runs it, on a real API and with a clock that a test can advance.
import { challengesIn } from '../../../node/acme/model/records.ts'
import { silentLogger } from '../../../node/base/logger.ts'
import { WorkQueue } from '../../../node/base/work-queue.ts'
import { createClient } from '../../../node/client/client.ts'
import { Informers } from '../../../node/client/informers.ts'
import type { Transport } from '../../../node/client/types.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { DnsController, type DnsDeps, openZone } from '../../../node/public-dns/controller.ts'
import type { Zone } from '../../../node/public-dns/types.ts'
import type { ManualClock } from '../manual-clock.ts'

/** One peer's time as the holder of the controllers. */
export class DnsTerm {
  /** `NAME REASON`. */
  readonly events: string[] = []
  /** What reconciliations were rejected with. */
  readonly failures: string[] = []
  /** Runs after each write to the provider, before the controller learns the outcome. */
  afterWrite = (): void => undefined
  #hasQuorum = true
  readonly #cleanUp = new AsyncDisposableStack()

  static async start(transport: Transport, clock: ManualClock, cluster: string): Promise<DnsTerm> {
    const term = new DnsTerm()
    const informers = new Informers(
      { client: createClient(transport), clock: systemClock(), logger: silentLogger },
      { freeze: true },
    )
    const deps: DnsDeps = {
      featureLevel: () => Number.POSITIVE_INFINITY,
      challengesIn,
      client: createClient({
        watch: (request, signal) => transport.watch(request, signal),
        send: (request, signal) =>
          term.#hasQuorum ? transport.send(request, signal) : Promise.reject(new Error('no quorum')),
      }),
      informers,
      clock,
      events: () => ({ event: ({ name }, _type, reason) => void term.events.push(`${name} ${reason}`) }),
    }
    // Signatures need the real time.
    const controller = new DnsController(deps, cluster, (name, settings, _clock, signal) =>
      term.#observed(openZone(name, settings, systemClock(), signal)),
    )
    const queue = new WorkQueue(
      {
        clock,
        run: (key, signal) => controller.reconcile(key, signal),
        failed: (_key, error) => void term.failures.push(String(error)),
      },
      { capacity: 10, concurrency: 2, backoffBaseMs: 100, backoffMostMs: 5_000 },
    )
    informers.start()
    await informers.whenSynced()
    term.#cleanUp.defer(() => informers.stop())
    term.#cleanUp.defer(() => queue.stop())
    term.#cleanUp.defer(controller.watch(queue))
    return term
  }

  /** From now on its writes to the API fail, while it still sees changes. */
  loseQuorum(): void {
    this.#hasQuorum = false
  }

  stop(): Promise<void> {
    return this.#cleanUp.disposeAsync()
  }

  #observed(zone: Zone): Zone {
    return { ...zone, apply: (updates) => zone.apply(updates).finally(() => this.afterWrite()) }
  }
}
