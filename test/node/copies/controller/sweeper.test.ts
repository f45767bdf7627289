// Which repositories and keys a sweep removes, and above all which it keeps.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { silentLogger } from '../../../../node/base/logger.ts'
import { straysAnnotation } from '../../../../node/copies/model/strays.ts'
import { storedText } from '../../../../node/copies/model/stored.ts'
import { createClient } from '../../../../node/client/client.ts'
import {
  keyClusterAnnotation,
  keyFinalizer,
  keyVolumeAnnotation,
} from '../../../../node/copies/controller/sweep-plan.ts'
import { Sweeper } from '../../../../node/copies/controller/sweeper.ts'
import { holderFailed } from '../../../../node/copies/errors.ts'
import type { Node, PersistentVolume, Secret } from '../../../../node/objects/generated/core-v1.ts'
import { fillingFrom } from '../../../../node/copies/model/copies.ts'
import { keptUnusedMs } from '../../../../node/copies/model/expiry.ts'
import { bucketHolder, keySecretName } from '../../../../node/copies/model/names.ts'
import { MemoryHolder } from '../memory-holder.ts'
import {
  copiedVolume,
  dayMs,
  makeAssignment,
  makeRepository,
  makeSnapshot,
  testKey,
} from '../../../support/copies/fixtures.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'
import { reportingNode } from '../../../support/volumes/volume-fixtures.ts'

const keysPath = '/api/v1/namespaces/kube-system/secrets'
const first = `${testKey}-1-0`
const second = `${testKey}-2-0`
const otherKey = '00000000000000bb'

