// What is written beside volumes of storage drivers, by daemons that were killed between any two files.
import { deepEqual, equal } from 'node:assert/strict'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CsiPlaces } from '../../../../../node/kubelet/volumes/csi/places.ts'
import type { PlacedVolume } from '../../../../../node/kubelet/volumes/csi/places.ts'

describe('kubelet / volumes / csi / places', () => {
  let folder: string
  let places: CsiPlaces
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'places-'))
    places = new CsiPlaces({ pods: join(folder, 'pods'), plugins: join(folder, 'plugins') }, 'n1', 'this life')
  })
  afterEach(() => rmSync(folder, { recursive: true }))
  const volume = (podUid: string, isDevice: boolean): PlacedVolume => ({
    podUid,
    name: 'pv',
    driver: 'd.csi',
    handle: 'h',
    isDevice,
    attachedAs: 'kubernetes.io/csi/d.csi^h',
  })
  const end = async (one: PlacedVolume): Promise<boolean> => {
    const isLast = await places.endUse(one)
    if (isLast) await places.removeHome(one)
    await places.end(one)
    return isLast
  }

  for (const isDevice of [false, true]) {
    const what = isDevice ? 'device' : 'folder'
    it(`a ${what} is known by its Pod until the end, and to the machine until the last Pod's`, async () => {
      const [a, b] = [volume('a', isDevice), volume('b', isDevice)]
      await places.begin(a)
      await places.begin(b)
      await places.begin(a)
      deepEqual([await places.ofPod('a'), await places.attached()], [[a], ['kubernetes.io/csi/d.csi^h']])
      await places.noteStaged(a, 'done')
      await places.notePublished(a, 'begun')
      deepEqual(
        [await places.staged(b), await places.published(a), await places.published(b)],
        ['done', 'begun', 'none'],
      )
      const later = new CsiPlaces(
        { pods: join(folder, 'pods'), plugins: join(folder, 'plugins') },
        'n1',
        'another life',
      )
      equal(await later.staged(b), 'begun')
      deepEqual([await end(a), await places.ofPod('a'), await end(b), await places.attached()], [false, [], true, []])
      equal(existsSync(join(folder, 'plugins/kubernetes.io/csi/volumeDevices/pv')), false)
    })

    it(`a ${what} of which only a part was written is taken down like any other`, async () => {
      const one = volume('a', isDevice)
      await places.begin(one)
      const files = readdirSync(folder, { recursive: true, withFileTypes: true })
        .filter((entry) => !entry.isDirectory())
        .map((entry) => join(entry.parentPath, entry.name))
      equal(files.length, 3)
      cpSync(folder, `${folder}.whole`, { recursive: true, verbatimSymlinks: true })
      // In the order in which they were written, the Pod's mark first.
      files.sort(
        (left, right) =>
          Number(right.includes('/pods/')) - Number(left.includes('/pods/')) ||
          Number(left.includes('/users/')) - Number(right.includes('/users/')),
      )
      for (const written of [1, 2, 3]) {
        for (const file of files.slice(written)) rmSync(file)
        for (const known of await places.ofPod('a')) await end(known)
        deepEqual([await places.ofPod('a'), await places.attached()], [[], []])
        rmSync(folder, { recursive: true })
        mkdirSync(folder)
        cpSync(`${folder}.whole`, folder, { recursive: true, verbatimSymlinks: true })
      }
      rmSync(`${folder}.whole`, { recursive: true })
    })
  }
})
