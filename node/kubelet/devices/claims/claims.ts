// The claims of the Pods of this machine: their drivers prepare them before the first Pod's sandbox is made, and undo
// that when the last Pod has ended. A claim is on record before a driver hears of it, so a daemon that is killed at any
// moment leaves nothing prepared that the next one does not know of. A driver that hangs holds up only the Pods of its
// claims.
import { messageOf } from '../../../base/errors.ts'
import { Slots } from '../../../base/slots.ts'
import { ifOutOfReach } from '../../../client/errors.ts'
import { referenceTo } from '../../../client/event-recorder.ts'
import { pods, resourceClaims } from '../../../client/resource-types.ts'
import { deviceId } from '../../../objects/devices/claims.ts'
import type { Container, Pod, ResourceStatus } from '../../../objects/generated/core-v1.ts'
import { devicesFailed } from '../../errors.ts'
import { keep, readKept } from '../../kept-file.ts'
import { oneByOne } from '../../one-by-one.ts'
import { identityOf } from '../../view.ts'
import { Drivers } from './drivers.ts'
import { type ClaimUse, heldClaimOf, obstacleTo, usesOf, type WantedClaim, wantedClaims } from './plan.ts'
import type { ClaimsDeps, HeldClaim, PreparedDevice } from './types.ts'

/** The file. */
interface Kept {
  readonly drivers: readonly string[]
  readonly claims: readonly HeldClaim[]
}

const waiting = (reason: string): Error => devicesFailed.make({ reason, mayWait: true })

/** See the head of this file. */
export class Claims {
  readonly drivers: Drivers
  readonly #deps: ClaimsDeps
  readonly #path: string
  /** By uid. */
  readonly #held = new Map<string, HeldClaim>()
  /**
   * Uids of those that were prepared in this daemon's life. After a restart of the machine nothing of what drivers did
   * may be left.
   */
  readonly #fresh = new Set<string>()
  /** Uids of Pods whose last try failed. */
  readonly #blocked = new Set<string>()
  /** One thing at a time for each claim, by uid. */
  readonly #turns = new Map<string, { readonly slots: Slots; users: number }>()
  readonly #writes = new Slots(1)
  readonly #abort = new AbortController()

  constructor(deps: ClaimsDeps, path: string) {
    this.#deps = deps
    this.#path = path
    this.drivers = new Drivers({
      ...deps,
      onNames: () => this.#save(),
      onArrival: () => this.#unblock(),
      onHealth: (driver) => this.#healthChanged(driver),
    })
  }

