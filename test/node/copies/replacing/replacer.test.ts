// Before a volume is replaced or deleted, the controller asks the API itself: its caches may be behind.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { silentLogger } from '../../../../node/base/logger.ts'
import { createClient } from '../../../../node/client/client.ts'
import { Informer } from '../../../../node/client/informer.ts'
import {
  nodes,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  storageClasses,
} from '../../../../node/client/resource-types.ts'
import type { ApiObject } from '../../../../node/client/types.ts'
import { Replacer } from '../../../../node/copies/replacing/replacer.ts'
import { moveFinalizer, replacedBy } from '../../../../node/objects/volumes/replacement.ts'
import type { PersistentVolume, PersistentVolumeClaim, Pod } from '../../../../node/objects/generated/core-v1.ts'
import { abandonVolume, bindCompleted } from '../../../../node/objects/volumes/annotations.ts'
import { annotated, claimWith, copyOf, filledFrom, idleClaim, newName, nodesWithout, volumeWith } from './views.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'
import { HandTakeover } from '../../../support/controllers/control-plane.ts'
import { makeNode, makeVolume, onNode } from '../../../support/volumes/volume-fixtures.ts'
import { makeClaim, makeUser } from '../../../support/volumes/volume-fixtures.ts'
import { actOnVolume } from '../../../../node/controllers/persistent-volume/act.ts'

const inDefault = '/api/v1/namespaces/default'
const claimsPath = `${inDefault}/persistentvolumeclaims`
const volumesPath = '/api/v1/persistentvolumes'
const recovery = annotated(claimWith({ source: 'newest' }), { [bindCompleted]: 'yes' })
const closed = annotated(volumeWith(copyOf(1)), { [replacedBy]: newName })

function setUp({ gone = '', users = new Array<Pod>(), meant = [closed, filledFrom(copyOf(1))] } = {}) {
  const api = new FakeApi()
  const takeover = new HandTakeover()
  const deps = { client: createClient(api), clock: api.clock, logger: silentLogger }
  const caches = {
    pods: new Informer(deps, pods),
    nodes: new Informer(deps, nodes),
    classes: new Informer(deps, storageClasses),
    claims: new Informer(deps, persistentVolumeClaims),
    volumes: new Informer(deps, persistentVolumes),
  }
  for (const node of nodesWithout(gone)) caches.nodes.assume(api.put('/api/v1/nodes', node))
  const told: string[] = []
  const replacer = new Replacer({
    featureLevel: () => Number.POSITIVE_INFINITY,
    ...deps,
    ...caches,
    takeover,
    events: { event: (_about, _type, reason) => void told.push(reason) },
    meantFor: () => meant,
    usersOf: () => users,
  })

  /** Stores the object under its own uid. */
  function store<T extends ApiObject>(path: string, object: T): T {
    const { metadata } = api.put(path, object)
    api.change(`${path}/${metadata.name}`, () => ({ ...object, metadata: { ...metadata, uid: object.metadata.uid } }))
    return api.get<T>(`${path}/${metadata.name}`) ?? object
  }
  const volumeName = () => api.get<PersistentVolumeClaim>(`${claimsPath}/data`)?.spec?.volumeName
  return { api, takeover, caches, replacer, store, told, volumeName }
}

