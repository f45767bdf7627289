// A passphrase file gives the words that people see in it, and backups open that were sealed with its bytes.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { Readable } from 'node:stream'
import { readBackup } from '../../../node/backup/file/reader.ts'
import { readingsOf } from '../../../node/backup/file/sealing.ts'
import { writeBackup } from '../../../node/backup/file/writer.ts'
import { fieldsIn } from '../../../node/backup/state/scheduled.ts'
import { passphraseIn } from '../../../node/cli/passphrase.ts'

const words = 'correct hörse battery '
const files = ['', '\n', '\r\n', '\r\nmore\r\n'].flatMap((end) => {
  const marked = `\uFEFF${words}${end}`
  return [
    Buffer.from(words + end),
    Buffer.from(marked),
    Buffer.from(marked, 'utf16le'),
    Buffer.from(marked, 'utf16le').swap16(),
  ]
})

/** As release 04671f07ea81 read the file. */
const formerReading = (bytes: Buffer): string => bytes.toString().split('\n')[0]?.replace(/\r$/, '') ?? ''

describe('cli / passphrase', () => {
  it('is the first line, however the file was saved', () => {
    for (const file of files) deepEqual(passphraseIn(file), { passphrase: words, isText: true }, file.toString('hex'))
  })

  it('of a file that is no text stays what it was', () => {
    for (const file of [Buffer.from(words, 'latin1'), Buffer.from('correct horse', 'utf16le')]) {
      deepEqual(passphraseIn(file), { passphrase: formerReading(file), isText: false })
    }
  })

  it('opens what a schedule has sealed, whose Secret is read without the space at its end', async () => {
    const about = {
      cluster: 'c-1',
      revision: 7,
      objects: 0,
      made: '2026-01-02T03:04:05Z',
      newest: '2026-01-02T03:04:04Z',
    }
    const { passphrase = '' } = fieldsIn({ data: { passphrase: Buffer.from(words).toString('base64') } })
    equal((await readBackup(Readable.from(writeBackup(about, [], { passphrase })), words)).head.cluster, 'c-1')
  })

  it('opens what was sealed with the mark', async () => {
    for (const file of files) ok(readingsOf(words).includes(formerReading(file)), file.toString('hex'))
    const about = {
      cluster: 'c-1',
      revision: 7,
      objects: 0,
      made: '2026-01-02T03:04:05Z',
      newest: '2026-01-02T03:04:04Z',
    }
    const sealed = writeBackup(about, [], { passphrase: `\uFEFF${words}`, keys: undefined })
    equal((await readBackup(Readable.from(sealed), words)).head.cluster, 'c-1')
  })
})
