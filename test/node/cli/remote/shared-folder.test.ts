// Which cluster's files a command shows to the peer, in a folder that two clusters use.
import { deepEqual, match } from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { writeBackup } from '../../../../node/backup/file/writer.ts'
import { connectFolder } from '../../../../node/backup/places/client/client-place.ts'
import { imagesFolder } from '../../../../node/backup/places/image-lists.ts'
import { backupName } from '../../../../node/backup/places/names.ts'
import { openPlace } from '../../../../node/backup/places/place.ts'
import { alreadyMember } from '../../../../node/control/errors.ts'
import { TeamBench } from '../../../support/identity/team.ts'

const oldCluster = 'a'.repeat(16)
const newCluster = 'b'.repeat(16)

const filesOf = (cluster: string): readonly string[] => [
  imagesFolder(cluster) + 'e'.repeat(64),
  `volumes/${cluster}-1-0/config`,
  `volumes/in-backups/${backupName(cluster, 0)}_${cluster}-1-0_cd`,
]

describe('cli / remote / shared folder', function () {
  this.timeout(20_000)
  let bench: TeamBench
  let backup: string
  let seen: readonly string[] = []
  before(async () => {
    bench = await TeamBench.start()
    const made = new Date(0).toISOString()
    backup = bench.file(
      await buffer(writeBackup({ cluster: oldCluster, revision: 1, objects: 0, made, newest: made }, [])),
    )
    for (const file of [oldCluster, newCluster].flatMap(filesOf)) {
      const path = join(dirname(backup), file)
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, '')
    }
    let address = ''
    const listAndRefuse = async (): Promise<never> => {
      const place = await openPlace(address, {})
      seen = [...(await place.listBelow('images')), ...(await place.listBelow('volumes'))].map(({ name }) => name)
      throw alreadyMember.make({ name: 'the-peer' })
    }
    bench.api.routes = {
      'GET /state': () => Promise.resolve({}),
      'GET /status': () => Promise.resolve({ cluster: newCluster }),
      'POST /backup/folder': ({ query, stream }) => {
        address = query.get('address') ?? ''
        return Promise.resolve(connectFolder(address, stream))
      },
      'POST /restore': listAndRefuse,
      'POST /backup/volumes': listAndRefuse,
    }
  })
  after(() => bench.stop())

  async function seenDuring(...argv: readonly string[]): Promise<readonly string[]> {
    const passphrase = bench.file('some words in a file')
    match(await bench.refusal(...argv, '--passphrase-file', passphrase, '--context', 'test'), /the-peer/)
    return seen
  }

  it('a restore into a new cluster shows those of the old one, whatever the file is named', async () => {
    deepEqual(await seenDuring('restore', backup), filesOf(oldCluster))
  })

  it('a backup shows those of the cluster that is saved', async () => {
    deepEqual(await seenDuring('backup', dirname(backup), '--volumes'), filesOf(newCluster))
  })
})