describe('copies / replacing / replacer', () => {
  it('does not switch while the API has a Pod that the cache lacks', async () => {
    const { api, replacer, store, told, volumeName } = setUp()
    const claim = store(claimsPath, recovery)
    for (const pod of [makeUser('data', 'a'), makeUser('data', undefined, 'waiting'), makeUser('other', 'a', 'other')])
      store(`${inDefault}/pods`, pod)
    await replacer.claim(claim)
    equal(volumeName(), 'v')
    api.remove(`${inDefault}/pods/web`)
    await replacer.claim(claim)
    deepEqual([volumeName(), told], [newName, ['VolumeReplaced']])
  })

  it('does not switch before the lease of a lost peer is over', async () => {
    const { takeover, replacer, store, volumeName } = setUp({ gone: 'a' })
    const claim = store(claimsPath, recovery)
    await replacer.claim(claim)
    equal(volumeName(), 'v')
    takeover.over.add('a')
    await replacer.claim(claim)
    equal(volumeName(), newName)
  })

  it('ends the Pods that have the old volume', async () => {
    const users: Pod[] = []
    const { api, replacer, store } = setUp({ users })
    users.push(store(`${inDefault}/pods`, makeUser('data', 'a')))
    await replacer.claim(recovery)
    match(api.writes.join(), /^delete .*web/i)
  })

  it('leaves a claim alone that is abandoned or not bound, or has no request', async () => {
    for (const claim of [
      annotated(recovery, { [abandonVolume]: 'v' }),
      claimWith(),
      annotated(idleClaim, { [bindCompleted]: 'yes' }),
    ])
      equal(await setUp().replacer.claim(claim), undefined)
  })

  it("does not switch to another claim's volume", async () => {
    const { metadata, spec } = filledFrom(copyOf(1))
    const { replacer, store, volumeName } = setUp({
      meant: [closed, { metadata, spec: { ...spec, claimRef: { uid: 'c0' } } }],
    })
    await replacer.claim(store(claimsPath, recovery))
    equal(volumeName(), 'v')
  })

  it('deletes a new volume only if the API, too, says that its attempt is over', async () => {
    const { api, replacer, store } = setUp()
    const volume = store(volumesPath, filledFrom(copyOf(1)))
    store(claimsPath, recovery)
    deepEqual([await replacer.volume(volume, recovery), await replacer.volume(volumeWith(), idleClaim)], [true, false])
    await replacer.volume(volume, idleClaim)
    equal(api.writes.length, 0)
    api.change(`${claimsPath}/data`, () => idleClaim)
    await replacer.volume(volume, idleClaim)
    const { deletionTimestamp, annotations } = api.get(`${volumesPath}/${newName}`)?.metadata ?? {}
    ok(deletionTimestamp !== undefined && annotations?.['shoal.dev/not-kept'] === 'true')
  })

  it('hands an abandoned volume to the claim that was made anew', async () => {
    const { api, replacer, store } = setUp()
    const volume = store(volumesPath, annotated(volumeWith(copyOf(1)), { 'shoal.dev/claim-to-remake': '{}' }))
    await replacer.volume(volume, store(claimsPath, makeClaim({}, { uid: 'c2' })))
    equal(api.get<PersistentVolume>(`${volumesPath}/v`)?.spec?.claimRef?.uid, 'c2')
  })

  it('releases a Pod after a move, and ends one that is left on the old peer', async () => {
    const { api, caches, replacer, store } = setUp()
    const pod = makeUser('data', 'a')
    const held = store(`${inDefault}/pods`, {
      ...pod,
      metadata: { ...pod.metadata, finalizers: [moveFinalizer, 'other'] },
    })
    const stored = () => api.get(`${inDefault}/pods/web`)?.metadata
    await replacer.pod(pod)
    await replacer.pod(held)
    deepEqual([stored()?.finalizers, api.writes.length], [['other'], 1])
    caches.claims.assume(claimWith({}, { state: 'done' }))
    await replacer.pod(pod)
    ok(stored()?.deletionTimestamp)
  })

  describe('a failover', () => {
    const claim = annotated(idleClaim, {
      [bindCompleted]: 'yes',
      'shoal.dev/copies': '2',
      'shoal.dev/come-back-after': '2m',
    })

    it('counts the time for which the peer has been gone without a break', async () => {
      const { api, replacer } = setUp({ gone: 'a' })
      for (const gone of [true, false, true]) {
        replacer.nodeChanged(makeNode('a', { gone }))
        api.clock.advance(30_000)
      }
      deepEqual(await replacer.claim(claim), { againAfterMs: 90_000 })
    })

    it("is held up by the Pod's other claims whose volumes Shoal has made", () => {
      const foreign = makeVolume('w', { nodeAffinity: onNode('a'), claimRef: { uid: 'c2' } })
      const reasons = [foreign, annotated(foreign, { 'pv.kubernetes.io/provisioned-by': 'shoal.dev/local-path' })].map(
        (other) => {
          const { caches, replacer } = setUp({ users: [makeUser('log'), makeUser('gone')], meant: [closed, other] })
          caches.claims.assume(
            makeClaim({ volumeName: 'w' }, { name: 'log', uid: 'c2', annotations: { [bindCompleted]: 'yes' } }),
          )
          return replacer.whyNotAutomatic(claim)
        },
      )
      deepEqual(reasons, [undefined, 'the claim log of the same Pod cannot'])
    })
  })

  it('releases a volume only if the API, too, lacks its claim', async () => {
    for (const [uid, phase] of [
      ['c1', 'Bound'],
      ['c2', 'Released'],
    ]) {
      const { api, caches, store } = setUp()
      store(claimsPath, makeClaim({}, { uid }))
      await actOnVolume({ ...caches, client: createClient(api) }, store(volumesPath, volumeWith()), { kind: 'release' })
      equal(api.get<PersistentVolume>(`${volumesPath}/v`)?.status?.phase, phase)
    }
  })
})
