// What a trial restore must find in a backup with a volume and an image. It runs the real restic, against any place.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { mock } from 'node:test'
import { writeBackup } from '../../../node/backup/file/writer.ts'
import { SealedBlobs } from '../../../node/backup/images/blobs.ts'
import type { Place } from '../../../node/backup/places/types.ts'
import { restoreOnTrial, type TrialOrder } from '../../../node/backup/state/trial.ts'
import { keySecretName, trialBytes, type TrialOutcome } from '../../../node/copies/api.ts'
import { placeFiles } from '../../../node/backup/restic/place-files.ts'
import { trySnapshot } from '../../../node/backup/restic/place-snapshots.ts'
import { measureText } from '../../../node/platform/digests.ts'
import { rememberKeys } from '../../node/backup/remembered-keys.ts'
import { CopiesBench } from '../copies/bench.ts'
import { testKey } from '../copies/fixtures.ts'
import { bytesOf } from './suite.ts'

const passphrase = 'four words that nobody says'
const layer = randomBytes(200_000).toString('hex')
const blob = { mediaType: 'test', ...measureText(layer) }
const imageKey = randomBytes(32)
/** Divides the volume in two. */
const halfBytes = 600_000

type Harm = (bytes: Buffer) => Uint8Array | undefined
const lose: Harm = () => undefined
const flipAt = (bytes: Buffer, at: number): Uint8Array => bytes.with(at, bytes.readUInt8(at) ^ 1)
const flip: Harm = (bytes) => flipAt(bytes, bytes.length >> 1)
const reasonOf = (outcome: TrialOutcome): string => ('reason' in outcome ? outcome.reason : 'passed')

/** Declares the tests. `open` gives an empty place. */
export function trialSuite(open: () => Promise<Place>): void {
  let place: Place
  let bench: CopiesBench
  rememberKeys()

  async function save(name: string, password: string | undefined): Promise<void> {
    const key = `/registry/core/secrets/kube-system/${keySecretName(testKey)}`
    const value = Buffer.from(JSON.stringify({ data: { password: password && btoa(password) } }))
    const head = { cluster: 'c1', revision: 1, objects: 1, made: '', newest: '', volumes: { saved: 1, lacking: 0 } }
    const sealing = { passphrase, keys: undefined, volumes: [{ claim: 'shop/db', copy: bench.newest }] }
    const list = [{ name: 'web', isNeeded: true, content: { root: blob, documents: [blob], layers: [] } }]
    const images = { key: imageKey.toString('base64'), list }
    await place.save(
      name,
      writeBackup(head, [{ key, revision: 1, value, isEncrypted: false }], sealing, undefined, images),
    )
  }

  const trial = (changes: Partial<TrialOrder> = {}): Promise<TrialOutcome> =>
    restoreOnTrial({
      place,
      name: 'good/one.backup',
      passphrase,
      dataKeys: [],
      sample: { turn: 0, maxBytes: trialBytes },
      signal: new AbortController().signal,
      trySnapshot,
      rest: async () => undefined,
      ...changes,
    })

  /** Harms a file of the folder for the time of `during`. `rank` is 0 for the largest, and -1 for the smallest. */
  async function harmed<T>(folder: string, rank: number, harm: Harm, during: () => Promise<T>): Promise<T> {
    const files = await place.listBelow(folder.replace('*', bench.newest.repository))
    const { name = '' } = files.toSorted((a, b) => b.sizeBytes - a.sizeBytes).at(rank) ?? {}
    const good = await buffer(await place.open(name))
    const bad = harm(good)
    await (bad === undefined ? place.remove(name) : place.save(name, bytesOf(bad)))
    return during().finally(() => place.save(name, bytesOf(good)))
  }

  before(async () => {
    place = await open()
    bench = new CopiesBench()
    bench.holders.set('b', placeFiles(place))
    mkdirSync(join(bench.folder, 'deep'))
    bench.write('a', randomBytes(halfBytes + 10_000))
    bench.write('deep/b', randomBytes(400_000))
    await bench.round()
    await new SealedBlobs(place, 'c1', imageKey).save(blob, bytesOf(layer))
    await save('good/one.backup', 'password of the test')
  })
  after(() => bench.remove())

  it('passes a whole backup, and writes nothing to its repository', async () => {
    const before = await place.listBelow('volumes')
    deepEqual(await trial(), { isSample: false })
    deepEqual(await place.listBelow('volumes'), before)
  })

  const ofVolume = /^the volume shop\/db in /
  const faults: readonly (readonly [what: string, folder: string, rank: number, Harm, RegExp])[] = [
    ['a missing backup file', 'good', 0, lose, /^good\/one.backup: cannot/],
    ['a changed backup file', 'good', 0, flip, /^good\/one.backup: /],
    ['a missing layer', 'images', 0, lose, /^the image web .* is missing/],
    ['a changed layer', 'images', 0, flip, /^the image web .* was changed/],
    ['a missing pack', 'volumes/*/data', 0, lose, /shop\/db .* is missing/],
    ['a changed pack', 'volumes/*/data', 0, flip, /shop\/db .* ciphertext verification failed/],
    ['a changed subdirectory', 'volumes/*/data', -1, (bytes) => flipAt(bytes, 40), ofVolume],
    ['a missing index', 'volumes/*/index', 0, lose, ofVolume],
    ['a missing snapshot', 'volumes/*/snapshots', 0, lose, ofVolume],
    ['a missing key file', 'volumes/*/keys', 0, lose, /shop\/db .* no key found/],
  ]
  for (const [what, folder, rank, harm, words] of faults)
    it(`finds ${what}`, async () => match(reasonOf(await harmed(folder, rank, harm, trial)), words))

  it("finds that the backup's key of a volume is missing or wrong", async () => {
    await save('keyless.backup', undefined)
    match(reasonOf(await trial({ name: 'keyless.backup' })), /lacks the key kube-system\/volume-key-/)
    await save('wrong.backup', 'another')
    match(reasonOf(await trial({ name: 'wrong.backup' })), /wrong password/)
  })

  it('starts again if data moves under it, as in a prune', async () => {
    const files = placeFiles(place)
    const { repository } = bench.newest
    const added = { kind: 'data', name: 'f'.repeat(64) } as const
    const list = place.list.bind(place)
    const listing = mock.method(place, 'list', async (prefix: string) => {
      if (!prefix.includes('/data/')) return list(prefix)
      listing.mock.restore()
      await files.save(repository, added, bytesOf('x'), 1)
      return []
    })
    deepEqual(await trial(), { isSample: false })
    equal(await files.size(repository, added), 1)
    await files.remove(repository, added)
  })

  it('samples a large volume, and reaches every pack in turn', async () => {
    const sampled = (turn: number): Promise<TrialOutcome> => trial({ sample: { turn, maxBytes: halfBytes } })
    // Extracting does not read the header at the end of a pack.
    const outcomes = await harmed(
      'volumes/*/data',
      0,
      (bytes) => flipAt(bytes, bytes.length - 10),
      async () => [await sampled(0), await sampled(1)],
    )
    equal(outcomes.filter((outcome) => 'reason' in outcome).length, 1)
    ok(outcomes.some((outcome) => 'isSample' in outcome && outcome.isSample))
  })
}
