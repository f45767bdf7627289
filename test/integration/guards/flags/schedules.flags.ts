// The flags that keep scheduled backups for longer, protect them, or put less into them. The policy is read from a real
// node, and the request that changes it is only noted: backup-policy.test.ts shows that the node stores each field.
import { ok } from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { trialStartField } from '../../../../node/backup/schedule.ts'
import { selectionFields } from '../../../../node/backup/volumes/selection.ts'
import { fieldOf } from '../../../../node/base/control.ts'
import { secrets } from '../../../../node/client/resource-types.ts'
import { alreadyMember } from '../../../../node/control/errors.ts'
import { controlRoutes } from '../../../../node/control/routes.ts'
import type { NodeBench } from '../benches/node.ts'
import type { FlagRow, FlagTable } from '../flag-table.ts'
import type { Probe } from '../guard.ts'

const passphrase = 'correct horse battery staple'
const selection = selectionFields({ withFolders: true, exclude: ['*.log'], acceptsLive: true })
const withData = { ...selection, volumes: 'true', passphrase, [trialStartField]: 'shop' }
const keeping = ['', '-daily', '-weekly', '-monthly', '-yearly'].map((period) => `--keep${period}=40`)
const lacking = ['volumes', 'host-folders', 'exclude', 'allow-live', 'trial-start'].map((name) => `--no-${name}`)

/** Stores a policy. Tells whether the last run of a command has set nothing but its interval. */
async function setsOnlyInterval(node: NodeBench, fields: object): Promise<Probe> {
  const { api, client, users } = node
  const sent: unknown[] = []
  writeFileSync(join(users.folder, 'passphrase'), passphrase)
  await users.shoal('backup', '--every', 'never')
  const stringData = Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, String(value)]))
  const metadata = { namespace: 'kube-system', name: 'shoal-backup' }
  await client.resource(secrets).create({ metadata, stringData: { ...stringData, to: '/nas', every: '1d' } })
  api.routes = {
    ...api.routes,
    [controlRoutes.scheduleBackups.name]: async ({ stream }) => {
      sent.push(fieldOf(await json(stream), 'fields'))
      throw alreadyMember.make({ name: 'noted' })
    },
  }
  return (printed) => {
    ok(/noted|passphrase/.test(printed), printed)
    return JSON.stringify(sent.pop()) === '{"every":"2d"}'
  }
}

const rowsOf = (command: string): readonly FlagRow<NodeBench>[] => [
  {
    command,
    args: '--every=2d',
    unless: [...keeping, '--keep-removed=200d', '--exclude=*.tmp', ...lacking, '--passphrase-file=passphrase'],
    effect: 'changes only the interval',
    arrange: (node) => setsOnlyInterval(node, withData),
  },
  {
    command,
    args: '--every=2d',
    unless: ['--seal'],
    refusal: /passphrase/,
    effect: 'leaves the backups without a passphrase',
    arrange: (node) => setsOnlyInterval(node, {}),
  },
]

/** See flag-table.ts. */
export const flagTable: FlagTable = { onNode: ['backup', 'backups policy'].flatMap(rowsOf) }
