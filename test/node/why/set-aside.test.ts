// What `why` says about data that needs a person: volumes that are set aside, or lie on a machine that is gone.
import { deepEqual, doesNotMatch, match } from 'node:assert/strict'
import { fillingFrom } from '../../../node/copies/api.ts'
import { setAside } from '../../../node/objects/volumes/set-aside.ts'
import { copiedAt } from '../../../node/objects/volumes/snapshots.ts'
import { whyAll } from '../../../node/why/namespace.ts'
import { whyPod } from '../../../node/why/pod.ts'
import { copiedVolume, makeAssignment, makeRepository, makeSnapshot } from '../../support/copies/fixtures.ts'
import { database, pod, type Stored, worldOf } from './availability/clusters.ts'

const since = '2026-01-01T00:00:00Z'
const storage = database('a').filter(({ kind }) => kind.startsWith('PersistentVolume'))
const node = { kind: 'Node', metadata: { name: 'a' }, status: { conditions: [{ type: 'Ready', status: 'True' }] } }
const aside = {
  kind: 'PersistentVolume',
  metadata: { name: 'old', annotations: { [setAside]: since } },
  spec: { ...storage.at(-1)?.spec, claimRef: { namespace: 'shop', name: 'data', uid: 'claim' } },
}

const troubles = (objects: readonly Stored[], namespace = '') =>
  whyAll([namespace], worldOf([node, ...objects], Date.parse(since) + 40 * 86_400_000))

describe('why / set aside', () => {
  it('the claim names it however long ago that was, with the choices', () => {
    const answers = troubles([...storage, aside])
    deepEqual(
      answers.map(({ subject }) => subject.name),
      ['data'],
    )
    match(JSON.stringify(answers), /set aside 40d ago.*discard old.*old on a .*recover shop\/data --from old/)
  })

  it('the remedy, which a notification shows alone, offers to save the data before discarding it', () => {
    const remedies = troubles([...storage, aside]).flatMap(({ causes }) => causes.map(({ remedy }) => remedy))
    match(remedies.join(), /volume backup old FILE.*volume discard old/)
  })

  it('the claim says that it was recovered from a copy, but not of a later move', () => {
    function withVolumeOf(creationTimestamp: string): string {
      const filled = storage.map((one) => ({
        ...one,
        metadata: { ...one.metadata, creationTimestamp, annotations: { [copiedAt]: creationTimestamp } },
        spec: { ...one.spec, claimRef: aside.spec.claimRef },
      }))
      return JSON.stringify(troubles([...filled, aside]))
    }
    match(withVolumeOf(since), /recovered from a copy onto a, and lacks what was written/)
    doesNotMatch(withVolumeOf('2026-01-02T00:00:00Z'), /recovered from/)
  })

  it('after a recovery from one rollback, the claim still names the loss of another', () => {
    const first = makeSnapshot(1, 0, { setBackAt: '2026-02-01T00:00:00Z' })
    const second = makeSnapshot(2, 0, { setBackAt: '2026-02-02T00:00:00Z' })
    const repository = makeRepository('b', [first, second])
    const { metadata } = copiedVolume({ assignment: makeAssignment(), record: { repositories: [repository] } })
    const old = { ...aside, metadata: { name: 'old', annotations: { ...metadata.annotations, [setAside]: since } } }
    const annotations = { [copiedAt]: since, ...fillingFrom([{ ...second, holder: 'b', repository: repository.name }]) }
    const filled = storage.map((one) => ({
      ...one,
      metadata: { ...one.metadata, creationTimestamp: since, annotations },
      spec: { ...one.spec, claimRef: aside.spec.claimRef },
    }))
    const text = JSON.stringify(troubles([...filled, old]))
    deepEqual([text.includes(`--from ${first.id}`), text.includes(`--from ${second.id}`)], [true, false])
  })

  it('it is named without its claim too, in the namespace of that', () => {
    deepEqual(
      troubles([aside], 'shop').map(({ subject }) => subject.name),
      ['old'],
    )
    doesNotMatch(JSON.stringify(troubles([aside])), /volume recover/)
    deepEqual(troubles([aside], 'other'), [])
  })

  it('it is not named once it is discarded', () => {
    deepEqual(troubles([...storage, { ...aside, metadata: { ...aside.metadata, deletionTimestamp: since } }]), [])
  })

  it('a Pod that stays on a machine that is gone leads to the choices for its volume', () => {
    const taints = [{ key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' }]
    const world = worldOf([...storage, { ...node, spec: { taints }, status: {} }])
    const tied = pod('db', 'a', { volumes: [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }] })
    match(JSON.stringify(whyPod({ ...tied, status: { phase: 'Running' } }, world)), /shoal volume abandon shop\/data/)
  })
})
