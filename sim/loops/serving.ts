// The promise that agreement is not needed to keep things running: a Pod that its volume ties to a machine runs
// whenever that machine does, with or without a quorum, and is never replaced.
import type { Pod } from '../../node/objects/generated/core-v1.ts'
import { isTied } from '../../node/objects/pods/tie.ts'
import type { Cluster } from '../cluster.ts'
import type { SimPeer } from '../peer.ts'
import { demand } from '../violation.ts'
import type { SimUs } from '../world/world.ts'
import type { Containers } from './containers.ts'
import { decodeObject } from './places.ts'

/** A kubelet has this long to start the Pod after a reboot. */
const startUs: SimUs = 1_000_000

/** Watches one Pod that nobody changes, from when its machine knows that it is tied. */
export class ServingChecker {
  readonly #name: string
  readonly #cluster: Cluster
  readonly #containers: Containers
  #watched: { readonly home: SimPeer; readonly uid: string; readonly version: number } | undefined
  /** When it last ran, or its machine could not run it. */
  #wellUs: SimUs = 0

  constructor(name: string, cluster: Cluster, containers: Containers) {
    this.#name = name
    this.#cluster = cluster
    this.#containers = containers
  }

  /** Begins to watch if the Pod runs and is tied; answers whether it watches. */
  begin(): boolean {
    for (const home of this.#cluster.running()) {
      const pod = this.#podOn(home)
      const { uid = '', resourceVersion } = pod?.metadata ?? {}
      if (pod === undefined || !isTied(pod) || !this.#containers.of(home.index).has(uid)) continue
      this.#watched = { home, uid, version: Number(resourceVersion) }
      this.#wellUs = this.#cluster.world.nowUs
    }
    return this.#watched !== undefined
  }

  /** Throws a Violation if the Pod does not run although its machine could run it. */
  check(): void {
    if (this.#watched === undefined) return
    const { home, uid, version } = this.#watched
    const { nowUs } = this.#cluster.world
    // A machine that has lost its state knows nothing of the Pod.
    const isAble = home.running && !home.paused && home.machine.revision >= version
    if (!isAble || this.#containers.of(home.index).has(uid)) this.#wellUs = nowUs
    demand(nowUs - this.#wellUs < startUs, 'keeps running', () => `${this.#name} is down on machine ${home.index}`)
  }

  #podOn(peer: SimPeer): Pod | undefined {
    const row = peer.machine.keys.get(`/registry/core/pods/default/${this.#name}`)
    return row === undefined ? undefined : decodeObject<Pod>(row.value, row.revision)
  }
}
