// Where this machine is in its cluster's network, for all parts of the daemon: under which addresses it is reached, in
// which zone it stands, and whether a tunnel lies below it. It starts before the peer, which speaks through that
// tunnel, and loads the tunnel only if there is one. If the machine's place in the tunnel becomes another one, the
// daemon ends to be started in it.
import { existsSync, rmSync } from 'node:fs'
import { isDeepStrictEqual } from 'node:util'
import type { PeerId } from '../../../protocol/base/ids.ts'
import type { Random } from '../../../protocol/base/random.ts'
import { isSamePlace } from '../../../protocol/base/tunnel-place.ts'
import type { PeerRecord } from '../../../protocol/engine/types.ts'
import type { Clock, Timer } from '../../base/clock.ts'
import { type ClusterNetwork, earlierNetwork } from '../../base/cluster-network.ts'
import type { PathsReport } from '../../base/control.ts'
import { about, broken, onNodes, type ReportedFinding } from '../../base/findings/finding.ts'
import type { Startable } from '../../base/lifecycle.ts'
import type { Logger } from '../../base/logger.ts'
import type { NodePlace } from '../../kubelet/types.ts'
import type { OverlayBackend } from '../../network/overlay/backend.ts'
import { overlapFinding, overlapsOf } from '../../objects/cluster-ranges.ts'
import { hostsOf, movedTo, portOf } from '../../peer/addresses.ts'
import type { DataDirectory } from '../../peer/data-directory.ts'
import type { OwnDescription } from '../../peer/own-records.ts'
import type { PeerMachine, PeerSettings } from '../../peer/peer-deps.ts'
import type { Peer } from '../../peer/peer.ts'
import { agreedNetwork, parseObject } from '../../peer/records.ts'
import { machineNetworks } from '../../platform/kernel/networks.ts'
import { isMachineThatSleeps } from '../../platform/sleeping.ts'
import type { StateReader } from '../../store/types.ts'
import { modeOf, type TunnelMode } from '../move.ts'
import type { Said } from '../report.ts'
import type { PathView } from '../types.ts'
import { describeEveryMs, doctorAnswerMs, placeSettleMs, siteSettleMs, statusPathsMs } from './limits.ts'
import { addressBehind, addressBeside } from '../../network/address/own-address.ts'
import type { MemberSettings } from './settings.ts'
import { unheeded } from './network-options.ts'
import type { Asker } from './questions.ts'
import type { Tunnelling } from './tunnelling.ts'

/** What `shoal doctor` learns of the tunnel and the machine's networks. */
interface Examination {
  readonly findings: readonly ReportedFinding[]
  readonly paths?: PathsReport
}

export interface LocationDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly random: Random
  readonly directory: DataDirectory
  readonly store: StateReader
  /** The daemon must end, and be started anew. */
  readonly restart: () => void
}

export class Location implements Startable, PeerMachine {
  /** The cluster's network, as it was when the daemon started. */
  readonly network: ClusterNetwork
  readonly mode: TunnelMode
  readonly #deps: LocationDeps
  readonly #settings: MemberSettings
  readonly #address: string
  #tunnelling: Tunnelling | undefined
  #peer: Peer | undefined
  #followed: readonly PeerRecord[] | undefined
  #isLoaded = false
  #settling: Timer | undefined
  #sleeps = { value: false, atMs: Number.NEGATIVE_INFINITY }
  /** The zone that the machine's site suggests, and since when. */
  #site = { zone: '', sinceMs: 0 }

  /** `address`: the machine's own, outside any tunnel. */
  constructor(deps: LocationDeps, settings: MemberSettings, address: string) {
    const { file } = deps.directory.read()
    this.#deps = deps
    this.#settings = settings
    this.#address = address
    this.network = file.network ?? earlierNetwork
    this.mode = modeOf(file.tunnel)
  }

