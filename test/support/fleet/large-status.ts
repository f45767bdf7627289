// What a holder of a large cluster knows of its machines: 32 hold the state, the others follow, and every fiftieth is
// dead.
import type { StatusInput } from '../../../node/control/status.ts'
import type { PeerRecord } from '../../../protocol/engine/types.ts'

const holders = 32

/** The input of `clusterStatus` for so many machines, named `m0000` and so on. */
export function largeStatus(machines: number): StatusInput {
  const records = Array.from({ length: machines }, (_, number): PeerRecord => {
    const name = `m${String(number).padStart(4, '0')}`
    const standing = number < holders ? ({ role: 'peer' } as const) : ({ role: 'guest', trusted: true } as const)
    return {
      peer: `id-${name}`,
      name,
      ...standing,
      addresses: [`/ip4/10.0.${number >> 8}.${number & 255}/tcp/7447`],
      zone: '',
    }
  })
  const voters = records.slice(0, 5).map(({ peer }) => peer)
  return {
    cluster: 'c1',
    incarnation: 1,
    self: 'm0000',
    pid: 77,
    records,
    members: records.map(({ peer, name }, number) => ({
      name,
      peerId: peer,
      state: number % 50 === 49 ? 'dead' : 'alive',
      sinceMs: 1,
    })),
    nodes: records.map(({ name }) => ({ metadata: { name } })),
    engine: {
      term: 4,
      leader: voters[0],
      role: 'leader',
      commit: 90,
      applied: 90,
      lastIndex: 90,
      lastTerm: 4,
      lastTimeMs: 0,
      configuration: { voters, learners: [], witnesses: [] },
      members: [],
      assignments: [],
      progress: [],
      leaseUntilMs: 0,
      quorum: true,
    },
    revision: 55,
    featureLevel: 9,
    removed: false,
    fullDiskOf: () => undefined,
    lacksRoom: false,
    leased: true,
    wrongClocks: new Map(),
    joinedAnew: new Map(),
    copyOf: () => undefined,
    nowMs: 10,
    apiPort: 6443,
    sharedApi: undefined,
  }
}
