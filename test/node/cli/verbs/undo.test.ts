// Changes by the command: how they are told, what is asked of the daemon, and that nothing is taken back without a yes.
import { deepEqual, equal, match } from 'node:assert/strict'
import type { ChangesView, ChangeView, UndoView } from '../../../../node/base/control.ts'
import { TestCommand } from '../../../support/cli/command.ts'

const deletion: ChangeView = {
  id: '77',
  time: '2026-01-31T14:05:09',
  user: 'shoal-admin',
  by: 'kubectl delete',
  objects: [
    { verb: 'deleted', kind: 'Namespace', namespace: '', name: 'shop', follows: false },
    { verb: 'deleted', kind: 'ConfigMap', namespace: 'shop', name: 'a', follows: true },
    { verb: 'deleted', kind: 'Deployment', namespace: 'shop', name: 'web', follows: true },
  ],
}
const applied: ChangeView = {
  id: '70',
  time: '2026-01-31T14:00:00',
  user: 'ben',
  by: 'kubectl apply',
  objects: [
    {
      verb: 'changed',
      kind: 'Secret',
      namespace: 'shop',
      name: 'door',
      follows: false,
      fields: [
        { path: 'type', before: 'a' },
        { path: 'data.open', hidden: true },
      ],
    },
  ],
}
const journal = { since: '2026-01-01T00:00:00', sizeBytes: 1_000_000, mostBytes: 64 * 1024 * 1024 }

describe('cli / verbs / undo and diff', () => {
  let command: TestCommand
  let changes: ChangesView
  let plans: UndoView[]
  let asked: unknown[]
  beforeEach(async () => {
    command = new TestCommand()
    changes = { peer: 'peer-1', journal, missed: [], changes: [applied, deletion] }
    plans = [
      {
        changes: [deletion],
        going: [],
        conflicts: [],
        steps: [
          { verb: 'create', kind: 'Namespace', namespace: '', name: 'shop' },
          { verb: 'create', kind: 'PersistentVolumeClaim', namespace: 'shop', name: 'data', note: 'it begins empty' },
        ],
        left: [{ kind: 'Job', namespace: 'shop', name: 'once', why: 'it had ended' }],
      },
    ]
    asked = []
    await command.serve({
      'POST /changes': async ({ body }) => {
        asked.push(await body())
        return changes
      },
      'POST /undo': async ({ body }) => {
        asked.push(await body())
        return plans.length > 1 ? plans.shift() : plans[0]
      },
    })
  })
  afterEach(() => command.end())

  it('diff has a line for each change', async () => {
    deepEqual((await command.ask('diff', '--since', '2026-01-31')).out, [
      'CHANGE   TIME                  WHO                            WHAT',
      '70       2026-01-31 14:00:00   ben (kubectl apply)            changed Secret shop/door',
      '77       2026-01-31 14:05:09   shoal-admin (kubectl delete)   deleted Namespace shop, and 2 objects with it',
    ])
    deepEqual(asked, [{ sinceMs: new Date(2026, 0, 31).getTime(), all: false }])
  })

  it('diff of an object has the fields, but nothing of what is in a Secret', async () => {
    changes = { ...changes, changes: [applied], missed: [{ from: '2026-01-02T00:00:00', to: '2026-01-03T00:00:00' }] }
    deepEqual((await command.ask('diff', 'secret/door', '-n', 'shop')).out, [
      'change 70  2026-01-31 14:00:00  ben (kubectl apply)',
      '  changed Secret shop/door',
      '      type: "a" -> (nothing)',
      '      data.open: (secret)',
      'peer-1 was away from 2026-01-02 00:00:00 to 2026-01-03 00:00:00: other nodes know what was changed then.',
    ])
    deepEqual(asked, [{ what: 'secret/door', namespace: 'shop', all: false }])
  })

  it('diff says how far back it looked if there is nothing', async () => {
    changes = { ...changes, changes: [] }
    deepEqual((await command.ask('diff')).out, [
      'Nobody has changed that; the journal of peer-1 begins at 2026-01-01 00:00:00.',
    ])
  })

  it('undo shows what it will do, and does only what it has shown', async () => {
    const { status, out } = await command.ask('undo', '--yes')
    equal(status, 0)
    deepEqual(out, [
      'This undoes:',
      '  77  2026-01-31 14:05:09  shoal-admin (kubectl delete): deleted Namespace shop, and 2 objects with it',
      'To do that:',
      '  create Namespace shop',
      '  create PersistentVolumeClaim shop/data (it begins empty)',
      'These cannot be restored:',
      '  Job shop/once: it had ended',
      'Done:',
      '  created Namespace shop',
      '  created PersistentVolumeClaim shop/data (it begins empty)',
    ])
    deepEqual(asked, [
      { force: false, do: false },
      { until: 77, force: false, do: true },
    ])
  })

  it('undo does nothing without a yes, nor in a dry run', async () => {
    equal((await command.ask('undo')).status, 2)
    equal((await command.ask('undo', '77', '--dry-run')).status, 0)
    deepEqual(asked, [
      { force: false, do: false },
      { what: '77', force: false, do: false },
    ])
  })

  it('undo waits until what it brings back is gone', async () => {
    const [plan] = plans
    if (plan === undefined) throw new Error('there is a plan')
    plans = [{ ...plan, steps: [], going: ['Namespace/shop'] }, plan]
    const { status, err } = await command.ask('undo', '--yes')
    equal(status, 0)
    match(err.join('\n'), /Namespace\/shop: still being deleted/)
  })

  it('undo fails if something failed or was changed since', async () => {
    const [plan] = plans
    if (plan === undefined) throw new Error('there is a plan')
    plans = [{ ...plan, conflicts: [{ kind: 'ConfigMap', namespace: 'shop', name: 'a', why: 'data.x is 3 by now' }] }]
    equal((await command.ask('undo', '--yes')).status, 1)
    plans = [{ ...plan, steps: [{ verb: 'create', kind: 'Namespace', namespace: '', name: 'shop', error: 'no' }] }]
    const { status, out } = await command.ask('undo', '--yes')
    deepEqual([status, out.includes('  failed to create Namespace shop: no')], [1, true])
  })
})
