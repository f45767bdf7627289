// The daemon connects each check to the fact that it is about, and asks anew each time.
import { deepEqual, equal, match } from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { apiGuards, type ApiGuardSources } from '../../../node/daemon/api-guards.ts'
import { kubeletGuards, trustOf } from '../../../node/daemon/guards.ts'
import { createAuthority } from '../../../node/identity/ca.ts'
import { followerLabel, guestLabel } from '../../../node/objects/guest-nodes.ts'
import { peerKeyOf, putJson } from '../../../node/peer/records.ts'
import { standingOf, type StoredRole } from '../../../protocol/base/roles.ts'
import type { PeerRecord } from '../../../protocol/engine/types.ts'
import { featureLevelKey } from '../../../protocol/state/rows.ts'
import { SingleAgreed } from '../../support/api/single-agreed.ts'
import { issueAdministrator } from '../../support/identity/test-certificates.ts'
import { ManualClock } from '../../support/manual-clock.ts'

const recordOf = (role: StoredRole): PeerRecord => ({
  peer: `id-${role}`,
  name: role,
  addresses: [],
  zone: '',
  ...standingOf(role),
})
const table = (['peer', 'follower', 'guest', 'witness'] as const).map(recordOf)
const names = [...table.map(({ name }) => name), 'stranger']
const certificateOf = (name: string) => ({
  commonName: `system:node:${name}`,
  alternativeNames: `URI:shoal://peer/id-${name}`,
})

describe('daemon / guards', () => {
  it('only a trusted machine serves the outside and gets data, and a Node says what it is', () => {
    const members = { peers: () => table, removed: () => false }
    const seen = table.slice(0, 3).map((own) => {
      const { entrances, labels, isTrustedMember } = trustOf(own, members)
      return [entrances, isTrustedMember(), labels[guestLabel], labels[followerLabel]]
    })
    deepEqual(seen, [
      [true, true, null, null],
      [true, true, null, 'true'],
      [false, false, 'true', null],
    ])
    const removed = trustOf(recordOf('peer'), { ...members, removed: () => true })
    equal(removed.isTrustedMember(), false)
    deepEqual(names.filter(removed.isFullPeer), ['peer', 'follower'])
  })

  it('the kubelet learns of a rehearsal, of policies, of a shutdown and of the journal', async () => {
    const facts = { isUnderWay: false, flushes: 0 }
    const node = { metadata: { name: 'peer' } }
    const guards = kubeletGuards({
      peer: { peers: () => table },
      store: { flush: async () => facts.flushes++ },
      journal: { reach: () => ({ oldestMs: 7 }) },
      network: { isRehearsal: async () => facts.isUnderWay, admitPod: async (...asked) => asked.join() },
      shutdown: facts,
      access: { nodes: () => [node] },
      podsOn: (name) =>
        ['other', `of-${name}`].map((image) => ({ metadata: {}, spec: { containers: [{ name: 'main', image }] } })),
    })
    for (const value of [true, false]) {
      facts.isUnderWay = value
      deepEqual([await guards.isRehearsal(), guards.isShuttingDown()], [value, value])
      equal(await guards.admitPod('uid', ['10.244.0.2'], value), `uid,10.244.0.2,${value}`)
    }
    await guards.flushState()
    deepEqual([facts.flushes, guards.undoReach.nodes(), guards.undoReach.journalSinceMs()], [1, [node], 7])
    const refusal = (name: string, image: string) =>
      guards.machineRefusal(certificateOf(name), 'sendImage', `docker.io/library/${image}:latest`) ?? ''
    equal(refusal('guest', 'of-guest'), '')
    match(refusal('guest', 'of-peer'), /its own Pods/)
    match(refusal('stranger', 'of-stranger'), /no machine/)
  })

  it('the API server learns of members, guests, replaced keys, a rollback and the feature level', async () => {
    const agreed = new SingleAgreed(new ManualClock())
    let status: ReturnType<ApiGuardSources['status']>
    let former = ''
    const guards = apiGuards(agreed.store, {
      status: () => status,
      peers: () => table,
      keys: { formerAuthorities: () => former },
      survivors: {
        sight: () => ({ name: 'self', voters: ['id-peer', 'id-follower'], misses: ['id-peer', 'id-guest'] }),
      },
    })
    deepEqual(guards.catchUp(), { node: 'self', absent: ['peer'] })
    const writes = [putJson(featureLevelKey, 5), putJson(peerKeyOf('id-peer'), recordOf('peer'))]
    await agreed.commit({ conditions: [], writes })
    equal(guards.featureLevel(), 5)
    deepEqual(
      names.filter((name) => guards.isMember(certificateOf(name))),
      ['peer'],
    )
    deepEqual([names.filter(guards.isGuest), guards.isFollower?.('follower')], [['follower', 'guest'], true])

    equal(guards.isSetBack(), false)
    for (const hasCaughtUp of [false, true]) {
      status = { history: { rollback: { hasCaughtUp } } }
      equal(guards.isSetBack(), !hasCaughtUp)
    }

    const authority = await createAuthority('test', Date.now())
    const x509 = new X509Certificate((await issueAdministrator(authority, 'ann', Date.now())).certificate)
    const person = { commonName: 'ann', organizations: [], alternativeNames: '', expiresMs: 0, x509 }
    equal(guards.judgePerson(person), undefined)
    former = authority.certificate
    match(guards.judgePerson(person) ?? '', /keys that were replaced/)
  })
})
