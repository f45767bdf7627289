// Everything that is given to the writer of a backup is in the file.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { readBackup } from '../../../../node/backup/file/reader.ts'
import { writeBackup } from '../../../../node/backup/file/writer.ts'
import { frameBytes } from '../../../../node/backup/limits.ts'
import { rememberKeys } from '../remembered-keys.ts'

const about = { cluster: 'c', revision: 1, objects: 2, made: '', newest: '' }
const entryOf = (key: string, data = '', isEncrypted = false) => ({
  key,
  revision: 1,
  value: Buffer.from(JSON.stringify({ data })),
  isEncrypted,
})

describe('backup / file / writer', () => {
  rememberKeys()

  it('writes an object that is larger than its buffer, and rests after each frame', async () => {
    const data = 'x'.repeat(3 * frameBytes)
    let rests = 0
    const written = writeBackup(about, [entryOf('/a'), entryOf('/b', data)], undefined, async () => void rests++)
    const { entries, images } = await readBackup(written, undefined)
    ok(entries[1]?.text.includes(data))
    equal(rests, 2)
    equal(images, undefined)
  })

  it('marks what is encrypted, and lists the images', async () => {
    const list = [{ name: 'app', isNeeded: true }]
    const written = writeBackup(about, [entryOf('/a'), entryOf('/b', '', true)], undefined, undefined, { list })
    const { entries, images } = await readBackup(written, undefined)
    deepEqual([entries.map(({ encrypted }) => encrypted !== undefined), images?.list[0]?.name], [[false, true], 'app'])
  })

  it('uses the later format only for volumes', async () => {
    const firstLine = async (more = {}) =>
      String((await writeBackup({ ...about, ...more }, []).next()).value).split('\n')[0]
    deepEqual(
      [await firstLine(), await firstLine({ volumes: { saved: 0, lacking: 0 } })],
      ['shoal-backup 1', 'shoal-backup 2'],
    )
  })

  it('uses the third format for a key that 0.2.0 cannot derive', async () => {
    const { value } = await writeBackup(about, [], { passphrase: 'four words that nobody says', cost: 14 }).next()
    ok(String(value).startsWith('shoal-backup 3\n'))
  })

  it("seals the cluster's keys", async () => {
    const passphrase = 'four words that nobody says'
    const keys = {
      authority: { certificate: 'a', privateKey: 'b' },
      token: { keyId: 'c', publicKey: 'd', privateKey: 'e' },
      data: ['f'],
    }
    const backup = await readBackup(writeBackup({ ...about, objects: 0 }, [], { passphrase, keys }), passphrase)
    ok(backup.head.seal)
    deepEqual(backup.keys, keys)
  })
})
