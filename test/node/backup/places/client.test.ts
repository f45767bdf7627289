// A folder that a command serves to a peer: long files, what the peer may touch, and a connection that is lost.
// place.test.ts checks the contract of all places.
import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { folderNotConnected } from '../../../../node/backup/errors.ts'
import { clientPartBytes } from '../../../../node/backup/limits.ts'
import { connectFolder } from '../../../../node/backup/places/client/client-place.ts'
import { FolderServer } from '../../../../node/backup/places/client/folder-server.ts'
import { decodeMessages, encodeMessage } from '../../../../node/backup/places/client/messages.ts'
import { FolderPlace } from '../../../../node/backup/places/folder.ts'
import { imagesFolder } from '../../../../node/backup/places/image-lists.ts'
import { hasSnapshot, marksAt, removeMark, saveMark } from '../../../../node/backup/places/marks.ts'
import { backupName } from '../../../../node/backup/places/names.ts'
import { openPlace } from '../../../../node/backup/places/place.ts'
import { placeSecretFor } from '../../../../node/backup/state/place-secrets.ts'
import { folderRules } from '../../../../node/cli/verbs/backups/shared-files.ts'

const name = backupName('a', 0)
const notAllowed = /does not allow/

describe('backup / places / client', function () {
  this.timeout(20_000)
  let folder: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-client-'))
  })
  afterEach(() => rmSync(folder, { recursive: true, force: true }))

  async function connect(isWritable = true, cluster = 'a') {
    const address = `client://laptop${folder}`
    const local = new FolderPlace(folder)
    const server = new FolderServer(local, folderRules(cluster, await marksAt(local), isWritable), () => 0)
    const serving = server.serve(connectFolder(address, server.replies))
    return { server, serving, place: await openPlace(address, {}) }
  }

  it('carries files of any number of parts', async () => {
    const { place } = await connect()
    for (const sizeBytes of [0, clientPartBytes, 2 * clientPartBytes + 1]) {
      const content = randomBytes(sizeBytes)
      equal(await place.save(name, Readable.from([content])), sizeBytes)
      ok(content.equals(await buffer(await place.open(name))))
      const part = await buffer(await place.open(name, { start: 1, end: clientPartBytes }))
      ok(content.subarray(1, clientPartBytes + 1).equals(part))
    }
  })

  it("keeps the user's other files from the peer", async () => {
    const own = ['notes', 'volumes/db/data', 'images/cat.png']
    for (const file of own) {
      mkdirSync(dirname(join(folder, file)), { recursive: true })
      writeFileSync(join(folder, file), 'mine')
    }
    const { place } = await connect()
    for (const file of [...own, `../${name}`, 'volumes/in-backups/../../notes']) {
      await rejects(place.open(file), notAllowed)
      await rejects(place.copy(file, name), notAllowed)
      await rejects(place.copy(name, file), notAllowed)
      await rejects(place.save(file, Readable.from([])), notAllowed)
      await rejects(place.remove(file), notAllowed)
    }
    for (const below of ['', 'volumes', 'volumes/db', 'images']) await rejects(place.removeBelow(below), notAllowed)
    deepEqual([await place.list(''), await place.listBelow('volumes'), await place.folders('volumes')], [[], [], []])
  })

  /** Saves the files of a backup with one volume and one image, as a peer of that cluster. */
  async function backUp(cluster: string) {
    const { place, server, serving } = await connect(true, cluster)
    const mark = { backup: backupName(cluster, 0), repository: `${cluster.repeat(16)}-1-0`, snapshot: 'cd' }
    const data = [`volumes/${mark.repository}/snapshots/cd`, imagesFolder(cluster) + 'e'.repeat(64)]
    for (const file of [...data, mark.backup]) await place.save(file, Readable.from([Buffer.from(cluster)]))
    await saveMark(place, mark)
    server.replies.destroy()
    await serving
    return { mark, data }
  }

  it("keeps other clusters' backups from the peer", async () => {
    const other = await backUp('b')
    const own = await backUp('a')
    const { place } = await connect()
    for (const file of [...other.data, other.mark.backup]) {
      await rejects(place.open(file), notAllowed)
      await rejects(place.save(file, Readable.from([])), notAllowed)
      await rejects(place.remove(file), notAllowed)
    }
    for (const below of ['volumes/in-backups', `volumes/${other.mark.repository}`, 'images/shoal-b'])
      await rejects(place.removeBelow(below), notAllowed)
    await rejects(removeMark(place, other.mark), notAllowed)
    await rejects(saveMark(place, { ...other.mark, backup: name }), notAllowed)
    deepEqual(await marksAt(place), [own.mark])
    deepEqual(await place.folders('volumes'), [own.mark.repository])
  })

  it('gives a restore the volumes and images of the cluster that made the backup, and no backup file', async () => {
    const other = await backUp('a')
    const { mark, data } = await backUp('b')
    const { place } = await connect(false, 'b')
    ok(await hasSnapshot(place, { repository: mark.repository, id: mark.snapshot }))
    equal((await place.list(imagesFolder('b'))).length, 1)
    for (const file of data) equal(String(await buffer(await place.open(file))), 'b')
    for (const file of [...other.data, other.mark.backup, mark.backup]) await rejects(place.open(file), notAllowed)
  })

  it('lets a restore change nothing', async () => {
    const { place } = await connect(false)
    await rejects(place.save(name, Readable.from([])), notAllowed)
    await rejects(place.remove(name), notAllowed)
  })

  it('tells the peer why a file cannot be saved', async () => {
    const { place } = await connect()
    rmSync(folder, { recursive: true })
    await rejects(place.save(name, Readable.from([randomBytes(2 * clientPartBytes)])), /no such file or folder/)
  })

  it('leaves no part of a file when the connection is lost', async () => {
    const { place, server, serving } = await connect()
    async function* interrupted(): AsyncGenerator<Uint8Array> {
      yield randomBytes(clientPartBytes)
      server.replies.destroy()
      await serving
    }
    await rejects(place.save(name, interrupted()), /connection to that machine was lost/)
    deepEqual(readdirSync(folder), [])
    await rejects(openPlace(place.address, {}), folderNotConnected.is)
  })

  it('is the same place through every peer', () => {
    const [first, second] = ['a', 'b'].map((peer) => placeSecretFor({ to: 'client://laptop/backups' }, peer))
    equal(first?.name, second?.name)
    equal(second?.fields['peer'], 'b')
  })

  it('keeps the form of its messages, however the bytes arrive', async () => {
    const decoded = (chunks: readonly Buffer[]) => Readable.from(decodeMessages(Readable.from(chunks))).toArray()
    const message = { id: 1, header: {}, data: Buffer.from('ab') }
    const bytes = encodeMessage(message)
    equal(bytes.toString(), '\0\0\0\x14\0\0\0\x02{"id":1,"header":{}}ab')
    const two = Buffer.concat([bytes, bytes])
    for (const chunks of [[two], [...two].map((byte) => Buffer.of(byte))])
      deepEqual(await decoded(chunks), [message, message])
    await rejects(decoded([Buffer.alloc(8, 255)]), /longer than/)
  })
})
