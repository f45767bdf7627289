// Folders with mounts in them, on the kernel's own table. Needs root.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import {
  isMountPoint,
  removeFolder,
  removeUnmounted,
  unmountAll,
} from '../../../../node/kubelet/volumes/mount-table.ts'

describe('kubelet / volumes / mount table', () => {
  let folder: string
  let disk: string
  let place: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal mounts-'))
    disk = join(folder, 'disk')
    place = join(folder, 'pod', 'place')
    for (const each of [join(disk, 'sub'), place]) mkdirSync(each, { recursive: true })
    writeFileSync(join(disk, 'data'), 'precious')
  })
  afterEach(async () => {
    await unmountAll(folder)
    rmSync(folder, { recursive: true, force: true })
  })
  const bind = (from: string, to: string): unknown => execFileSync('mount', ['--bind', from, to])

  it('unmounts every layer before it removes anything', async () => {
    bind(disk, place)
    bind(join(disk, 'sub'), join(place, 'sub'))
    bind(disk, place)
    equal(await isMountPoint(place), true)
    await removeFolder(join(folder, 'pod'))
    deepEqual([existsSync(join(folder, 'pod')), readFileSync(join(disk, 'data'), 'utf8')], [false, 'precious'])
  })
  it('leaves alone what somebody else has mounted there', async () => {
    bind(disk, place)
    writeFileSync(join(folder, 'pod', 'beside'), '')
    await rejects(removeUnmounted(join(folder, 'pod')), /still mounted at .*place/)
    deepEqual(
      [existsSync(join(folder, 'pod', 'beside')), readFileSync(join(place, 'data'), 'utf8')],
      [true, 'precious'],
    )
  })
  it('is content with a folder that is not there', async () => {
    await removeFolder(join(folder, 'none'))
    equal(existsSync(join(folder, 'none')), false)
  })
})
