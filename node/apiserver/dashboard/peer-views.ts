// The peers as the dashboard draws them: what this peer knows of each, at once, and who sees whom, from answers of the others
// that are at most a few seconds old. Others are asked only while somebody looks; nobody waits for a peer that is silent.
import { censusLines, followerWords, isHolder, notablePeers } from '../../base/census.ts'
import type { Clock } from '../../base/clock.ts'
import type { ClusterStatus, DoctorReport } from '../../base/control.ts'
import type { Logger } from '../../base/logger.ts'
import { fewMachines } from '../../base/many.ts'
import { pathWords, roundTripWords } from '../../base/path-words.ts'
import type { JsonObject } from '../../objects/json.ts'
import { peerViewsAgeMs } from './limits.ts'

export interface PeerViewsDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly status: () => ClusterStatus
  /** Asks every peer whom it sees. */
  readonly examine: () => Promise<DoctorReport>
}

/** Of a large cluster the page gets so many paths, those that are not the best, and so many findings. */
const pathsMost = 50
const findingsMost = 20

/** The machines that the page draws, and sentences about all. Of many it draws those that hold the state and some that are not well. */
function drawn({ peers }: ClusterStatus): Pick<ClusterStatus, 'peers'> & { readonly census?: readonly string[] } {
  const explanation = peers.some(({ role }) => role === 'follower') ? followerWords : []
  if (peers.length <= fewMachines) return explanation.length === 0 ? { peers } : { peers, census: explanation }
  const notable = notablePeers(peers)
  return { peers: [...notable, ...peers.filter((peer) => isHolder(peer) && !notable.includes(peer))], census: [...censusLines(peers), ...explanation] }
}

/** What the page gets of a report. */
function told({ views, findings, paths, unasked }: DoctorReport): object {
  const isLarge = unasked !== undefined
  const pairs = isLarge ? paths?.pairs.filter(({ kind }) => kind !== 'lan' && kind !== 'direct').slice(0, pathsMost) : paths?.pairs
  return {
    views, findings: isLarge ? findings.slice(0, findingsMost) : findings,
    paths: pairs?.map((pair) => ({ ...pair, words: pathWords(pair), roundTrip: roundTripWords(pair) })),
  }
}

export class PeerViews {
  readonly #deps: PeerViewsDeps
  #last: { readonly report: DoctorReport; readonly atMs: number } | undefined
  #asking = false

  constructor(deps: PeerViewsDeps) {
    this.#deps = deps
  }

  /** The status of now with the newest answers; old ones are renewed for who reads next. */
  read(): JsonObject {
    const { clock, status } = this.#deps
    const last = this.#last
    if (!this.#asking && (last === undefined || clock.bootMs() - last.atMs >= peerViewsAgeMs)) this.#ask()
    const views = last === undefined ? {} : { ...told(last.report), viewsAgeMs: Math.round(clock.bootMs() - last.atMs) }
    const now = status()
    // As over the control socket: fields that are undefined are left out.
    const plain: JsonObject = JSON.parse(JSON.stringify({ ...now, ...drawn(now), ...views }))
    return plain
  }

  #ask(): void {
    const { clock, logger, examine } = this.#deps
    this.#asking = true
    examine()
      .then((report) => { this.#last = { report, atMs: clock.bootMs() } })
      .catch((error: unknown) => logger.warn('peers could not be asked how they see each other', { error }))
      .finally(() => { this.#asking = false })
  }
}
