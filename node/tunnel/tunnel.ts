// This machine's end of the tunnel: drives the choice of paths (protocol/paths) by the clock, the messages of other
// machines and what the device says, and has the kernel do what comes of it. It lies below the peer and needs no
// agreement; it is only told who the members are. It never gives up: what fails is logged, shown, and tried again. The
// device stays when it stops, so that Pods go on speaking.
import { required } from '../../protocol/base/assert.ts'
import type { Random } from '../../protocol/base/random.ts'
import { idOf } from '../../protocol/paths/addresses.ts'
import { fullMeshMost, trafficCheckMs } from '../../protocol/paths/limits.ts'
import { Paths, type PathsReady } from '../../protocol/paths/paths.ts'
import type { MachineId, Path, Place } from '../../protocol/paths/types.ts'
import type { Clock, Timer } from '../base/clock.ts'
import { CoalescedRun } from '../base/coalesced-run.ts'
import { messageOf } from '../base/errors.ts'
import type { Startable } from '../base/lifecycle.ts'
import type { Logger } from '../base/logger.ts'
import { Dials } from './dials.ts'
import { keptText, readKept, writeKept } from './kept.ts'
import { Kernel } from './kernel.ts'
import { aloneSampleMs, eagerSampleMs, idleSampleMs, keepAfterMs, mtuMost, placeCheckMs, retryMs } from './limits.ts'
import { Messenger } from './messenger.ts'
import type { Destination, OwnEnd } from './plan.ts'
import { Roster } from './roster.ts'
import { Traffic } from './traffic.ts'
import type { PathView, TunnelMember, TunnelSettings, TunnelView } from './types.ts'

export interface TunnelDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly random: Random
  /** Where this machine is now; asked every second. */
  readonly place: () => Pick<Place, 'networks' | 'declared'>
  /** The largest packet that the device should take; asked whenever it is set up. */
  readonly mtu: () => Promise<number>
  /** The kind of some path is another one. */
  readonly changed: () => void
}

export class Tunnel implements Startable {
  readonly #deps: TunnelDeps
  readonly #settings: TunnelSettings
  readonly #paths: Paths
  readonly #kernel: Kernel
  readonly #dials: Dials
  readonly #messenger: Messenger
  readonly #working: CoalescedRun
  readonly #traffic: Traffic
  readonly #own: OwnEnd
  #roster: Roster
  #maySpare = false
  /** Whether the rules that are set note traffic. */
  #notesTraffic = false
  /** The kernel has to be told of members or paths. */
  #isOutdated = true
  /** While it is, the device has no peers. */
  #isCopy: boolean
  #mtu = mtuMost
  #trouble: string | undefined
  #hasMoved = false
  #isSampleDue = true
  #isCheckDue = false
  #areRulesDue = false
  #sampledMs = Number.NEGATIVE_INFINITY
  #placedMs = Number.NEGATIVE_INFINITY
  #tick: { readonly atMs: number; readonly timer: Timer } | undefined
  #keeping: Timer | undefined
  #keptText: string
  /** What the paths were when they were last looked at. */
  readonly #chosen = new Map<MachineId, Path>()
  #hub: MachineId | undefined
  #isRunning = false

