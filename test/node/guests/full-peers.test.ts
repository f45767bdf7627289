// Whom a machine asks for what it lacks, by the agreed table and by who seems to live.
import { deepEqual } from 'node:assert/strict'
import type { PeerRole } from '../../../protocol/base/roles.ts'
import type { PeerRecord } from '../../../protocol/engine/types.ts'
import type { MemberView } from '../../../node/base/views.ts'
import { fullPeerHosts, fullPeers } from '../../../node/guests/full-peers.ts'

describe('guests / full peers', () => {
  const record = (name: string, host: number, role: PeerRole = 'peer'): PeerRecord => ({
    peer: name,
    name,
    role,
    zone: '',
    addresses: [`/ip4/192.0.2.${host}/tcp/7447`],
  })
  const records = [
    record('ant', 1),
    record('bee', 2),
    record('cat', 3),
    record('dog', 4, 'guest'),
    record('elk', 5, 'witness'),
    record('self', 6),
  ]
  const known = (
    states: { readonly [name: string]: MemberView['state'] },
    peers = records,
  ): Parameters<typeof fullPeers>[0] => ({
    peers: () => peers,
    members: {
      members: () => peers.map(({ name }) => ({ name, peerId: name, state: states[name] ?? 'alive', sinceMs: 0 })),
      onChange: () => () => undefined,
    } as never,
    identity: { file: { name: 'self', peers: [record('ant', 9)] } } as never,
  })

  it('live ones come first, and the dead only when all seem dead', () => {
    deepEqual(
      fullPeerHosts(known({ ant: 'suspect' }), () => 0),
      ['192.0.2.2', '192.0.2.3', '192.0.2.1'],
    )
    deepEqual(
      fullPeerHosts(known({ ant: 'dead', bee: 'left' }), () => 0),
      ['192.0.2.3'],
    )
    deepEqual(
      fullPeerHosts(known({ ant: 'dead', bee: 'dead', cat: 'dead' }), () => 0),
      ['192.0.2.1', '192.0.2.2', '192.0.2.3'],
    )
  })
  it('any of the live ones is the first', () => {
    deepEqual(
      fullPeerHosts(known({ ant: 'suspect' }), () => 1),
      ['192.0.2.3', '192.0.2.2', '192.0.2.1'],
    )
  })
  it('those that it joined, before it has the table', () => {
    deepEqual(
      fullPeerHosts(known({}, []), () => 0),
      ['192.0.2.9'],
    )
  })
  it('witnesses and guests are no full peers', () => {
    deepEqual(
      fullPeers(known({}))
        .members()
        .map(({ name }) => name),
      ['ant', 'bee', 'cat', 'self'],
    )
  })
})
