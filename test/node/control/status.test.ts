// The picture that `shoal status` shows, from records, members, the engine and Nodes.
import { deepEqual, equal } from 'node:assert/strict'
import type { EngineStatus, PeerRecord } from '../../../protocol/engine/types.ts'
import { clusterStatus, type StatusInput } from '../../../node/control/status.ts'

const record = (peer: string, name: string, role: PeerRecord['role'] = 'peer'): PeerRecord => ({ peer, name, role, addresses: [`/ip4/192.0.2.${peer.length}/tcp/7447`], zone: '' })

const engine: EngineStatus = {
  term: 4, leader: 'aa', role: 'leader', commit: 90, applied: 88, lastIndex: 100, lastTerm: 4, lastTimeMs: 0,
  configuration: { voters: ['aa', 'b', 'www'], learners: ['lll'], witnesses: ['www'] }, members: [],
  assignments: [{ work: 'scheduler', peer: 'b', epoch: 7 }], progress: [{ peer: 'b', match: 97 }, { peer: 'lll', match: 120 }], leaseUntilMs: 0, quorum: true,
}

const input: StatusInput = {
  cluster: 'c1', incarnation: 1, self: 'alpha', pid: 77,
  records: [record('lll', 'lima'), record('b', 'beta'), record('aa', 'alpha'), record('mmmm', 'mike'), record('www', 'wit', 'witness')],
  members: [{ name: 'beta', peerId: 'b', state: 'suspect', sinceMs: 1 }, { name: 'mike', peerId: 'mmmm', state: 'dead', sinceMs: 1 }],
  engine, revision: 55, featureLevel: 1, removed: false, fullDiskOf: () => undefined, lacksRoom: false, leased: true, wrongClocks: new Map(), joinedAnew: new Map(), copyOf: () => undefined, nowMs: 10, apiPort: 6443, sharedApi: undefined,
  nodes: [{
    metadata: { name: 'beta', labels: { 'shoal.dev/rootless': 'true' } },
    status: { addresses: [{ type: 'InternalIP', address: '198.51.100.9' }], nodeInfo: { containerRuntimeVersion: 'containerd://1.6' } },
  }] as unknown as StatusInput['nodes'],
}

