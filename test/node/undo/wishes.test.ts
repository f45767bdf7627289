// An undo takes back the changes and objects that were named, and no others.
import { deepEqual, equal, throws } from 'node:assert/strict'
import { Changes } from '../../../node/undo/groups.ts'
import { KindTable } from '../../../node/undo/kinds.ts'
import { selectShown, selectUndone, type Wish } from '../../../node/undo/selecting.ts'

const keys = [
  'a.test/widgets/shop/one',
  'a.test/widgets/blog/one',
  'a.test/widgets/shop/two',
  'a.test/widgets/global',
  'core/namespaces/shop',
  'core/namespaces/blog',
  'core/nodes/shop',
  'a.test/namespaces/shop',
  'b.test/widgets/shop/one',
]
const hourMs = 3_600_000
const nowMs = 99 * hourMs

describe('undo / wishes', () => {
  const kinds = new KindTable([])
  kinds.define({ spec: { group: 'a.test', names: { plural: 'widgets', kind: 'Widget' } } })
  const changes = new Changes(() => undefined)
  function create(revision: number, user: string | undefined, ...created: string[]): void {
    const events = created.map((key) => {
      const value = {
        key: `/registry/${key}`,
        value: Buffer.from('{}'),
        revision,
        createRevision: revision,
        terminating: false,
      }
      return { kind: 'put' as const, revision, value, previous: undefined }
    })
    changes.add({
      index: revision,
      revision,
      timeMs: revision * hourMs,
      by: user === undefined ? undefined : { user, agent: 'script' },
      events,
    })
  }
  before(() => {
    create(1, 'ann', ...keys)
    create(2, 'ann', 'core/secrets/blog/a', 'core/secrets/blog/b')
    create(3, 'system:serviceaccount:blog:robot', 'core/secrets/blog/c')
    create(4, undefined, 'core/secrets/blog/d')
    // An object that came and went within one change is no change.
    const value = {
      key: '/registry/core/secrets/blog/e',
      value: Buffer.from('{}'),
      revision: 5,
      createRevision: 5,
      terminating: true,
    }
    changes.add({
      index: 5,
      revision: 5,
      timeMs: 5 * hourMs,
      by: { user: 'ann', agent: 'script' },
      events: [{ kind: 'put', revision: 5, value, previous: undefined }],
    })
  })
  const wishOf = (fields: Partial<Wish>): Wish => ({
    what: undefined,
    namespace: undefined,
    sinceMs: undefined,
    ...fields,
  })
  const undone = (fields: Partial<Wish>) => selectUndone(changes.all, wishOf(fields), kinds, nowMs)
  const shown = (fields: Partial<Wish>, withCluster = false) =>
    selectShown(changes.all, wishOf(fields), kinds, withCluster, nowMs)
  const ids = (selection: ReturnType<typeof undone>): string => selection.changes.map(({ id }) => id).join('')

  it('takes the last change of a person, and none after the one that was confirmed', () => {
    const wishes = [
      {},
      { until: 1 },
      { namespace: 'shop' },
      { sinceMs: hourMs },
      { sinceMs: hourMs + 1 },
      { what: '3' },
    ]
    deepEqual(wishes.map(undone).map(ids), ['2', '1', '1', '12', '2', '3'])
  })

  it('shows the changes of programs too, and those of the cluster on request', () => {
    deepEqual(
      [shown({ sinceMs: 2 * hourMs }), shown({}, true), shown({ what: '2' }), shown({ what: 'widget' })].map(ids),
      ['23', '1234', '2', '1'],
    )
  })

  it('keeps to a namespace, a kind and a name', () => {
    const wanted = (fields: Partial<Wish>): string[] => keys.filter((key) => shown(fields).wants(`/registry/${key}`))
    deepEqual(wanted({ namespace: 'shop' }), [
      'a.test/widgets/shop/one',
      'a.test/widgets/shop/two',
      'core/namespaces/shop',
      'b.test/widgets/shop/one',
    ])
    deepEqual(wanted({ namespace: 'blog', what: 'widget' }), ['a.test/widgets/blog/one', 'a.test/widgets/global'])
    equal(undone({ namespace: 'shop', what: 'widget/one' }).object, '/registry/a.test/widgets/shop/one')
  })

  it('takes a word for each kind that has that name', () => {
    const both = new KindTable([])
    for (const group of ['a.test', 'b.test'])
      both.define({ spec: { group, names: { plural: 'widgets', kind: 'Widget' } } })
    const { wants } = selectShown(changes.all, wishOf({ what: 'widget' }), both, false, nowMs)
    equal(wants('/registry/b.test/widgets/shop/one'), true)
  })

  it('refuses what is ambiguous or unknown', () => {
    throws(() => undone({ what: 'widget/one' }), /shop\/one.*blog\/one/)
    throws(() => undone({ what: 'gadget/one' }), { code: 'SHOAL_NO_SUCH_KIND' })
    throws(() => undone({ what: '9' }), { code: 'SHOAL_NO_SUCH_CHANGE' })
    throws(() => undone({ namespace: 'other' }), { code: 'SHOAL_NOTHING_CHANGED' })
  })
})
