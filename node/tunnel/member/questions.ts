// What members ask each other about the tunnel: how their ends of it stand, and, before a cluster moves, whether they
// could have one.
import type { PeerRecord } from '../../../protocol/engine/types.ts'
import { type Clock, delay } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import { isTunnelKey, tunnelKeyOf } from '../../identity/tunnel-key.ts'
import { plainNetwork } from '../../objects/address-ranges.ts'
import type { MachineNetwork } from '../../objects/cluster-ranges.ts'
import { endpointsOf, outerAddresses } from '../../peer/addresses.ts'
import type { Peer } from '../../peer/peer.ts'
import { isObject, type Json, parseObject } from '../../peer/records.ts'
import { machineNetworks } from '../../platform/kernel/networks.ts'
import { checkDevice } from '../device.ts'
import { noWireGuard } from '../errors.ts'
import { type TunnelMode, tunnelModes } from '../move.ts'
import { fitted, lacksPathAmongAnswering, readView, type Said } from '../report.ts'
import type { TunnelView } from '../types.ts'
import { missingPathMs, missingPathPauseMs, offeredNetworksMost } from './limits.ts'

/** The answer to `paths`. */
export interface Standing {
  /** Undefined while its daemon starts. */
  readonly runs: TunnelMode | undefined
  readonly view: TunnelView | undefined
}

/** The answer to `tunnel-offer`. */
export interface Offer {
  readonly key: string
  readonly networks: readonly MachineNetwork[]
  /** Why it can have no tunnel. */
  readonly problem: string | undefined
}

/** Who asks. */
export interface Asker {
  readonly peer: Pick<Peer, 'peers' | 'peerId' | 'ask' | 'members' | 'identity'>
  readonly clock: Clock
  readonly standing: () => Standing
}

const frameOf = (value: object): Uint8Array => Buffer.from(JSON.stringify(value))

async function ownOffer({ peer }: Asker): Promise<Offer> {
  const problem = await checkDevice().then(
    () => undefined,
    (error: unknown) => {
      if (!noWireGuard.is(error)) throw error
      return `${messageOf(error)} (\`apt-get install --no-install-recommends wireguard-tools wireguard-go\`)`
    },
  )
  return {
    key: tunnelKeyOf(peer.identity.key).publicKey,
    networks: (await machineNetworks()).slice(0, offeredNetworksMost),
    problem,
  }
}

/** This machine's answer to one of the two. */
export async function answer(asker: Asker, what: 'paths' | 'tunnel-offer'): Promise<Uint8Array> {
  if (what === 'tunnel-offer') return frameOf(await ownOffer(asker))
  const { runs, view } = asker.standing()
  return frameOf({ runs, view: view === undefined ? undefined : fitted(view) })
}

/** Nobody waits for a member that is known to be away. */
async function ask({ peer, clock }: Asker, to: PeerRecord, what: string, timeoutMs: number): Promise<Json | undefined> {
  const state = peer.members.members().find(({ peerId }) => peerId === to.peer)?.state
  if (state === 'dead' || state === 'left') return undefined
  const reply = await Promise.race([peer.ask(to.peer, frameOf({ what })), delay(clock, timeoutMs)])
  return reply !== undefined && 'frame' in reply ? parseObject(reply.frame) : undefined
}

/** How these members stand, as far as they say within `timeoutMs`. */
export function askStandings(
  asker: Asker,
  timeoutMs: number,
  records = asker.peer.peers(),
): Promise<readonly (Said & Standing & { readonly record: PeerRecord })[]> {
  const names = new Set(asker.peer.peers().map(({ name }) => name))
  return Promise.all(
    records.map(async (record) => {
      const about = { record, name: record.name, endpoints: endpointsOf(outerAddresses(record)) }
      if (record.peer === asker.peer.peerId) return { ...about, ...asker.standing() }
      const said = await ask(asker, record, 'paths', timeoutMs)
      return {
        ...about,
        runs: tunnelModes.find((mode) => mode === said?.['runs']),
        view: readView(said?.['view'], names),
      }
    }),
  )
}

/**
 * Repeats `askAll` for a while if two members that answer have no path. A path is down after less than a second of
 * silence, so that a relay takes over in time, and a busy machine can be silent for that long.
 */
export async function askUntilSettled(clock: Clock, askAll: () => Promise<readonly Said[]>): Promise<readonly Said[]> {
  let said = await askAll()
  const untilMs = clock.bootMs() + missingPathMs
  while (lacksPathAmongAnswering(said) && clock.bootMs() < untilMs) {
    await delay(clock, missingPathPauseMs)
    said = await askAll()
  }
  return said
}

/** What a member offers; undefined if it does not answer. */
export async function askOffer(asker: Asker, record: PeerRecord, timeoutMs: number): Promise<Offer | undefined> {
  if (record.peer === asker.peer.peerId) return ownOffer(asker)
  const { key, networks, problem } = (await ask(asker, record, 'tunnel-offer', timeoutMs)) ?? {}
  if (!isTunnelKey(key) || !Array.isArray(networks)) return undefined
  const read = networks
    .slice(0, offeredNetworksMost)
    .filter(isObject)
    .flatMap(({ cidr, isOnLink }) => {
      const plain = typeof cidr === 'string' ? plainNetwork(cidr) : undefined
      return plain === undefined ? [] : [{ device: record.name, cidr: plain, isOnLink: isOnLink === true }]
    })
  return {
    key,
    networks: read,
    problem: typeof problem === 'string' ? problem.slice(0, 300).replaceAll(/\p{C}/gu, ' ') : undefined,
  }
}