describe('control / status', () => {
  it('sorts peers by name and says of each role, state and lag', () => {
    const status = clusterStatus(input)
    deepEqual(status.peers.map((peer) => [peer.name, peer.role, peer.state, peer.lag]), [
      ['alpha', 'leader', 'alive', 2],
      ['beta', 'voter', 'suspect', 3],
      ['lima', 'learner', 'alive', 0],
      ['mike', 'mirror', 'dead', undefined],
      ['wit', 'witness', 'alive', undefined],
    ])
    deepEqual(status.works, [{ work: 'scheduler', peer: 'beta', epoch: 7 }])
    deepEqual([status.cluster, status.term, status.leader, status.revision, status.featureLevel], ['c1', 4, 'alpha', 55, 1])
  })

  it('knows the process of the peer that is asked, and of no other', () => {
    deepEqual(clusterStatus(input).peers.map((peer) => peer.pid), [77, undefined, undefined, undefined, undefined])
  })

  it('names the address that all peers share once there is one', () => {
    equal('sharedApi' in clusterStatus(input), false)
    equal(clusterStatus({ ...input, sharedApi: 'https://192.0.2.200:6443' }).sharedApi, 'https://192.0.2.200:6443')
  })

  it("takes address, runtime and rootless from the peer's Node, or else the address from its record", () => {
    const { peers } = clusterStatus(input)
    deepEqual(peers.filter((peer) => peer.name === 'beta').map((peer) => [peer.address, peer.apiServer, peer.runtime, peer.rootless]), [['198.51.100.9', 'https://198.51.100.9:6443', 'containerd://1.6', true]])
    deepEqual(peers.filter((peer) => peer.name === 'mike').map((peer) => [peer.address, peer.runtime, peer.rootless]), [['192.0.2.4', '', false]])
  })

  it('names what keeps a peer from its part: its own disk and log, and what the Nodes of others say', () => {
    const troubles = (more: Partial<StatusInput>): readonly (readonly [string, string])[] =>
      clusterStatus({ ...input, ...more }).peers.flatMap((peer) => (peer.trouble === undefined ? [] : [[peer.name, peer.trouble] as const]))
    deepEqual(troubles({}), [])
    deepEqual(troubles({ leased: false }), [['alpha', 'it has no lease from a quorum: Pods that need one do not run on it']])
    const joinedAnew = new Map([['b', 0]])
    deepEqual(troubles({ joinedAnew }), [['beta', 'its log was lost: at 1970-01-01T00:00:00Z it joined anew under a new id']])
    deepEqual(troubles({ joinedAnew, nowMs: 25 * 3_600_000 }), [])
    const fullDiskOf = (peer: string) => (peer === 'b' ? { directory: '/data', lacks: 'bytes' as const, isStuck: false } : undefined)
    deepEqual(troubles({ fullDiskOf }), [['beta', 'the disk under /data on beta is full: it goes on from its reserve until there is room']])
    deepEqual(troubles({ engine: { ...engine, mayVote: false } }), [['alpha', 'its log was damaged: it does not vote until it has caught up']])
    deepEqual(troubles({ engine: { ...engine, leftBehind: ['b'] } }), [['beta', 'it does not keep up: writes do not wait for it, and are on the leader alone until it has them']])
    deepEqual(troubles({ wrongClocks: new Map([['aa', -3_600_000], ['b', 100 * 86_400_000]]) }), [
      ['alpha', "its clock is 60 minutes behind the cluster's time"], ['beta', "its clock is 100 days ahead of the cluster's time"],
    ])
    const copyOf = (peer: string): ReturnType<StatusInput['copyOf']> => (peer === 'b' ? { refused: '192.0.2.9', kept: '192.0.2.2' } : undefined)
    deepEqual(troubles({ copyOf }), [['beta', 'another machine (192.0.2.9) showed the key of this one (192.0.2.2) and was refused']])
    const pressed = [{ metadata: { name: 'beta' }, status: { conditions: [{ type: 'DiskPressure', status: 'True', message: 'kubelet has disk pressure' }] } }] as unknown as StatusInput['nodes']
    deepEqual(troubles({ nodes: pressed }), [['beta', 'Its disk is nearly full, and it evicts Pods']])
  })

  it('shows a kind of pressure that an add-on reports', () => {
    const troubleWith = (status: string): unknown => {
      const conditions = [{ type: 'CPUPressure', status, message: 'the load is above 40' }]
      const { peers } = clusterStatus({ ...input, nodes: [{ metadata: { name: 'beta' }, status: { conditions } }] })
      const beta = peers.find(({ name }) => name === 'beta')
      return [beta?.trouble, beta?.finding?.code]
    }
    deepEqual(troubleWith('True'), ['the load is above 40', 'node-pressure'])
    deepEqual(troubleWith('False'), [undefined, undefined])
  })

  it('says of a guest what it is, where it leads to the API, and no lag: it has no log', () => {
    const guest = { ...input, records: [...input.records, record('gg', 'gast', 'guest')] }
    const of = (self: string) => clusterStatus({ ...guest, self, leased: false }).peers.find(({ name }) => name === 'gast')
    const seen = { name: 'gast', peerId: 'gg', address: '192.0.2.2', apiServer: 'https://192.0.2.2:6443', role: 'guest', state: 'alive', runtime: '', rootless: false }
    deepEqual(of('alpha'), seen)
    const told = clusterStatus({ ...guest, self: 'gast' }).peers.map(({ role }) => role)
    deepEqual(told, ['leader', 'peer', 'guest', 'peer', 'peer', 'witness'])
    const finding = of('gast')?.finding
    deepEqual([finding?.code, finding?.subjects[0]?.name], ['no-lease', 'gast'])
    deepEqual(of('gast'), { ...seen, finding, pid: 77, trouble: 'it has no lease from a quorum: Pods that need one do not run on it' })
  })

  it('knows no leader and no lag before the engine has spoken', () => {
    const status = clusterStatus({ ...input, engine: undefined })
    equal(status.leader, '')
    equal(status.peers.every((peer) => !('lag' in peer)), true)
    deepEqual(status.works, [])
  })
})
