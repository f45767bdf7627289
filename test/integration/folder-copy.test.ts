// The command that copies a node's folder into a volume, in a sandbox with BusyBox and the programs that a node lends.
import { deepEqual, equal, notEqual } from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { chmodSync, linkSync, mkdirSync, mkdtempSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { copyFolderCommand } from '../../node/deploy/convert/storage/copy-scripts.ts'
import { nodeCpMounts } from '../../node/kubelet/docker/node-cp.ts'

const holeBytes = 64 * 1024 ** 2

describe('deploy / the copy of a folder', function () {
  this.timeout(60_000)
  let home: string

  beforeEach(() => {
    home = mkdtempSync(join(tmpdir(), 'shoal-folder-copy-'))
    for (const name of ['folder', 'volume']) mkdirSync(join(home, name))
    writeFileSync(join(home, 'folder/data'), 'rows')
    truncateSync(join(home, 'folder/data'), holeBytes)
    chmodSync(join(home, 'folder/data'), 0o662)
    linkSync(join(home, 'folder/data'), join(home, 'folder/link'))
  })
  afterEach(() => rmSync(home, { recursive: true }))

  async function copy(nodeCp: string | undefined, volumeOption = '--bind'): Promise<number | null> {
    const lent = (await nodeCpMounts('/node')).flatMap(({ hostPath, containerPath }) => {
      const source = containerPath === '/node/cp' ? (nodeCp ?? hostPath) : hostPath
      return ['--ro-bind', source, containerPath]
    })
    const system = ['--ro-bind', '/bin/busybox', '/bin/busybox', '--dev', '/dev', '--ro-bind', '/proc', '/proc']
    const data = ['--ro-bind', join(home, 'folder'), '/folder', volumeOption, join(home, 'volume'), '/volume']
    return spawnSync('bwrap', [...system, ...lent, ...data, '/bin/busybox', 'sh', '-c', copyFolderCommand]).status
  }

  for (const [title, nodeCp] of [
    ["the node's own cp", undefined],
    ["a cp that is not GNU's", '/bin/false'],
  ]) {
    it(`keeps modes, links and holes with ${title}`, async () => {
      equal(await copy(nodeCp), 0)
      const { mode, nlink, size, blocks } = statSync(join(home, 'volume/data'))
      const hasHole = blocks * 512 < holeBytes / 2
      deepEqual([mode & 0o777, nlink, size, hasHole], [0o662, 2, holeBytes, true])
    })

    it(`fails on a volume that cannot be written, with ${title}`, async () => {
      notEqual(await copy(nodeCp, '--ro-bind'), 0)
    })
  }
})
