// The comparison of two states: what counts as a difference, what is left out, and its bounds.
import { deepEqual, doesNotMatch, equal, ok } from 'node:assert/strict'
import { answerFrameBytes } from '../../../../node/peer/limits.ts'
import { compareContents, contentsPage, type Item, readContentsPage } from '../../../../node/peer/recovery/contents.ts'
import type { PendingWrites } from '../../../../node/peer/recovery/pending-writes.ts'
import { putJson } from '../../../../node/peer/records.ts'
import type { StateReader } from '../../../../node/store/types.ts'

type State = Record<string, object>

function storeOf(state: State): Pick<StateReader, 'range'> {
  const rows = Object.keys(state)
    .sort()
    .map((key) => {
      const value = Buffer.from(JSON.stringify(state[key]))
      return { key, value, revision: 1, createRevision: 1, terminating: false }
    })
  return {
    range: (_prefix, { after = '', limit = Infinity } = {}) => {
      const rest = rows.filter(({ key }) => key > after)
      return { items: rest.slice(0, limit), remaining: Math.max(0, rest.length - limit), revision: 1 }
    },
  }
}

/** As another peer gets it. */
function listOf(state: State, pending?: PendingWrites): readonly Item[] {
  const store = storeOf(state)
  const items: Item[] = []
  for (let after: string | undefined = ''; after !== undefined;) {
    const frame: Buffer = Buffer.from(JSON.stringify(contentsPage(store, after, pending)))
    ok(frame.length < answerFrameBytes)
    const page = readContentsPage(frame)
    items.push(...(page?.items ?? []))
    after = page?.next
  }
  return items
}

const compared = (...states: State[]) => compareContents(states.map((state) => listOf(state)))

describe('peer / recovery / contents', () => {
  it('finds what only one side has, and what differs', () => {
    const web = '/registry/apps/deployments/shop/web'
    const volume = { spec: { claimRef: { namespace: 'shop', name: 'db' } } }
    const { only, changed } = compared(
      { [web]: { spec: { replicas: 1 } }, '/registry/core/persistentvolumes/pvc-1': volume },
      { [web]: { spec: { replicas: 2 } }, '/shoal/credentials/revoked/3f9c': { id: '3f9c' } },
    )
    deepEqual(only, [
      [{ kind: 'persistentvolumes', count: 1, names: ['pvc-1 (shop/db)'] }],
      [{ kind: 'revocations', count: 1, names: ['3f9c'] }],
    ])
    deepEqual(changed, [{ kind: 'deployments.apps', count: 1, names: ['shop/web'] }])
  })

  it('leaves out what the cluster writes by itself', () => {
    const side = (mark: string): State => ({
      '/registry/apps/deployments/shop/web': { metadata: { managedFields: [mark] }, status: { mark } },
      '/registry/core/nodes/ant': { metadata: { annotations: { mark } }, spec: { taints: [mark] } },
      [`/registry/core/pods/shop/web-${mark}`]: { metadata: { ownerReferences: [{ controller: true }] } },
      [`/registry/core/events/shop/${mark}`]: {},
      '/shoal/time': { mark },
    })
    deepEqual(compared(side('a'), side('b')), { only: [[], []], changed: [] })
  })

  it('names the keys of copies and the copies from before a rollback that only one side has', () => {
    const snapshots = [1, 2, 3, 4].map((round) => ({ id: `c${round}`, round, setBackAt: ['a', 'a', 'b'][round - 1] }))
    const volume = (key: string, repositories: object[]): State => ({
      '/registry/core/secrets/kube-system/volume-key-k1': { encrypted: key },
      '/registry/core/persistentvolumes/pvc-1': {
        metadata: {
          annotations: {
            'shoal.dev/copy-assignment': JSON.stringify({ key }),
            'shoal.dev/copy-record': JSON.stringify({ repositories }),
          },
        },
        spec: { claimRef: { namespace: 'shop', name: 'db' } },
      },
    })
    const { only, changed } = compared(volume('k1', []), volume('k2', [{ snapshots }]))
    deepEqual(changed, [])
    deepEqual(
      only[1]?.map(({ names }) => names),
      [['shop/db (volume-key-k2)'], ['shop/db (c2)', 'shop/db (c3)']],
    )
  })

  it('names a Secret and a kubeconfig, and gives nothing of their content', () => {
    const side = (password: string): State => ({
      '/registry/core/secrets/shop/db': { data: { password } },
      '/shoal/kubeconfigs/77aa': { user: 'ann', digest: password },
    })
    doesNotMatch(JSON.stringify(listOf(side('hunter2'))), /hunter2/)
    deepEqual(compared(side('hunter2'), side('other')).changed, [{ kind: 'secrets', count: 1, names: ['shop/db'] }])
    deepEqual(compared(side(''), {}).only[0]?.[0]?.names, ['77aa (ann)'])
  })

  it('counts ten thousand objects of many kinds in a short answer, in which a revocation is not lost', () => {
    const keys = Array.from({ length: 10_000 }, (_, n) => `/registry/a.io/kind${n % 50}/ns/${'x'.repeat(200)}${n}`)
    const state = { ...Object.fromEntries(keys.map((key) => [key, {}])), '/shoal/credentials/revoked/3f9c': {} }
    const [kinds = []] = compared(state, {}).only
    equal(kinds[0]?.kind, 'revocations')
    equal(
      kinds.reduce((sum, { count }) => sum + count, 0),
      10_001,
    )
    ok(kinds.length <= 21 && kinds.every(({ names }) => names.length <= 10))
  })

  it('counts the writes at the end of the log as applied, on every page', () => {
    const keyOf = (n: number): string => `/registry/core/configmaps/ns/${n}`
    const all = Array.from({ length: 3_000 }, (_, n) => keyOf(n))
    const stored = Object.fromEntries([...all.filter((_, n) => n % 2 === 0), keyOf(-1)].map((key) => [key, {}]))
    const writes = [...all.map((key) => putJson(key, { data: 1 })), { kind: 'delete', key: keyOf(-1) } as const]
    const applied = Object.fromEntries(all.map((key) => [key, { data: 1 }]))
    deepEqual(listOf(stored, new Map(writes.map((write) => [write.key, write]))), listOf(applied))
  })

  it('misses nothing where a page ends for the size of its objects', () => {
    const large = { data: 'x'.repeat(1_000_000) }
    const keys = Array.from({ length: 9 }, (_, n) => `/registry/core/configmaps/ns/${n}`)
    equal(listOf(Object.fromEntries(keys.map((key) => [key, large]))).length, 9)
  })
})
