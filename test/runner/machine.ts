// What the test runner asks of the machine: who runs it, which programs it has, and the installation of packages.
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'

/** Whether root runs the tests. */
export const isRoot = process.getuid?.() === 0

/** Whether the program is in the PATH. */
export function hasProgram(name: string): boolean {
  return (process.env['PATH'] ?? '').split(':').some((folder) => existsSync(join(folder, name)))
}

/** Docker's own packages conflict with Debian's, and serve as well. */
const replacingPrograms = new Map([
  ['docker.io', 'dockerd'],
  ['docker-compose', 'docker-compose'],
])

/** Those of the packages that are not installed. None on a system without dpkg, where the runner cannot tell. */
export function missingPackages(packages: readonly string[]): readonly string[] {
  if (!hasProgram('dpkg-query')) return []
  const format = '${Package} ${db:Status-Status}\n'
  const states = new Set(execFileSync('dpkg-query', ['--show', '-f', format], { encoding: 'utf8' }).split('\n'))
  const isPresent = (name: string): boolean => {
    const program = replacingPrograms.get(name)
    return states.has(`${name} installed`) || (program !== undefined && hasProgram(program))
  }
  return [...new Set(packages)].filter((name) => !isPresent(name)).toSorted()
}

function aptGet(...args: readonly string[]): void {
  execFileSync('apt-get', ['-qq', '-o', 'DPkg::Lock::Timeout=300', ...args], {
    stdio: ['ignore', 'ignore', 'inherit'],
    env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' },
  })
}

/** Installs the packages, as root. Throws if apt fails. */
export function installPackages(packages: readonly string[]): void {
  // A fresh machine has no package lists yet.
  aptGet('update')
  aptGet('install', '--yes', '--no-install-recommends', ...packages)
}
