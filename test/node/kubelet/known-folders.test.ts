// The folders of a kubelet where charts look for them, whatever is there already.
import { deepEqual, equal } from 'node:assert/strict'
import { once } from 'node:events'
import {
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { leadToFolders, ownFolder, sharedFolder } from '../../../node/kubelet/known-folders.ts'

describe('kubelet / known folders', () => {
  let folder: string
  let known: string
  let ours: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-known-'))
    known = join(folder, 'lib/kubelet')
    ours = join(folder, 'lib/shoal/kubelet')
  })
  afterEach(() => rmSync(folder, { recursive: true }))
  const names = ['device-plugins', 'plugins', 'plugins_registry', 'pod-resources', 'pods']

  it('lead to ours, also where the folder above is mounted elsewhere', async () => {
    await leadToFolders(known, ours)
    await leadToFolders(known, ours)
    deepEqual([readdirSync(known).sort(), readlinkSync(known)], [names, 'shoal/kubelet'])
    writeFileSync(join(ours, 'pods/file'), 'mine')
    renameSync(join(folder, 'lib'), join(folder, 'mounted'))
    equal(readFileSync(join(folder, 'mounted/kubelet/pods/file'), 'utf8'), 'mine')
  })

  it('leave what a chart has made, and add what is missing', async () => {
    mkdirSync(join(known, 'plugins/csi'), { recursive: true })
    await leadToFolders(known, ours)
    deepEqual(
      [readdirSync(known).sort(), readdirSync(join(known, 'plugins')), lstatSync(join(known, 'pods')).isSymbolicLink()],
      [names, ['csi'], true],
    )
    writeFileSync(join(ours, 'pods/file'), '')
    deepEqual(readdirSync(join(known, 'pods')), ['file'])
  })

  it('leave a link that leads somewhere, and mend one that does not', async () => {
    mkdirSync(join(folder, 'lib/other'), { recursive: true })
    symlinkSync('other', known)
    await leadToFolders(known, ours)
    equal(readlinkSync(known), 'other')
    rmSync(join(folder, 'lib/other'), { recursive: true })
    await leadToFolders(known, ours)
    equal(readlinkSync(known), 'shoal/kubelet')
  })

  it('are shared with charts, but not with another peer of the machine', async () => {
    const shared = (own = ours): Promise<string> => sharedFolder(known, own, 'plugins')
    const other = join(folder, 'lib/other/kubelet')
    mkdirSync(join(other, 'plugins'), { recursive: true })
    equal(await shared(), join(ours, 'plugins'))
    await leadToFolders(known, ours)
    deepEqual([await shared(), await shared(other)], [join(known, 'plugins'), join(other, 'plugins')])
    rmSync(known)
    mkdirSync(join(known, 'plugins'), { recursive: true })
    deepEqual([await shared(), await shared(other)], [join(known, 'plugins'), join(known, 'plugins')])
  })

  it('with a socket of the kubelet are left to another one that answers there', async () => {
    const own = (): Promise<string> => ownFolder(known, ours, 'device-plugins')
    mkdirSync(join(known, 'device-plugins'), { recursive: true })
    await leadToFolders(known, ours)
    equal(await own(), join(known, 'device-plugins'))
    const other = createServer().listen(join(known, 'device-plugins/kubelet.sock'))
    await once(other, 'listening')
    equal(await own(), join(ours, 'device-plugins'))
    other.close()
    await once(other, 'close')
    equal(await own(), join(known, 'device-plugins'))
  })
})