  /** Goes on where the last daemon ended. */
  async start(): Promise<void> {
    const kept = await readKept<Kept>(this.#path).catch((error: unknown) => {
      if (!(error instanceof SyntaxError)) throw error
      this.#deps.logger.warn(
        'the record of prepared claims is damaged: what runs keeps its devices, but their drivers may not hear of its end',
        { error },
      )
      return undefined
    })
    for (const claim of kept?.claims ?? []) this.#held.set(claim.uid, claim)
    this.drivers.start(kept?.drivers ?? [])
  }

  stop(): void {
    this.#abort.abort()
    this.drivers.stop()
  }

  /** Uids of the Pods that have claims. */
  holders(): readonly string[] {
    return [...this.#held.values()].flatMap((claim) => claim.pods)
  }

  /** Has all claims of the Pod prepared; answers why not, which the Pod is told by an event too. */
  async prepare(pod: Pod, signal: AbortSignal): Promise<string | undefined> {
    const { uid } = identityOf(pod)
    // Before the first try: a driver may come while that fails.
    this.#blocked.add(uid)
    try {
      const wanted = wantedClaims(pod)
      if (wanted === undefined) throw waiting('ResourceClaim not created yet')
      for (const claim of wanted) await this.#prepareOne(pod, claim, signal)
      this.#blocked.delete(uid)
      return undefined
    } catch (error) {
      const message = `Failed to prepare dynamic resources: ${messageOf(error)}`
      if (!signal.aborted)
        this.#deps.recorder.event(referenceTo(pods, pod), 'Warning', 'FailedPrepareDynamicResources', message)
      return message
    }
  }

  /** Whether it is on record what the Pod's containers get. */
  isPrepared(pod: Pod): boolean {
    const held = this.#heldBy(identityOf(pod).uid)
    return (
      wantedClaims(pod)?.every(({ name }) =>
        held.some((claim) => claim.name === name && claim.devices !== undefined),
      ) === true
    )
  }

  /** What a container has of its Pod's claims. */
  usesOf(pod: Pod, container: Pick<Container, 'name' | 'resources'>): readonly ClaimUse[] {
    return usesOf(pod, container, this.#heldBy(identityOf(pod).uid))
  }

  /** The health of a container's devices, for its status. */
  healthOf(pod: Pod, container: Container): readonly ResourceStatus[] {
    const healthOf = (one: PreparedDevice) => ({
      resourceID: one.cdiNames[0] ?? deviceId(one),
      ...this.drivers.healthOf(one.driver, one.pool, one.device),
    })
    return this.usesOf(pod, container)
      .filter(({ devices }) => devices.length > 0)
      .map(({ name, devices }) => {
        // Several devices may begin with the same name, which stands for what they all need.
        const named = devices.map(healthOf)
        const isDistinct = new Set(named.map(({ resourceID }) => resourceID)).size === named.length
        const byId = new Map(
          devices.map((device) => [deviceId(device), { ...healthOf(device), resourceID: deviceId(device) }]),
        )
        return { name, resources: isDistinct ? named : [...byId.values()] }
      })
  }

  /**
   * Nothing of the Pod runs any more. Rejects with devicesFailed or pluginCallFailed while a driver has not let go of a
   * claim.
   */
  async free(podUid: string): Promise<void> {
    const held = this.#heldBy(podUid)
    this.#blocked.add(podUid)
    await oneByOne(held, ({ uid }) => this.#inTurn(uid, () => this.#leave(uid, podUid)))
    this.#blocked.delete(podUid)
    if (held.length === 0) return
    this.#deps.onStatus(podUid)
    this.#unblock()
  }

  #heldBy(podUid: string): readonly HeldClaim[] {
    return [...this.#held.values()].filter((claim) => claim.pods.includes(podUid))
  }

  async #prepareOne(pod: Pod, wanted: WantedClaim, signal: AbortSignal): Promise<void> {
    const { uid: podUid, namespace } = identityOf(pod)
    if (this.#heldBy(podUid).some(({ name, uid }) => name === wanted.name && this.#fresh.has(uid))) return
    const claim = await this.#deps.client
      .resource(resourceClaims)
      .get(wanted.name, namespace, signal)
      .catch(ifOutOfReach(undefined))
    if (claim === undefined) throw waiting(`could not find ResourceClaim "${namespace}/${wanted.name}"`)
    const unheld = heldClaimOf(claim)
    await this.#inTurn(unheld.uid, async () => {
      const obstacle = obstacleTo(pod, wanted, claim, [...this.#held.values()])
      if (obstacle !== undefined) throw waiting(obstacle)
      const before = this.#held.get(unheld.uid) ?? unheld
      const joined = { ...before, pods: [...new Set([...before.pods, podUid])] }
      if (this.#fresh.has(joined.uid)) return this.#put(joined)
      // A driver that is not there is not entered, so a Pod that never started does not wait for it at its end.
      const names = [...new Set(joined.allocated.map(({ driver }) => driver))]
      const drivers = names.map((name) => this.drivers.named(name))
      const asked = { ...joined, asked: names }
      await this.#put(asked)
      const devices: PreparedDevice[] = []
      for (const driver of drivers) devices.push(...(await driver.prepare(asked, signal)))
      await this.#put({ ...asked, devices })
      this.#fresh.add(asked.uid)
    })
  }

  async #leave(claimUid: string, podUid: string): Promise<void> {
    const claim = this.#held.get(claimUid)
    if (claim === undefined) return
    const others = claim.pods.filter((uid) => uid !== podUid)
    if (others.length > 0) return this.#put({ ...claim, pods: others })
    // From here on it may be half undone: a Pod that comes now has it prepared anew.
    this.#fresh.delete(claimUid)
    for (const name of claim.asked) await this.drivers.named(name).unprepare(claim, this.#abort.signal)
    this.#held.delete(claimUid)
    await this.#save()
  }

  async #inTurn(claimUid: string, act: () => Promise<void>): Promise<void> {
    const turn = this.#turns.getOrInsertComputed(claimUid, () => ({ slots: new Slots(1), users: 0 }))
    turn.users++
    try {
      await turn.slots.run(act)
    } finally {
      if (--turn.users === 0) this.#turns.delete(claimUid)
    }
  }

  #put(claim: HeldClaim): Promise<void> {
    this.#held.set(claim.uid, claim)
    return this.#save()
  }

  #save(): Promise<void> {
    return this.#writes.run(async () => {
      // The next daemon may have read the file already.
      this.#abort.signal.throwIfAborted()
      const kept: Kept = { drivers: this.drivers.names(), claims: [...this.#held.values()] }
      await keep(this.#path, kept)
    })
  }

  #unblock(): void {
    for (const uid of [...this.#blocked]) this.#deps.onUnblocked(uid)
  }

  #healthChanged(driver: string): void {
    const concerned = [...this.#held.values()].filter(({ asked }) => asked.includes(driver))
    for (const uid of new Set(concerned.flatMap((claim) => claim.pods))) this.#deps.onStatus(uid)
  }
}