  async start(): Promise<void> {
    const { clock, logger, random, directory } = this.#deps
    const identity = directory.read()
    const place = identity.file.tunnel
    for (const { name, given } of unheeded(this.#settings, this.network))
      logger.warn('an option that only a new cluster reads differs from what this cluster has', { option: name, given })
    if (place === undefined || this.mode === 'none') return existsSync(directory.paths) ? this.forget() : undefined
    const { Tunnelling } = await import('./tunnelling.ts')
    const address = addressBehind(this.#address)
    this.#tunnelling = new Tunnelling(
      {
        clock,
        random,
        logger,
        file: () => (this.#peer?.identity ?? identity).file,
        hasQuorum: () => this.#peer?.agreed.quorum() === true,
        detour: (addresses) => this.#peer?.detour(addresses),
      },
      { settings: this.#settings, identity, network: this.network, place, address, file: directory.paths },
    )
    await this.#tunnelling.start()
  }

  async stop(): Promise<void> {
    this.#settling?.cancel()
    this.#isLoaded = false
    await this.#tunnelling?.stop()
  }

  /** Takes away what a tunnel has left on this machine. */
  async forget(): Promise<void> {
    if (this.mode === 'none' && !existsSync(this.#deps.directory.paths)) return
    const { removeTunnel } = await import('../kernel.ts')
    await removeTunnel()
    rmSync(this.#deps.directory.paths, { force: true })
  }

  /** Where the peer listens and is dialled. `outer`: what it would tell others without a tunnel. */
  peerSettings(outer: readonly string[]): Pick<PeerSettings, 'listen' | 'advertise' | 'wireGuardPort'> {
    const { listen } = this.#settings
    const [own] = this.#tunnelling?.addresses ?? []
    if (own === undefined) return { listen, advertise: outer }
    const inside = movedTo(own, listen[0])
    const wireGuardPort = portOf(listen[0])
    if (this.mode === 'beside') return { listen, advertise: outer, wireGuardPort }
    return {
      listen: hostsOf(listen).includes('0.0.0.0') ? listen : [...listen, inside],
      advertise: [inside],
      wireGuardPort,
    }
  }

  /** The peer runs. */
  follow(peer: Peer): void {
    this.#peer = peer
    this.tableChanged()
  }

  /** The daemon runs with all its parts, and its state is as new as it could get. */
  loaded(): void {
    this.#isLoaded = true
    this.tableChanged()
  }

  /** The Node's InternalIPs, one a family. */
  internal(): readonly string[] {
    return this.#inside?.addresses ?? [this.#address, addressBeside(this.#address) ?? []].flat()
  }

  /** An address of the interface by which the machine reaches other networks now. */
  outside(): string {
    return this.#inside?.outside.address ?? this.#address
  }

  /** The name or address under which people reach this machine. */
  host(): string {
    return this.#inside?.outside.host ?? this.#address
  }

  /** Undefined for VXLAN alone. */
  backend(): OverlayBackend | undefined {
    return this.#tunnelling?.backend
  }

  /** What the Node says beside its InternalIPs. */
  nodePlace(): NodePlace {
    const outside = this.#inside?.outside
    return {
      addresses: outside?.nodeAddresses() ?? [],
      networks: outside?.networks() ?? [],
      zone: this.#own?.zone ?? '',
    }
  }

  describe(): OwnDescription {
    const nowMs = this.#deps.clock.bootMs()
    if (nowMs - this.#sleeps.atMs >= describeEveryMs) this.#sleeps = { value: isMachineThatSleeps(), atMs: nowMs }
    const zone = this.#settings.zone === '' ? this.#siteZone(nowMs) : this.#settings.zone
    return {
      endpoints: this.#inside?.outside.endpoints(),
      // A restart of the machine forgets that it has slept.
      ...(this.#sleeps.value ? { sleeps: true } : {}),
      ...(zone === undefined ? {} : { zone }),
    }
  }

  tableChanged(): void {
    const records = this.#peer?.peers()
    // A table without this machine is from before it joined, or from after its removal.
    if (records === undefined || this.#own === undefined) return
    if (!isDeepStrictEqual(records, this.#followed)) this.#tunnelling?.follow(records)
    this.#followed = records
    if (this.#isLoaded) this.#settling ??= this.#deps.clock.after(placeSettleMs, () => void this.#followPlace())
  }

  async asked(_from: PeerId, frame: Uint8Array): Promise<Uint8Array | undefined> {
    const what = parseObject(frame)?.['what']
    const asker = this.asker()
    if (asker === undefined || (what !== 'paths' && what !== 'tunnel-offer')) return undefined
    const { answer } = await import('./questions.ts')
    return answer(asker, what)
  }

  /** For questions to the other members; undefined until the peer runs. */
  asker(): Asker | undefined {
    const standing: Asker['standing'] = () => ({
      runs: this.#isLoaded ? this.mode : undefined,
      view: this.#tunnelling?.view(),
    })
    return this.#peer === undefined ? undefined : { peer: this.#peer, clock: this.#deps.clock, standing }
  }

  /** The paths between all machines, or between some of a large cluster; undefined without a tunnel. */
  async paths(): Promise<PathsReport | undefined> {
    return (await this.#report('status'))?.paths
  }

  /** This machine's own paths; none without a tunnel. */
  ownPaths(): readonly PathView[] {
    return this.#tunnelling?.view().paths ?? []
  }

  /** When the tunnel last heard the daemon of that machine, by the boot-time clock. */
  heardMs(name: string): number | undefined {
    return this.#tunnelling?.heardMs(name)
  }

  /** For `shoal doctor`. */
  async examine(): Promise<Examination> {
    const [report, networks] = await Promise.all([this.#report('doctor'), machineNetworks()])
    const name = this.#peer?.identity.file.name ?? ''
    const overlaps = overlapsOf(this.network, networks).map((overlap) => {
      const found = overlapFinding(overlap, 'later')
      return { ...found, cause: `on ${name}, ${found.cause}` }
    })
    const obstacles = (this.#tunnelling?.obstacles() ?? []).map(({ chain, reason }) => {
      const cause = `the firewall of ${name} drops tunnel traffic (${chain}), and it could not be opened: ${reason}`
      return about(chain, broken('firewall-blocks-tunnel', cause, 'Allow it in that chain.'))
    })
    const findings = [...overlaps, ...obstacles].map((found) => onNodes([name], found))
    return { ...report, findings: [...findings, ...(report?.findings ?? [])] }
  }

  get #inside(): Tunnelling | undefined {
    return this.mode === 'inside' ? this.#tunnelling : undefined
  }

  get #own(): PeerRecord | undefined {
    return this.#peer?.peers().find(({ peer }) => peer === this.#peer?.peerId)
  }

  async #report(command: 'status' | 'doctor'): Promise<Required<Examination> | undefined> {
    const asker = this.asker()
    if (asker === undefined || this.#tunnelling === undefined) return undefined
    const [{ askStandings, askUntilSettled }, { pathsReport, tunnelFindings, worthAsking }] = await Promise.all([
      import('./questions.ts'),
      import('../report.ts'),
    ])
    const { name } = asker.peer.identity.file
    const asked = worthAsking(name, this.#tunnelling.view(), asker.peer.peers())
    const askAll = async (timeoutMs: number): Promise<readonly Said[]> =>
      (await askStandings(asker, timeoutMs, asked)).filter(({ record }) => modeOf(record.tunnel) !== 'none')
    const asking =
      command === 'status' ? askAll(statusPathsMs) : askUntilSettled(asker.clock, () => askAll(doctorAnswerMs))
    const said = await asking
    return { paths: pathsReport(said), findings: tunnelFindings(name, said) }
  }

  /** Undefined while there is nothing to change: paths that have only just been found may not be the best yet. */
  #siteZone(nowMs: number): string | undefined {
    const own = this.#own
    const zone = own === undefined ? undefined : this.#inside?.site(own, this.#peer?.peers() ?? [])
    if (zone !== undefined && zone !== this.#site.zone) this.#site = { zone, sinceMs: nowMs }
    return nowMs - this.#site.sinceMs >= siteSettleMs ? zone : undefined
  }

  async #followPlace(): Promise<void> {
    const { store, logger, restart } = this.#deps
    const [peer, own, network] = [this.#peer, this.#own, agreedNetwork(store)]
    this.#settling = undefined
    if (peer === undefined || own === undefined || network === undefined) return
    const { file } = peer.identity
    if (isSamePlace(file.tunnel, own.tunnel) && JSON.stringify(file.network) === JSON.stringify(network)) return
    peer.note({ network, tunnel: own.tunnel })
    if (modeOf(own.tunnel) !== this.mode) {
      logger.warn('this machine has another place in the tunnel; the daemon ends, to be started in it', {
        was: this.mode,
        now: modeOf(own.tunnel),
      })
      return restart()
    }
    if (network.overlay !== 'wireguard') return
    const { removeVxlan } = await import('../backend.ts')
    await removeVxlan()
  }
}
