// What of a checkout, or of what npm installed, an installed Shoal needs: sources, the pages that ship, and the packages that it runs
// with, without those of its tests. It copies; where to and why is the business of install.ts, bundle.ts and debian-package.ts.
import { cpSync, existsSync, mkdirSync, readFileSync, realpathSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { linkedFolder, linkedProgram } from '../../platform/linked-program.ts'
import { linkProgram } from './linking.ts'
import { lockedPackages } from './native-packages.ts'

const parts = ['package.json', 'package-lock.json', 'tsconfig.json', 'LICENSE', 'README.md', 'CHANGELOG.md', 'SECURITY.md', 'DEPENDENCIES.md', 'ARCHITECTURE.md', 'CONTRIBUTING.md', 'shoal', 'docs', 'node', 'protocol', 'sim'] as const

/** Where npm notes what it has installed, in the form of package-lock.json. */
const installedList = 'node_modules/.package-lock.json'

/** Folders of the packages that a daemon runs with, those of other platforms included. */
export function packageFolders(lock: string): readonly string[] {
  return lockedPackages(lock).map(({ folder }) => folder)
}

/** Headers for building modules are a third of what the package of Node has, and not for us. */
const isWanted = (path: string): boolean => !/\/node-linux-\w+\/(include|share)$/.test(path)

const copy = (from: string, to: string): void => cpSync(from, to, { recursive: true, preserveTimestamps: true, verbatimSymlinks: true, filter: isWanted })

/** Copies the project at `from` into the folder `to`, with the Node binary `node` where npm would have put it. */
export async function copyTree(from: string, to: string, node: string): Promise<void> {
  mkdirSync(to, { recursive: true })
  for (const part of parts) if (existsSync(join(from, part))) copy(join(from, part), join(to, part))
  const lock = join(from, 'package-lock.json')
  if (existsSync(lock)) {
    for (const folder of packageFolders(readFileSync(lock, 'utf8'))) {
      // What npm left out is for other machines than this.
      if (existsSync(join(from, folder))) copy(join(from, folder), join(to, folder))
    }
    // By it the launcher of the copy knows that nothing is missing.
    copy(join(from, installedList), join(to, installedList))
  } else {
    // npm installed this copy, without that file and without packages for tests; the launcher has led to them by a link.
    copy(realpathSync(join(from, 'node_modules')), join(to, 'node_modules'))
  }
  // Times are kept, so it is as good there.
  await linkProgram(from)
  const linked = linkedProgram(from)
  for (const part of linked === undefined ? [] : ['current.json', linked.folder]) copy(join(from, linkedFolder, part), join(to, linkedFolder, part))
  const nodePackage = dirname(dirname(node))
  const target = join(to, 'node_modules', basename(nodePackage))
  if (basename(nodePackage).startsWith('node-linux-') && !existsSync(target)) copy(nodePackage, target)
}
