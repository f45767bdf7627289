// Entries of the journal become changes: by the session of kubectl, by pauses where there is none, and deletions by
// what caused them.
import { deepEqual } from 'node:assert/strict'
import { Changes, isPerson } from '../../../node/undo/groups.ts'
import type { JsonObject } from '../../../node/objects/json.ts'
import type { Author } from '../../../node/store/journal/author.ts'
import type { StoredValue } from '../../../node/store/types.ts'

const ann: Author = { user: 'ann', agent: 'kubectl', session: '1' }
const robot: Author = { user: 'system:serviceaccount:ci:robot', agent: 'helm' }

describe('undo / groups', () => {
  let changes: Changes
  let revision: number
  let state: Map<string, StoredValue>

  beforeEach(() => {
    changes = new Changes((row) => JSON.parse(new TextDecoder().decode(row.value)))
    revision = 0
    state = new Map()
  })

  /** One transaction; `undefined` deletes, and `ends` begins an end. */
  const write = (
    timeMs: number,
    by: Author | undefined,
    name: string,
    metadata: JsonObject | undefined,
    ends = false,
  ): void => {
    const key = `/registry/${name}`
    const previous = state.get(key)
    revision++
    const value: StoredValue = {
      key,
      revision,
      createRevision: revision,
      terminating: ends,
      value: new TextEncoder().encode(JSON.stringify({ metadata: metadata ?? {} })),
    }
    if (metadata === undefined) state.delete(key)
    else state.set(key, value)
    if (metadata === undefined && previous === undefined) return
    const event =
      metadata === undefined && previous !== undefined
        ? { kind: 'delete' as const, revision, previous }
        : { kind: 'put' as const, revision, value, previous }
    changes.add({ index: revision, timeMs, revision, by, events: [event] })
  }
  const said = (): readonly string[] =>
    changes.all.map(
      ({ by, objects }) =>
        `${by?.user.split(':').at(-1) ?? '-'}: ${objects.map(({ key, verb, follows }) => `${verb} ${key.split('/').at(-1)}${follows ? ' after' : ''}`).join(', ')}`,
    )

  it('an object that a restore brought back with its uid goes with the next deletion, not with the first', () => {
    for (const session of ['1', '2']) {
      write(0, { ...robot, session }, 'core/namespaces/shop', { uid: 'n' })
      write(0, { ...robot, session }, 'apps/deployments/shop/web', { uid: 'd' })
      write(0, { ...ann, session }, 'core/namespaces/shop', { uid: 'n' }, true)
      write(0, undefined, 'apps/deployments/shop/web', undefined)
      write(0, undefined, 'core/namespaces/shop', undefined)
    }
    const once = ['robot: created shop, created web', 'ann: deleted shop, deleted web after']
    deepEqual(said(), [...once, ...once])
  })

  it('one call of kubectl is one change, however long it takes; programs are told apart by pauses', () => {
    write(0, ann, 'core/configmaps/d/a', {})
    write(1_000, robot, 'core/configmaps/d/x', {})
    write(60_000, ann, 'core/configmaps/d/b', {})
    write(60_500, { ...ann, session: '2' }, 'core/configmaps/d/b', {})
    write(61_000, robot, 'core/configmaps/d/y', {})
    write(62_500, robot, 'core/configmaps/d/z', {})
    deepEqual(said(), [
      'ann: created a, created b',
      'robot: created x',
      'ann: changed b',
      'robot: created y, created z',
    ])
    deepEqual(changes.all.map(isPerson), [true, false, true, false])
  })

  it('what goes with a namespace, an owner, a definition or a claim belongs to who deleted that', () => {
    for (const [name, metadata] of [
      ['core/namespaces/shop', { uid: 'n' }],
      ['core/configmaps/shop/in', { uid: 'i' }],
      ['apps/deployments/d/web', { uid: 'w' }],
      ['apps/replicasets/d/web-1', { uid: 'r', ownerReferences: [{ uid: 'w' }] }],
      ['apiextensions.k8s.io/customresourcedefinitions/widgets.example.com', { uid: 'c' }],
      ['example.com/widgets/d/one', { uid: 'o' }],
      ['core/configmaps/d/other', { uid: 'x' }],
    ] as const)
      write(0, { ...ann, session: '0' }, name, metadata)
    write(10, { ...ann, session: '1' }, 'core/namespaces/shop', { uid: 'n' }, true)
    write(20, { ...ann, session: '2' }, 'apps/deployments/d/web', undefined)
    write(
      30,
      { ...ann, session: '3' },
      'apiextensions.k8s.io/customresourcedefinitions/widgets.example.com',
      { uid: 'c' },
      true,
    )
    for (const name of [
      'core/configmaps/shop/in',
      'core/namespaces/shop',
      'apps/replicasets/d/web-1',
      'example.com/widgets/d/one',
      'core/configmaps/d/other',
    ])
      write(50_000, undefined, name, undefined)
    deepEqual(said().slice(1), [
      'ann: deleted shop, deleted in after',
      'ann: deleted web, deleted web-1 after',
      'ann: deleted widgets.example.com, deleted one after',
      '-: deleted other after',
    ])
  })

  it('who only lets go of an object did not delete it, and a namespace that was made anew has another end', () => {
    write(0, { ...ann, session: '0' }, 'core/namespaces/shop', { uid: 'n' })
    write(1, ann, 'core/namespaces/shop', { uid: 'n' }, true)
    write(2, { ...ann, session: 'finalizers' }, 'core/namespaces/shop', undefined)
    write(3, { ...ann, session: '3' }, 'core/namespaces/shop', { uid: 'm' })
    write(4, { ...ann, session: '3' }, 'core/configmaps/shop/a', { uid: 'a' })
    write(5, undefined, 'core/configmaps/shop/a', undefined)
    deepEqual(said(), ['ann: created shop', 'ann: deleted shop', 'ann: created shop, created a', '-: deleted a after'])
  })
})
