// Puts the tunnel together with what is around it: the members of the agreed table, this machine's addresses and
// firewall, and its router. Only a daemon whose machine has a place in the tunnel loads it. It decides nothing itself.
import { required } from '../../../protocol/base/assert.ts'
import type { PeerId } from '../../../protocol/base/ids.ts'
import { sizeLevel, tunnelLevel } from '../../../protocol/base/levels.ts'
import type { Random } from '../../../protocol/base/random.ts'
import { isTrusted } from '../../../protocol/base/roles.ts'
import type { TunnelPlace } from '../../../protocol/base/tunnel-place.ts'
import { addressIpv6Of, idOf } from '../../../protocol/paths/addresses.ts'
import { safeMtu } from '../../../protocol/paths/limits.ts'
import { chooseZone, type SiteMember } from '../../../protocol/paths/sites.ts'
import type { PeerRecord } from '../../../protocol/engine/types.ts'
import { type Clock, every, type Timer } from '../../base/clock.ts'
import type { ClusterNetwork } from '../../base/cluster-network.ts'
import type { Startable } from '../../base/lifecycle.ts'
import type { Logger } from '../../base/logger.ts'
import { isTunnelKey, tunnelKeyOf } from '../../identity/tunnel-key.ts'
import { noRoute } from '../../network/errors.ts'
import { Firewall, type Obstacle } from '../../network/firewall/firewall.ts'
import { onNetworkChange } from '../../network/kernel/monitor.ts'
import { rulesCheckEveryMs } from '../../network/limits.ts'
import { forward } from '../../network/overlay/forwarding.ts'
import { outsideInterface } from '../../network/overlay/outside.ts'
import { listChains } from '../../network/nft.ts'
import { onRulesetChange } from '../../network/tables/monitor.ts'
import { endpointsOf, hostsOf, outerAddresses, portOf } from '../../peer/addresses.ts'
import type { PeerIdentity } from '../../peer/data-directory.ts'
import type { KnownPeer } from '../../peer/types.ts'
import { isIpv6On } from '../../platform/ipv6.ts'
import { TunnelBackend } from '../backend.ts'
import { mtuMost, overheadBytes, removalGraceMs } from '../limits.ts'
import { modeOf } from '../move.ts'
import { tunnelOpenings } from '../openings.ts'
import { PortMapping } from '../port-mapping.ts'
import { hasTunnelRules } from '../rules.ts'
import { Tunnel } from '../tunnel.ts'
import type { TunnelMember, TunnelView } from '../types.ts'
import { detourAfterMs, nameCheckMs } from './limits.ts'
import type { MemberSettings } from './settings.ts'
import { checkTunnelIsFree } from './admission.ts'
import { Outside } from './outside.ts'

export interface TunnellingDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly random: Random
  /** Whether the peer is in contact with a quorum. */
  readonly hasQuorum: () => boolean
  /** What the cluster file says now. */
  readonly file: () => PeerIdentity['file']
  /** Members that the tunnel has not reached for a while, with their addresses outside it. */
  readonly detour: (addresses: ReadonlyMap<PeerId, readonly string[]>) => void
}

export interface TunnellingOptions {
  readonly settings: MemberSettings
  readonly identity: PeerIdentity
  readonly network: ClusterNetwork
  readonly place: TunnelPlace
  /** One that the machine has. */
  readonly address: string
  readonly file: string
}

/**
 * Whether a large cluster may do without paths that nobody needs. A move from VXLAN checks every pair. A machine that
 * has just joined does not know the level yet, and must not begin by dialling all others; machines that want every path
 * get it from the others in any case.
 */
function maySpare({ network, level = 0 }: PeerIdentity['file']): boolean {
  return network?.overlay === 'wireguard' && (level >= sizeLevel || level < tunnelLevel)
}