describe('copies / controller / sweeper', () => {
  let api: FakeApi
  let holder: MemoryHolder
  let volumes: PersistentVolume[]
  let nodes: Node[]
  let sweeper: Sweeper
  const keys = (): Secret[] => api.all(keysPath)
  const hold = (repository: string): void => void holder.files.set(`${repository}/config/`, 1)

  function addKey(key = testKey, cluster = 'ours', volume = 'v'): void {
    const annotations = { [keyClusterAnnotation]: cluster, [keyVolumeAnnotation]: volume }
    api.put(keysPath, { metadata: { name: keySecretName(key), annotations, finalizers: [keyFinalizer] } })
  }

  /** The repositories and the number of keys that are left. */
  async function sweep(laterMs = 0, holders = ['b']): Promise<readonly [readonly string[], number]> {
    api.clock.advance(laterMs)
    await sweeper.sweep(holders, new AbortController().signal)
    return [await holder.repositories(), keys().length]
  }

  beforeEach(() => {
    api = new FakeApi()
    holder = new MemoryHolder()
    volumes = []
    nodes = []
    hold(first)
    async function filesOf(name: string): Promise<MemoryHolder> {
      if (name === 'away') throw holderFailed.make({ reason: 'no answer' })
      return holder
    }
    sweeper = new Sweeper({
      client: createClient(api),
      clock: api.clock,
      logger: silentLogger,
      holders: async () => ({ filesOf }),
      view: () => ({ cluster: 'ours', keys: keys(), volumes, nodes, nowMs: api.clock.wallMs() }),
    })
  })

  it('keeps the key of an existing claim for 90 days after its copies', async () => {
    const uid = crypto.randomUUID()
    addKey(testKey, 'ours', `pvc-${uid}-1`)
    volumes = [{ metadata: { name: 'other' } }, { metadata: { name: 'moved' }, spec: { claimRef: { uid } } }]
    await sweep()
    deepEqual(await sweep(keptUnusedMs), [[], 1])
    deepEqual(await sweep(89 * dayMs), [[], 1])
    deepEqual(await sweep(dayMs), [[], 0])
  })

  it('removes the copies of a deleted volume and their key after the grace period, and no others', async () => {
    const repository = `${otherKey}-9-0`
    addKey(otherKey)
    addKey()
    hold(repository)
    const annotations = fillingFrom([{ ...makeSnapshot(1), holder: 'b', repository }])
    volumes = [copiedVolume({ assignment: makeAssignment({ key: otherKey }), annotations })]
    await sweep()
    deepEqual(await sweep(keptUnusedMs - 1), [[first, repository], 2])
    deepEqual(await sweep(1), [[repository], 1])
  })

  for (const [how, volume] of Object.entries({
    'has the key': copiedVolume({ assignment: makeAssignment() }),
    'is filled from its copies': copiedVolume({
      annotations: fillingFrom([{ ...makeSnapshot(1), holder: 'c', repository: second }]),
    }),
  })) {
    it(`restarts the grace period when a volume ${how}`, async () => {
      addKey()
      await sweep()
      volumes = [volume]
      await sweep(keptUnusedMs)
      const writes = api.writes.length
      await sweep()
      equal(api.writes.length, writes)
      volumes = []
      deepEqual(await sweep(), [[first], 1])
    })
  }

  it('keeps a key that is in use before there is any copy', async () => {
    addKey()
    holder.files.clear()
    volumes = [copiedVolume({ assignment: makeAssignment() })]
    deepEqual(await sweep(), [[], 1])
  })

  it('keeps a key while a holder is away, or keeps a repository for its backups', async () => {
    addKey()
    await sweep()
    deepEqual(await sweep(keptUnusedMs, ['away']), [[first], 1])
    const files = new Map(holder.files)
    holder.files.clear()
    deepEqual(await sweep(0, ['b', 'away']), [[], 1])
    for (const [name, size] of files) holder.files.set(name, size)
    holder.removeAll = async () => {}
    deepEqual(await sweep(0, [bucketHolder]), [[first], 1])
  })

  it('waits for a restore to bring a missing key', async () => {
    await sweep()
    deepEqual(await sweep(keptUnusedMs - 1), [[first], 0])
    deepEqual(await sweep(1), [[], 0])
  })

  it("removes another cluster's repository from a peer, but never from a bucket", async () => {
    addKey(testKey, 'theirs')
    await sweep()
    deepEqual(await sweep(keptUnusedMs, [bucketHolder]), [[first], 0])
    await sweep()
    deepEqual(await sweep(keptUnusedMs), [[], 0])
  })

  it('never removes a repository from a bucket if this cluster has no key for it', async () => {
    await sweep(0, [bucketHolder])
    deepEqual(await sweep(keptUnusedMs, [bucketHolder]), [[first], 0])
  })

  it('removes nothing once it is aborted', async () => {
    await sweep()
    api.clock.advance(keptUnusedMs)
    await rejects(sweeper.sweep(['b'], AbortSignal.abort()), { name: 'AbortError' })
    deepEqual(await holder.repositories(), [first])
  })

  it('removes a replaced repository only when its replacement is there, has a copy, and nothing reads the old one', async () => {
    const withCopies = (...rounds: number[]): PersistentVolume => {
      const repository = makeRepository(
        'b',
        rounds.map((round) => makeSnapshot(round)),
        { name: second },
      )
      return copiedVolume({ assignment: makeAssignment(), record: { round: 2, repositories: [repository] } })
    }
    addKey()
    volumes = [withCopies(2)]
    deepEqual(await sweep(), [[first], 1])
    hold(second)
    volumes = [withCopies()]
    deepEqual(await sweep(), [[first, second], 1])
    volumes = [
      withCopies(2),
      copiedVolume({ name: 'new', annotations: fillingFrom([{ ...makeSnapshot(1), holder: 'b', repository: first }]) }),
    ]
    deepEqual(await sweep(), [[first, second], 1])
    volumes = [withCopies(2)]
    deepEqual(await sweep(), [[second], 1])
  })

  it('keeps a repository while the record names none that could replace it', async () => {
    addKey()
    volumes = [copiedVolume({ assignment: makeAssignment(), record: { round: 2 } })]
    deepEqual(await sweep(), [[first], 1])
  })

  it('removes what a former holder has, but for a repository that the running round has begun', async () => {
    addKey()
    hold(second)
    volumes = [copiedVolume({ assignment: makeAssignment({ holders: ['c'] }), record: { round: 1 } })]
    deepEqual(await sweep(), [[second], 1])
  })

  it('reports a stray on its own volume, and forgets it only if its holder has answered', async () => {
    const volumesPath = '/api/v1/persistentvolumes'
    const record = { round: 5, droppedSince: 1 }
    const strays = ['away', 'b'].map((name) => ({ holder: name, repository: second }))
    const annotations = { [straysAnnotation]: storedText({ strays }) }
    addKey()
    volumes = [
      copiedVolume({ assignment: makeAssignment(), record, annotations }),
      copiedVolume({ name: 'w', assignment: makeAssignment({ key: otherKey }), record }),
    ].map((volume) => api.put(volumesPath, volume))
    await sweep(0, ['b', 'away'])
    deepEqual(sweeper.missed, ['away'])
    deepEqual(
      api.all<PersistentVolume>(volumesPath).map(({ metadata }) => metadata.annotations?.[straysAnnotation]),
      [storedText({ strays: [{ holder: 'b', repository: first }, strays[0]] }), undefined],
    )
  })

  it('keeps the copies of a volume that an undo can bring back', async () => {
    addKey()
    nodes = [reportingNode('a', { deleted: [{ volume: 'v', claim: 'default/data', deletedMs: 1 }] })]
    await sweep()
    deepEqual(await sweep(keptUnusedMs), [[first], 1])
  })

  it('counts the grace period from when a key is lost', async () => {
    addKey()
    await sweep()
    api.remove(`${keysPath}/${keySecretName(testKey)}`)
    deepEqual(await sweep(keptUnusedMs), [[first], 0])
  })

  it("leaves others' finalizers on a key", async () => {
    api.put(keysPath, { metadata: { name: keySecretName(testKey), finalizers: [keyFinalizer, 'a.test/keep'] } })
    await sweep()
    await sweep(keptUnusedMs)
    deepEqual(keys()[0]?.metadata.finalizers, ['a.test/keep'])
  })
})