  constructor(deps: TunnelDeps, settings: TunnelSettings) {
    const { clock, logger, random } = deps
    const { range, pods, services, address, port } = settings
    const id = required(idOf(range, address), 'an address in the tunnel')
    const inside = [range, pods, services]
    const kept = readKept(settings.file)
    this.#deps = deps
    this.#settings = settings
    this.#own = { ...settings, id }
    this.#roster = new Roster(this.#own, [], kept.podCidrs)
    this.#isCopy = kept.isCopy
    this.#keptText = keptText(kept)
    this.#paths = new Paths({ self: id, inside, place: this.#place(), kept: kept.paths, hub: kept.hub }, random)
    this.#kernel = new Kernel(settings, this.#own)
    this.#dials = new Dials({ clock, logger, changed: () => this.#working.changed() }, port, inside)
    this.#messenger = new Messenger(
      { clock, logger, receive: (link, message) => this.#feed((nowMs) => this.#paths.receive(link, message, nowMs)) },
      range,
      id,
    )
    this.#working = new CoalescedRun(
      { clock, run: () => this.#work(), failed: (error) => this.#failed(error) },
      retryMs,
    )
    this.#traffic = new Traffic({
      clock,
      logger,
      pauseMs: () => trafficCheckMs[this.#paths.isHubLinked ? 'carried' : 'waiting'],
      seen: (addresses) =>
        this.#feed((nowMs) =>
          this.#paths.used(
            addresses.flatMap((one) => this.#roster.withAddress(one) ?? []),
            nowMs,
          ),
        ),
    })
  }

  /** Resolves to the largest packet that the device takes; rejects if it cannot be set up. */
  async whenSetUp(): Promise<number> {
    await this.#working.whenDone()
    return this.#mtu
  }

  /** Resolves when the device is set up, or has failed for the first time. */
  async start(): Promise<void> {
    this.#isRunning = true
    this.#working.changed()
    await this.#working.whenIdle()
  }

  async stop(): Promise<void> {
    this.#isRunning = false
    this.#tick?.timer.cancel()
    await this.#working.stop()
    this.#traffic.watch(false)
    this.#dials.keep(new Set())
    this.#messenger.close()
    if (this.#keeping !== undefined) this.#keep()
  }

  /**
   * Who has a place in the tunnel, this machine included. The key of anybody else opens nothing from now on.
   * `maySpare`: if they are many, only those get a path that need one.
   */
  members(members: readonly TunnelMember[], maySpare: boolean): void {
    this.#roster = new Roster(this.#own, members, this.#roster.podCidrs)
    this.#maySpare = maySpare
    this.#followMembers()
  }

  /** The cluster has accepted this machine outside the tunnel: if it was a copy, the first one is gone. */
  accepted(): void {
    if (!this.#isCopy) return
    this.#isCopy = false
    this.#followMembers()
  }

  /**
   * The Pod range of each machine, by its name. Resolves when their packets are carried; rejects if the device cannot
   * be set.
   */
  carry(podCidrs: ReadonlyMap<string, string>): Promise<void> {
    const before = this.#roster.podCidrs
    if (podCidrs.size !== before.size || [...podCidrs].some(([name, podCidr]) => before.get(name) !== podCidr)) {
      this.#roster = new Roster(this.#own, this.#roster.members.values(), podCidrs)
      this.#changed()
    }
    return this.#working.whenDone()
  }

  /** Compares the device, its addresses and the routes with what was set, and repairs them. */
  check(): void {
    this.#isCheckDue = true
    // A failed attempt changes devices too, and must keep its back-off.
    if (this.#trouble === undefined) this.#working.changed()
  }

  /** As `Kernel.areRulesEdited`. */
  get areRulesEdited(): boolean {
    return this.#kernel.areRulesEdited
  }

  /** Sets the rules anew, which another program may have flushed. */
  repair(): void {
    this.#areRulesDue = true
    this.#working.changed()
  }

  /** The names of the machines that this one should reach, and does not. */
  unreached(): ReadonlySet<string> {
    if (this.#isCopy)
      return new Set([...this.#roster.members].flatMap(([id, { name }]) => (id === this.#own.id ? [] : [name])))
    return new Set(this.view().paths.flatMap(({ to, kind }) => (kind === 'none' ? [to] : [])))
  }

  /** When the daemon of this machine was last heard, by the boot-time clock. */
  heardMs(name: string): number | undefined {
    const id = this.#roster.members.keys().find((one) => this.#roster.members.get(one)?.name === name)
    return id === undefined ? undefined : this.#paths.heardMs(id)
  }

  view(): Omit<TunnelView, 'isMapped'> {
    const nameOf = (id: MachineId): string => this.#roster.members.get(id)?.name ?? ''
    const paths = this.#paths
      .all()
      .filter(({ isTentative }) => !isTentative)
      .map(({ id, kind, relay, roundTripMs, mtu }): PathView => ({
        to: nameOf(id),
        kind,
        mtu,
        ...(kind === 'relay' || kind === 'relay-tcp' ? { via: nameOf(relay) } : {}),
        ...(roundTripMs === undefined ? {} : { roundTripMs: Math.round(roundTripMs * 10) / 10 }),
      }))
    const trouble = this.#isCopy ? 'another machine lives with its key' : this.#trouble
    return { nat: this.#paths.nat(), paths, ...(trouble === undefined ? {} : { trouble }) }
  }

  #followMembers(): void {
    const members = this.#isCopy ? [] : [...this.#roster.members]
    this.#dials.keep(new Set(members.map(([id]) => id)))
    this.#paths.members(
      members.map(([id, member]) => ({ ...member, id })),
      this.#deps.clock.bootMs(),
      this.#maySpare,
    )
    this.#changed()
  }

  #leaveToFirst(): void {
    this.#deps.logger.error(
      'another machine lives with the key of this one; this one stays out of the tunnel until that is gone',
    )
    this.#isCopy = true
    this.#followMembers()
    // The daemon is about to be ended for the same reason.
    this.#keep()
  }

  #place(): Place {
    return { ...this.#deps.place(), port: this.#settings.port, mtu: this.#mtu }
  }

  #changed(): void {
    this.#isOutdated = true
    if (!this.#isRunning) return
    this.#working.changed()
    this.#keepSoon()
  }

  #onTick(): void {
    this.#tick = undefined
    this.#feed((nowMs) => {
      if (nowMs - this.#placedMs >= placeCheckMs) {
        this.#placedMs = nowMs
        this.#paths.placed(this.#place(), nowMs)
      }
      this.#paths.tick(nowMs)
    })
  }

  /** Gives the choice of paths one input, and carries out what comes of it. */
  #feed(input: (nowMs: number) => void): void {
    if (!this.#isRunning) return
    const { clock } = this.#deps
    const nowMs = clock.bootMs()
    input(nowMs)
    const ready = this.#paths.ready()
    const { hasMoved, isCopy, dials, send, needsSample, tickMs } = ready
    for (const { link, message } of send) this.#messenger.send(link, message)
    for (const dial of dials) void this.#dials.dial(dial)
    this.#notePaths(ready)
    if (isCopy) this.#leaveToFirst()
    if (hasMoved) this.#dials.moved()
    this.#hasMoved ||= hasMoved
    const restMs = this.#roster.members.keys().some((id) => id !== this.#own.id) ? idleSampleMs : aloneSampleMs
    const isSampleDue = nowMs - this.#sampledMs >= (needsSample ? eagerSampleMs : restMs)
    if (isSampleDue) this.#sampledMs = nowMs
    this.#isSampleDue ||= isSampleDue
    if (hasMoved || isSampleDue) this.#working.changed()
    if (this.#tick?.atMs === tickMs) return
    this.#tick?.timer.cancel()
    this.#tick = { atMs: tickMs, timer: clock.after(Math.ceil(tickMs - nowMs), () => this.#onTick()) }
  }

  /** Logs what has changed, and has the kernel and the disk follow. */
  #notePaths({ paths, ended }: PathsReady): void {
    const { members } = this.#roster
    let isRerouted = ended.length > 0 || this.#hub !== this.#paths.hub
    let isOfOtherKind = false
    this.#hub = this.#paths.hub
    for (const id of ended) this.#chosen.delete(id)
    for (const path of paths) {
      const { id, kind, relay, mtu, target, isTentative } = path
      const old = this.#chosen.get(id)
      this.#chosen.set(id, path)
      isRerouted ||= old?.relay !== relay || old.mtu !== mtu
      isOfOtherKind ||= old?.kind !== kind
      if (old?.target?.host !== target?.host || old?.target?.port !== target?.port) this.#keepSoon()
      if (old === undefined || old.kind === kind || isTentative) continue
      this.#deps.logger.info('the path to a machine has changed', {
        to: members.get(id)?.name,
        kind,
        via: members.get(relay)?.name,
      })
    }
    // Among the many paths of a hub some always change; those who care also look now and then.
    if (isOfOtherKind && (!this.#paths.isSparse || this.#chosen.size <= fullMeshMost)) this.#deps.changed()
    if (isRerouted) this.#changed()
  }

  #destinations(): readonly Destination[] {
    return this.#paths.all().flatMap(({ id, relay, mtu }) => {
      const machine = this.#roster.machine(id)
      return machine === undefined ? [] : [{ ...machine, relay, mtu, isHub: id === this.#paths.hub }]
    })
  }

  async #check(): Promise<void> {
    this.#isCheckDue = false
    const missing = this.#kernel.isSetUp ? await this.#kernel.missing(this.#mtu) : []
    if (missing.length === 0) return
    this.#deps.logger.warn('another program has changed the tunnel; setting it up again', { missing })
    this.#kernel.doubt()
  }

  async #work(): Promise<void> {
    if (this.#isCheckDue) await this.#check()
    const areRulesDue = this.#areRulesDue
    this.#areRulesDue = false
    if (!this.#kernel.isSetUp || this.#notesTraffic !== this.#paths.isSparse) await this.#setUp()
    else if (areRulesDue) await this.#kernel.loadRules(this.#notesTraffic)
    const { resets, points } = this.#dials.take()
    const isOutdated = this.#isOutdated || resets.size > 0
    const resting = this.#paths.isSparse ? this.#roster.resting : new Map()
    this.#isOutdated = false
    try {
      if (isOutdated)
        await this.#kernel.apply(this.#destinations(), resting, this.#roster.byKey(resets), this.#deps.clock.bootMs())
      await this.#kernel.point(this.#roster.byKey(points))
    } finally {
      // Also after a failure: the attempt then runs out, and the next one follows.
      for (const id of resets.keys())
        if (!this.#dials.isPending(id)) this.#feed((nowMs) => this.#paths.dialled(id, nowMs))
    }
    if (this.#isSampleDue || this.#hasMoved || points.size > 0) await this.#sample()
    if (this.#trouble !== undefined) this.#deps.logger.info('the tunnel is set up again')
    this.#trouble = undefined
  }

  async #setUp(): Promise<void> {
    const mtu = await this.#deps.mtu()
    this.#notesTraffic = this.#paths.isSparse
    await this.#kernel.setUp(mtu, this.#notesTraffic)
    this.#isOutdated = true
    this.#traffic.watch(this.#notesTraffic)
    await this.#messenger.open()
    this.#mtu = mtu
    this.#paths.placed(this.#place(), this.#deps.clock.bootMs())
    this.#isSampleDue = true
  }

  async #sample(): Promise<void> {
    const hasMoved = this.#hasMoved
    this.#isSampleDue = this.#hasMoved = false
    const peers = await this.#kernel.sample()
    if (peers === undefined) {
      this.#deps.logger.warn("the tunnel's device is missing, changed or not responding; setting it up again")
      return this.#working.changed()
    }
    // wireguard-go would go on sending from an address that the machine no longer has.
    if (hasMoved)
      await this.#kernel.point(
        new Map(peers.flatMap(({ key, endpoint }) => (endpoint === undefined ? [] : [[key, endpoint]]))),
      )
    const samples = peers.flatMap((peer) => {
      const id = this.#roster.withKey(peer.key)
      return id === undefined || !this.#paths.has(id) || this.#dials.isPending(id) ? [] : [{ ...peer, id }]
    })
    for (const { id, endpoint } of samples) this.#dials.sampled(id, endpoint)
    this.#feed((nowMs) => this.#paths.sampled(samples, nowMs))
  }

  #failed(error: unknown): void {
    this.#kernel.doubt()
    if (messageOf(error) !== this.#trouble) this.#deps.logger.error('the tunnel could not be set up', { error })
    this.#trouble = messageOf(error)
  }

  #keepSoon(): void {
    this.#keeping ??= this.#deps.clock.after(keepAfterMs, () => this.#keep())
  }

  #keep(): void {
    this.#keeping?.cancel()
    this.#keeping = undefined
    const paths = new Map(this.#paths.all().map(({ id, relay, target }) => [id, { relay, target }]))
    const text = keptText({
      paths: this.#roster.byKey(paths),
      podCidrs: this.#roster.podCidrs,
      isCopy: this.#isCopy,
      hub: this.#paths.hub,
    })
    if (text === this.#keptText) return
    try {
      writeKept(this.#settings.file, text)
      this.#keptText = text
    } catch (error) {
      this.#deps.logger.warn('the paths to other machines were not written to disk', { reason: messageOf(error) })
    }
  }
}
