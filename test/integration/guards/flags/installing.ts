// The rows for `--root`. Without that flag these commands write system files, so they run only in a sandbox.
import { cpSync, existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { proxyFile } from '../../../../node/platform/outside/kept-settings.ts'
import { smallProject } from '../../../support/cli/small-project.ts'
import { files, type MachineBench } from '../benches/machine.ts'
import type { FlagRow } from '../flag-table.ts'

const image = '/run/test/image'

/** Each gets a new installation. */
export const installingRows: readonly FlagRow<MachineBench>[] = [
  {
    command: 'install',
    unless: [`--root=${image}`],
    effect: "overwrites the machine's units",
    arrange: (machine) => {
      const { project, packages } = smallProject()
      cpSync(packages, join(project, 'bundle/packages'), { recursive: true })
      machine.main = join(project, 'node/main.ts')
      return () => readFileSync(files.unit, 'utf8') !== ''
    },
  },
  {
    command: 'use-proxy',
    unless: [`--root=${image}`],
    effect: "sets the machine's proxy",
    arrange: (machine) => {
      for (const root of ['/', image])
        machine.write(join(root, 'etc/environment'), 'HTTPS_PROXY=http://proxy.test:3128\n')
      return () => existsSync(proxyFile)
    },
  },
]
