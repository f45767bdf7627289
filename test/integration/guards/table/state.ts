// The commands that show, save or overwrite the cluster's objects and keys.
import { createReadStream, globSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { commandFact, sessionFact } from '../../../../node/apiserver/verbs/author.ts'
import { readBackup } from '../../../../node/backup/file/reader.ts'
import { createClient } from '../../../../node/client/client.ts'
import { configMaps, secrets } from '../../../../node/client/resource-types.ts'
import { setRehearsal } from '../../../../node/control/restoring/takeover.ts'
import { administrator } from '../../../support/api/api-fixture.ts'
import type { NodeBench } from '../benches/node.ts'
import type { Guard, Probe } from '../guard.ts'

const role = 'administrator'
const passphrase = 'correct horse battery staple'
const sealed = '--passphrase-file=passphrase'
const schedule = '/api/v1/namespaces/kube-system/secrets/shoal-backup'

/** The ConfigMaps, for one call of kubectl. */
function kubectl({ api }: NodeBench) {
  const extra = { [commandFact]: ['kubectl'], [sessionFact]: [crypto.randomUUID()] }
  return createClient(api.server.transport({ ...administrator, extra })).resource(configMaps)
}

/** Creates a ConfigMap in the namespace default, as kubectl would. */
export async function created(node: NodeBench, name: string): Promise<void> {
  await kubectl(node).create({ metadata: { name, namespace: 'default', labels: { name } }, data: { text: 'first' } })
}

/** Edits it, and tells whether it changes after that. */
export async function edited(node: NodeBench, name: string, by = kubectl(node)): Promise<Probe> {
  await by.patch(name, 'default', { data: { text: `private ${crypto.randomUUID()}` } })
  return node.changes(`/api/v1/namespaces/default/configmaps/${name}`)
}

/** Makes a folder and the file with the passphrase. Returns how to list the backups in that folder. */
export function backupsIn({ users }: NodeBench, folder: string): () => readonly string[] {
  mkdirSync(join(users.folder, folder))
  writeFileSync(join(users.folder, 'passphrase'), passphrase)
  return () => globSync(join(users.folder, folder, '*.backup'))
}

const anyBackupIn =
  (folder: string) =>
  (node: NodeBench): Probe => {
    const list = backupsIn(node, folder)
    return () => list().length > 0
  }

const keysIn =
  (folder: string) =>
  (node: NodeBench): Probe => {
    const list = backupsIn(node, folder)
    return async () => {
      const backups = await Promise.all(list().map((file) => readBackup(createReadStream(file), passphrase)))
      return backups.some(({ keys }) => keys !== undefined)
    }
  }

/** They share one node, which has no volumes. */
export const stateGuards: readonly Guard<NodeBench>[] = [
  {
    command: 'diff',
    args: 'configmap/shown',
    role,
    routes: ['POST /changes'],
    effect: 'shows the fields of objects',
    arrange: async (node) => {
      await created(node, 'shown')
      await edited(node, 'shown')
      return (printed) => printed.includes('private')
    },
  },
  {
    command: 'undo',
    args: 'configmap/undone',
    role,
    needs: ['--yes'],
    unless: ['--dry-run'],
    routes: ['POST /undo'],
    effect: 'reverts a change',
    arrange: async (node) => {
      await created(node, 'undone')
      return edited(node, 'undone')
    },
  },
  {
    command: 'undo',
    role,
    needs: ['--force', '--yes'],
    unless: ['--dry-run'],
    effect: 'overwrites a later change',
    arrange: async (node) => {
      await created(node, 'contested')
      await edited(node, 'contested')
      return edited(node, 'contested', createClient(node.api.controllersTransport()).resource(configMaps))
    },
  },
  {
    command: 'backup',
    args: 'objects',
    role,
    routes: ['POST /backup'],
    effect: 'saves all objects',
    arrange: anyBackupIn('objects'),
  },
  {
    command: 'backup',
    args: `data --volumes ${sealed}`,
    role,
    routes: ['POST /backup/volumes', 'POST /backup/folder'],
    effect: 'saves objects and volumes',
    arrange: anyBackupIn('data'),
  },
  {
    command: 'backup',
    args: `folders --volumes --host-folders ${sealed}`,
    role,
    unless: ['--dry-run'],
    routes: ['POST /backup/sources'],
    effect: 'measures and saves host folders',
    arrange: anyBackupIn('folders'),
  },
  {
    command: 'backup',
    args: `keys ${sealed}`,
    role: 'owner',
    needs: ['--keys'],
    effect: "saves the cluster's keys",
    arrange: keysIn('keys'),
  },
  {
    command: 'backup',
    args: `volumes --volumes ${sealed}`,
    role: 'owner',
    needs: ['--keys'],
    effect: "saves the cluster's keys with the volumes",
    arrange: keysIn('volumes'),
  },
  {
    command: 'backup',
    args: 'scheduled --every 1d --keep 1',
    role,
    needs: ['--on-peers'],
    routes: ['PUT /backup/schedule'],
    waits: true,
    effect: 'has the nodes write and delete backups in a folder',
    arrange: (node) => node.changes(schedule),
  },
  {
    command: 'backups policy',
    args: '--keep 2',
    role,
    unless: ['--dry-run'],
    waits: true,
    effect: 'changes which backups the nodes write and delete',
    arrange: async (node) => {
      const secret = { metadata: { namespace: 'kube-system', name: 'shoal-backup' } }
      await node.users.shoal('backup', '--every', 'never')
      await node.client.resource(secrets).create({ ...secret, stringData: { to: '/nas', every: '1d' } })
      return node.changes(schedule)
    },
  },
  {
    command: 'backup',
    args: '--every never',
    role,
    routes: ['DELETE /backup/schedule'],
    effect: 'deletes the schedule',
    arrange: async (node) => {
      await node.users.shoal('backup', '--every', 'never')
      await node.client.resource(secrets).create({ metadata: { namespace: 'kube-system', name: 'shoal-backup' } })
      return node.changes(schedule)
    },
  },
  {
    command: 'restore',
    args: 'whole.backup --replace',
    role,
    needs: ['--yes'],
    unless: ['--dry-run'],
    routes: ['POST /restore/v2'],
    effect: 'overwrites objects, with a flag that 0.2.0 lacks',
    arrange: async (node) => {
      await created(node, 'replaced')
      await node.users.shoal('backup', 'whole.backup')
      return edited(node, 'replaced')
    },
  },
  {
    command: 'restore',
    args: `project ${sealed} --namespace default --replace-data`,
    role,
    needs: ['--yes'],
    unless: ['--dry-run'],
    effect: 'stops a project, and replaces its objects and data',
    arrange: async (node) => {
      await created(node, 'project')
      backupsIn(node, 'project')
      await node.users.shoal('backup', 'project', '--volumes', sealed)
      return edited(node, 'project')
    },
  },
  {
    command: 'promote',
    role,
    needs: ['--yes'],
    routes: ['DELETE /rehearsal', 'POST /restore/hosts'],
    effect: 'lets a rehearsal act as the original',
    arrange: async (node) => {
      const host = 'shop.example.org'
      const status = { version: 1, domains: [], nodes: [], challenges: [], hosts: [{ host, state: 'managed' }] }
      const metadata = { namespace: 'kube-system', name: 'shoal-dns' }
      await node.client.resource(configMaps).create({ metadata, data: { status: JSON.stringify(status) } })
      await setRehearsal(node.client, { made: '2026-01-02T03:04:05Z', endpoints: [], hosts: [host], tasks: [] })
      return node.changes('/api/v1/namespaces/kube-system')
    },
  },
  {
    command: 'restore',
    args: 'earlier.backup --selector name=restored',
    role,
    needs: ['--yes'],
    unless: ['--dry-run'],
    routes: ['POST /restore'],
    effect: 'overwrites objects',
    arrange: async (node) => {
      await created(node, 'restored')
      await node.users.shoal('backup', 'earlier.backup')
      return edited(node, 'restored')
    },
  },
  {
    command: 'restore',
    args: `former ${sealed} --namespace default --yes`,
    role: 'root',
    needs: ['--keys'],
    unless: ['--dry-run'],
    effect: "replaces the cluster's keys",
    arrange: async (node) => {
      const { keys } = node.self.peer
      const former = keys.authorityCertificate()
      backupsIn(node, 'former')
      await node.users.shoal('backup', 'former', '--keys', sealed)
      await keys.replace(Date.now())
      return () => keys.authorityCertificate() === former
    },
  },
]
