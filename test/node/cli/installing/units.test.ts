// What versions need of each other's copies in an upgrade or a rollback: the systemd units, and files at fixed paths.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { cpSync, existsSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { fillProgram, units } from '../../../../node/cli/installing/machine-files.ts'
import { unitFile } from '../../../../node/cli/installing/units.ts'
import { buildIn } from '../../../../node/platform/build.ts'
import { type SmallProject, smallProject, textOf } from '../../../support/cli/small-project.ts'
import { root } from '../../../tidy/sources.ts'

const systemd = 'node/cli/installing/systemd'

describe('cli / installing / units', () => {
  let small: SmallProject
  let installed: string

  before(async () => {
    small = smallProject()
    writeFileSync(join(small.project, 'package.json'), '{ "version": "1.0.0" }')
    cpSync(small.packages, join(small.project, 'bundle/packages'), { recursive: true })
    cpSync(join(root, 'docs/start.md'), join(small.project, 'docs/start.md'))
    // An installation fills a folder and then renames it.
    installed = join(small.folder, 'installed')
    await fillProgram(small.project, small.node, `${installed}.new`)
    renameSync(`${installed}.new`, installed)
  })
  after(() => rmSync(small.folder, { recursive: true }))

  it('earlier versions find them in docs/ of an installed copy, and of a copy made from that', async () => {
    const second = join(small.folder, 'second')
    await fillProgram(installed, small.node, second)
    for (const unit of units) {
      equal(textOf(installed, 'docs', unit), textOf(root, systemd, unit))
      equal(textOf(second, 'docs', unit), textOf(root, systemd, unit))
    }
  })

  it('the installed copy is the same build as its package, or an upgrade would never finish', async () => {
    const packaged = await buildIn(small.project)
    ok(packaged !== undefined)
    equal((await buildIn(installed))?.id, packaged.id)
  })

  it('a rollback finds those of an earlier version', () => {
    const earlier = join(small.folder, 'earlier')
    cpSync(join(root, systemd), join(earlier, 'docs'), { recursive: true })
    for (const unit of units) match(textOf(unitFile(earlier, unit)), /^ExecStart=/m)
  })

  it('the files that released daemons, units and `shoal add` look for are in their places', () => {
    const fixedPaths = [
      'node/cli/installing/debian/postinst',
      'node/cli/installing/import-images.sh',
      'node/daemon/restart-pause.sh',
      'node/daemon/shutdown/watch.sh',
      'node/daemon/upgrading/change-version.sh',
      'node/kubelet/unique/warden.sh',
      'node/peer/limits.ts',
      'node/platform/build.ts',
    ]
    const missing = fixedPaths.filter((path) => !existsSync(join(root, path)))
    deepEqual(missing, [])
  })
})
