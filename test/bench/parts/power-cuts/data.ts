// The activities of `bench power-cuts` that back up, restore or move the database's volume.
import { equal, ok } from 'node:assert/strict'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { required } from '../../../../protocol/base/assert.ts'
import type { Activity } from './campaign.ts'
import { peers, server, type Shop } from './shop.ts'
import { retrying } from './visitor.ts'

const claim = 'shop/data'

const passphrase = ({ cluster }: Shop) => ['--passphrase-file', cluster.file('passphrase', 'the lights went out')]
const backUp = (shop: Shop, folder: string) => shop.shoal('backup', folder, '--volumes', ...passphrase(shop))
const restoreFrom = (shop: Shop, folder: string) => shop.shoal('restore', folder, '--yes', ...passphrase(shop))
const stopDatabase = (shop: Shop) => shop.shoal('stop', '-p', 'shop', 'db')
const startDatabase = (shop: Shop) => shop.shoal('start', '-p', 'shop', 'db')

/** A folder for backups on the disk that loses its power. */
async function folderOnNode(shop: Shop): Promise<string> {
  const folder = join(shop.disks.path(server), 'backups')
  await mkdir(folder)
  await shop.commitJournal(server)
  return folder
}

/** Afterwards only a backup has the data. */
async function deleteProject(shop: Shop): Promise<void> {
  const { kubectl } = shop.cluster
  await kubectl.ok(['delete', 'namespace', 'shop', '--wait=false'])
  await retrying('the deletion', async () => {
    equal(await kubectl.ok(['get', 'namespace/shop', '--ignore-not-found']), '')
    equal(await kubectl.ok(['get', 'persistentvolumes', '-o', 'name']), '')
  })
  await retrying('the purge', () => shop.shoal('volume', 'purge', 'shop/', '--yes'))
}

async function replaceVolume(shop: Shop, archive: string, lastRow: number): Promise<void> {
  await stopDatabase(shop)
  await shop.shoal('volume', 'restore', claim, archive, '--yes')
  shop.visitor.forgetAfter(lastRow)
  await startDatabase(shop)
}

/** Incremental backups into one folder. Each is verified by restoring the project from it. */
export const backup: Activity = {
  name: 'backup',
  cuts: 8,
  runsOnNode: true,
  open: async (shop) => {
    const folder = await folderOnNode(shop)
    return async () => {
      const lastRow = await shop.visitor.write()
      return {
        run: () => backUp(shop, folder),
        verify: async () => {
          await deleteProject(shop)
          shop.visitor.forgetAfter(lastRow)
          await restoreFrom(shop, folder)
        },
      }
    }
  },
}

/** Restores the deleted project. As the manual says, an interrupted restore is run again. */
export const restore: Activity = {
  name: 'restore',
  cuts: 8,
  open: async (shop) => {
    const folder = shop.path('backups')
    await mkdir(folder)
    return async () => {
      await backUp(shop, folder)
      await deleteProject(shop)
      return {
        run: () => restoreFrom(shop, folder),
        afterBoot: async (isAcknowledged) => {
          if (isAcknowledged) return
          await shop.acceptsChanges()
          await restoreFrom(shop, folder)
        },
      }
    }
  },
}

/** Archives of one volume. The newest is verified by restoring it. */
export const volumeBackup: Activity = {
  name: 'volume-backup',
  cuts: 4,
  runsOnNode: true,
  open: async (shop) => {
    const folder = await folderOnNode(shop)
    return async () => {
      const lastRow = await shop.visitor.write()
      return {
        run: () => shop.shoal('volume', 'backup', claim, folder),
        verify: () => replaceVolume(shop, folder, lastRow),
      }
    }
  },
}

/** Replaces the data of the stopped database. If that is interrupted, it has either the old or the restored rows. */
export const volumeRestore: Activity = {
  name: 'volume-restore',
  cuts: 6,
  open: async (shop) => async (round) => {
    const archive = shop.path(`data-${round}.tar.gz`)
    const lastRow = await shop.visitor.write()
    await shop.shoal('volume', 'backup', claim, archive)
    const laterRow = await shop.visitor.write()
    await stopDatabase(shop)
    shop.visitor.forgetAfter(lastRow)
    return {
      run: () => shop.shoal('volume', 'restore', claim, archive, '--yes'),
      afterBoot: async () => {
        await shop.acceptsChanges()
        await startDatabase(shop)
      },
      repeat: () => replaceVolume(shop, archive, lastRow),
      verify: async () => ok(!(await shop.visitor.rows()).has(laterRow), 'the volume still has its old data'),
    }
  },
}

function databaseNode({ cluster }: Shop): Promise<string> {
  return retrying('the database', async () => {
    const running = ['--selector=app.kubernetes.io/name=db', '--field-selector=status.phase=Running']
    return cluster.kubectl.ok(['get', 'pods', '-n', 'shop', ...running, '-o', 'jsonpath={.items[0].spec.nodeName}'])
  })
}

/** Moves the volume back and forth between two nodes. */
export const move: Activity = {
  name: 'move',
  cuts: 12,
  machines: peers(2),
  open: async (shop) => async () => {
    const target = required(shop.cluster.others(await databaseNode(shop))[0], 'another node')
    const run = () => shop.shoal('volume', 'move', claim, '--to', target, '--yes')
    return {
      run,
      // The cluster may be completing the move by itself, and then refuses another.
      repeat: () => retrying('the move', async () => (await databaseNode(shop)) === target || run()),
      verify: async () => equal(await databaseNode(shop), target),
    }
  },
}
