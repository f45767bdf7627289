// Which changes a span of time means, also after all clocks were ahead.
import { deepEqual } from 'node:assert/strict'
import { Changes } from '../../../node/undo/groups.ts'
import { KindTable } from '../../../node/undo/kinds.ts'
import { selectShown, selectUndone } from '../../../node/undo/selecting.ts'

describe('undo / selecting', () => {
  it('takes no change that a wrong clock has dated in the future for a recent one', () => {
    const nowMs = Date.parse('2026-03-01T12:00:00Z')
    const changes = new Changes(() => undefined)
    for (const [index, timeMs] of [nowMs + 100 * 86_400_000, nowMs - 1_000].entries()) {
      const revision = index + 1
      const value = {
        key: `/registry/core/configmaps/shop/map-${index}`,
        value: new Uint8Array(),
        revision,
        createRevision: revision,
        terminating: false,
      }
      changes.add({
        index,
        timeMs,
        revision,
        by: { user: 'ann', agent: 'script' },
        events: [{ kind: 'put', revision, value, previous: undefined }],
      })
    }
    const wish = { what: undefined, namespace: undefined, sinceMs: nowMs - 600_000 }
    const kinds = new KindTable([])
    const selected = [
      selectUndone(changes.all, wish, kinds, nowMs),
      selectShown(changes.all, wish, kinds, false, nowMs),
    ]
    deepEqual(
      selected.map((one) => one.changes.map(({ id }) => id)),
      [['2'], ['2']],
    )
  })
})
