// The flags that protect a backup, or limit what a restore or an extraction does and which backup it takes.
import { createReadStream } from 'node:fs'
import { join } from 'node:path'
import { readBackupHead } from '../../../../node/backup/file/reader.ts'
import { rehearsalIn } from '../../../../node/backup/state/objects.ts'
import { ifNotFound } from '../../../../node/client/errors.ts'
import { configMaps } from '../../../../node/client/resource-types.ts'
import { setRehearsal } from '../../../../node/control/restoring/takeover.ts'
import { required } from '../../../../protocol/base/assert.ts'
import { NodeBench } from '../benches/node.ts'
import type { FlagRow, FlagTable } from '../flag-table.ts'
import type { Probe } from '../guard.ts'
import { backupsIn, created, edited } from '../table/state.ts'
import { passesSecond } from './time.ts'

const headOf = (file: string | undefined) => readBackupHead(createReadStream(required(file, 'a backup')))

async function backUpAnotherCluster(file: string): Promise<void> {
  const original = new NodeBench()
  try {
    await original.start()
    await created(original, 'foreign')
    await original.users.shoal('backup', file)
  } finally {
    await original.stop()
  }
}

const sealing = (folder: string, flag: string): FlagRow<NodeBench> => ({
  command: 'backup',
  args: folder,
  unless: [flag],
  effect: 'writes a backup without a passphrase',
  arrange: (node) => {
    const list = backupsIn(node, folder)
    return async () => (await Promise.all(list().map(headOf))).some(({ seal }) => seal === undefined)
  },
})

const ofTwoBackups = new WeakMap<NodeBench, Probe>()

/** Makes two backups in `dated`, once. Tells whether the command names the newer one. */
async function takesNewest(node: NodeBench): Promise<Probe> {
  const known = ofTwoBackups.get(node)
  if (known !== undefined) return known
  const list = backupsIn(node, 'dated')
  await node.users.shoal('backup', 'dated')
  node.users.variables.set('--at=$EARLIER', `--at=${new Date().toISOString()}`)
  await passesSecond()
  await node.users.shoal('backup', 'dated')
  const { made } = await headOf(list().toSorted().at(-1))
  const probe: Probe = (printed) => printed.includes(made)
  ofTwoBackups.set(node, probe)
  return probe
}

/** See flag-table.ts. */
export const flagTable: FlagTable = {
  onNode: [
    {
      command: 'restore',
      args: 'foreign.backup --yes --without-secrets',
      unless: ['--rehearse'],
      rearranges: true,
      effect: "makes an active cluster of another one's backup",
      arrange: async ({ client, self, users }) => {
        const api = client.resource(configMaps)
        if (rehearsalIn(self.store) === undefined) await backUpAnotherCluster(join(users.folder, 'foreign.backup'))
        await setRehearsal(client, undefined)
        await api.delete('foreign', 'default').catch(ifNotFound(undefined))
        return async () => {
          // A rehearsal restores the objects too.
          await api.get('foreign', 'default')
          return rehearsalIn(self.store) === undefined
        }
      },
    },
    {
      command: 'restore',
      args: 'whole.backup --yes',
      unless: ['--namespace=kube-public', '--selector=name=other'],
      effect: 'overwrites an object in the namespace default',
      arrange: async (node) => {
        await created(node, 'other')
        await created(node, 'spared')
        await node.users.shoal('backup', 'whole.backup')
        return edited(node, 'spared')
      },
    },
    {
      command: 'restore',
      args: 'project --passphrase-file=passphrase --namespace=default --yes',
      unless: ['--as=clone'],
      effect: 'overwrites the project itself',
      arrange: async (node) => {
        await created(node, 'cloned')
        backupsIn(node, 'project')
        await node.users.shoal('backup', 'project', '--volumes', '--passphrase-file=passphrase')
        return edited(node, 'cloned')
      },
    },
    // Without a terminal nobody can be asked for the passphrase, and no plain backup may be written instead.
    { ...sealing('sealed', '--seal'), refusal: /passphrase/ },
    sealing('locked', '--passphrase-file=passphrase'),
    ...[
      { command: 'restore', args: 'dated --dry-run' },
      { command: 'backups files', args: 'dated' },
      { command: 'backups extract', args: 'dated a/b' },
      { command: 'backups restic-env', args: 'dated a/b' },
    ].map((row) => ({ ...row, unless: ['--at=$EARLIER'], effect: 'takes the newest backup', arrange: takesNewest })),
  ],
}