export class Tunnelling implements Startable {
  readonly outside: Outside
  readonly backend: TunnelBackend
  /** This machine's own addresses in the tunnel, one a family. */
  readonly addresses: readonly string[]
  readonly #deps: TunnellingDeps
  readonly #range: string
  readonly #publicKey: string
  readonly #mayRelay: boolean
  readonly #tunnel: Tunnel
  readonly #firewall: Firewall
  readonly #mapping: PortMapping
  #members: readonly KnownPeer[] = []
  #maySpare = false
  /** Members that were removed a moment ago. */
  readonly #leaving = new Map<KnownPeer, Timer>()
  /** Since when the tunnel has not reached a member, by its name. */
  #missedMs = new Map<string, number>()
  /** As the peer was told last. */
  #detours = '[]'
  #timers: readonly Timer[] = []

  constructor(deps: TunnellingDeps, { settings, identity, network, place, address, file }: TunnellingOptions) {
    const { clock, logger, random } = deps
    const range = required(network.tunnel, "the tunnel's range")
    const port = portOf(settings.listen[0])
    const keys = tunnelKeyOf(identity.key)
    const hasIpv6 = isIpv6On()
    const listensAt = hostsOf(settings.listen).filter((host) => host.includes('.'))
    this.#deps = deps
    this.#range = range
    this.#publicKey = keys.publicKey
    this.#mayRelay = isTrusted(identity.file)
    this.addresses = [place.address, ...(hasIpv6 ? [addressIpv6Of(idOf(range, place.address) ?? 0)] : [])]
    this.outside = new Outside(deps, settings.address, address, port)
    this.#mapping = new PortMapping({ clock, logger }, port, settings.mapPort)
    this.#tunnel = new Tunnel(
      {
        clock,
        logger,
        random,
        place: () => ({
          networks: this.outside.networks(),
          declared: [...this.#mapping.endpoints(this.outside.address), ...this.outside.declared()],
        }),
        mtu: () => this.#mtu(),
        changed: () => this.#noteMissed(),
      },
      {
        ...keys,
        address: place.address,
        port,
        range,
        pods: network.pods,
        services: network.services,
        hasIpv6,
        file,
        listensAt: listensAt.includes('0.0.0.0') ? [] : listensAt,
      },
    )
    this.backend = new TunnelBackend(this.#tunnel, range, modeOf(place) === 'inside')
    const openings = tunnelOpenings({ peers: port, api: settings.apiPort, kubelet: settings.kubeletPort })
    this.#firewall = new Firewall([], logger, { openings, networks: [range] })
    this.follow(identity.file.peers)
  }

  async start(): Promise<void> {
    const { clock } = this.#deps
    await checkTunnelIsFree(this.#publicKey)
    if (this.#mayRelay) forward(['IPv4'])
    // The peer need not wait for either.
    void this.outside.resolve()
    void this.#firewall.open()
    await this.#tunnel.start()
    this.#noteMissed()
    this.#timers = [
      every(clock, rulesCheckEveryMs, () => this.#check()),
      { cancel: onNetworkChange(this.#deps, () => this.#tunnel.check()) },
      { cancel: onRulesetChange(this.#deps, () => void this.#checkRules()) },
      every(clock, nameCheckMs, () => void this.outside.resolve()),
    ]
  }

  async stop(): Promise<void> {
    for (const timer of [...this.#timers, ...this.#leaving.values()]) timer.cancel()
    this.#mapping.stop()
    await this.#tunnel.stop()
  }

  /** These are the members now. One that is gone keeps its key for a moment, in which it hears that. */
  follow(members: readonly KnownPeer[]): void {
    const before = this.#members
    this.#members = members.filter(({ tunnel }) => modeOf(tunnel) !== 'none' && isTunnelKey(tunnel?.key))
    const staying = new Set(members.map(({ peer }) => peer))
    for (const gone of before.filter(({ peer }) => !staying.has(peer))) {
      this.#leaving.set(
        gone,
        this.#deps.clock.after(removalGraceMs, () => {
          this.#leaving.delete(gone)
          this.#tellMembers()
        }),
      )
    }
    this.#tellMembers()
  }

  view(): TunnelView {
    return { ...this.#tunnel.view(), isMapped: this.#mapping.endpoints(this.outside.address).length > 0 }
  }

  /** As `Tunnel.heardMs`. */
  heardMs(name: string): number | undefined {
    return this.#tunnel.heardMs(name)
  }

  /** Firewalls of this machine that could not be opened. */
  obstacles(): readonly Obstacle[] {
    return this.#firewall.obstacles()
  }

  /** The zone that this machine's site gives it. */
  site(own: PeerRecord, records: readonly PeerRecord[]): string {
    const kinds = new Map(this.#tunnel.view().paths.map(({ to, kind }) => [to, kind]))
    const siteMember = ({ name, zone, sleeps, tunnel }: PeerRecord): SiteMember => ({
      name,
      zone,
      sleeps: sleeps === true,
      id: idOf(this.#range, tunnel?.address ?? '') ?? 0,
    })
    const others = records
      .filter(({ peer }) => peer !== own.peer)
      .map((record) => ({ ...siteMember(record), path: kinds.get(record.name) ?? 'none' }))
    return chooseZone(siteMember(own), others)
  }

  #tellMembers(): void {
    const isTaken = ({ name, tunnel }: KnownPeer): boolean =>
      this.#members.some((member) => member.name === name || member.tunnel?.address === tunnel?.address)
    const leaving = [...this.#leaving.keys()].filter((member) => !isTaken(member))
    const members = [...this.#members, ...leaving].flatMap((member): readonly TunnelMember[] => {
      const { name, tunnel, role = 'peer' } = member
      if (tunnel === undefined) return []
      const endpoints = endpointsOf(outerAddresses(member))
      return [
        {
          name,
          address: tunnel.address,
          key: tunnel.key,
          mayRelay: isTrusted({ ...member, role }),
          holdsState: role === 'peer',
          endpoints,
        },
      ]
    })
    this.#maySpare = maySpare(this.#deps.file())
    this.#tunnel.members(members, this.#maySpare)
  }

  async #mtu(): Promise<number> {
    try {
      const { mtu } = await outsideInterface(this.outside.address)
      return Math.max(safeMtu, Math.min(mtuMost, mtu - overheadBytes))
    } catch (error) {
      // Probes find the size wherever the machine gets a network.
      if (noRoute.is(error)) return mtuMost
      throw error
    }
  }

  #check(): void {
    if (this.#maySpare !== maySpare(this.#deps.file())) this.#tellMembers()
    this.#noteMissed()
    const { paths, nat } = this.#tunnel.view()
    if (this.#detours !== '[]' && this.#deps.hasQuorum()) this.#tunnel.accepted()
    this.#mapping.tick(this.outside.address, nat !== 'none' && paths.some(({ kind }) => kind === 'relay'))
  }

  async #checkRules(): Promise<void> {
    const { status, stdout } = await listChains()
    if (status !== 0) return
    if (!hasTunnelRules(stdout) || this.#tunnel.areRulesEdited) this.#tunnel.repair()
    await this.#firewall.open(stdout)
  }

  /**
   * A machine that was removed while it was off, or whose cluster has left the tunnel, hears of that only outside it.
   */
  #noteMissed(): void {
    const nowMs = this.#deps.clock.bootMs()
    this.#missedMs = new Map([...this.#tunnel.unreached()].map((name) => [name, this.#missedMs.get(name) ?? nowMs]))
    const own = this.outside.endpoints()
    const lost = this.#members.filter(({ name }) => nowMs - (this.#missedMs.get(name) ?? nowMs) >= detourAfterMs)
    const detours = lost.map(
      ({ peer, endpoints = [] }) => [peer, endpoints.filter((address) => !own.includes(address))] as const,
    )
    if (JSON.stringify(detours) === this.#detours) return
    this.#detours = JSON.stringify(detours)
    this.#deps.detour(new Map(detours))
  }
}
