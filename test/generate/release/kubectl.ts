// Gives the tests the kubectl of a release, by replacing the development package that carries it.
import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { kubectlPackage } from '../../support/kubectl.ts'
import { minorOf } from './gates.ts'

/** The package may appear weeks after the release. Until then the old one stays, and this says so. */
export function renewKubectl(root: string, release: string): void {
  const wanted = kubectlPackage.replace(/\d+$/, String(minorOf(release)))
  if (wanted === kubectlPackage) return
  const { status, stderr } = spawnSync('npm', ['view', wanted, 'version'], { cwd: root, encoding: 'utf8' })
  if (status !== 0) {
    if (!stderr.includes('E404')) throw new Error(`npm could not look up ${wanted}: ${stderr}`)
    process.stdout.write(`kubectl: npm has no ${wanted}, so the tests keep ${kubectlPackage}. Run this again later.\n`)
    return
  }
  execFileSync('npm', ['install', '--save-dev', '--save-exact', wanted], { cwd: root, stdio: 'inherit' })
  execFileSync('npm', ['uninstall', kubectlPackage], { cwd: root, stdio: 'inherit' })
  const page = join(root, 'ARCHITECTURE.md')
  writeFileSync(page, readFileSync(page, 'utf8').replace(kubectlPackage, wanted))
}
