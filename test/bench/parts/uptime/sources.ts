// The sources from which the daemons of `bench uptime` run: a copy, so that an upgrade can change them.
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { cp, mkdtemp, rm, symlink } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const root = join(import.meta.dirname, '../../../..')
const sources = ['shoal', 'node', 'protocol']

/** Replaces the sources in the folder by those of this checkout. */
export async function updateSources(folder: string): Promise<void> {
  for (const name of sources) {
    await rm(join(folder, name), { recursive: true, force: true })
    await cp(join(root, name), join(folder, name), { recursive: true })
  }
}

/** Version 0.3.0 passes this flag, which the Node of this checkout refuses. */
const formerFlag = '--scavenger-max-new-space-capacity-mb=8'

function extractCommit(folder: string, commit: string): void {
  const archive = execFileSync('git', ['archive', commit, ...sources], { cwd: root, maxBuffer: 1 << 28 })
  execFileSync('tar', ['-x', '-C', folder], { input: archive })
  const flagLists = ['shoal', 'node/platform/memory/node-flags.ts'].map((name) => join(folder, name))
  execFileSync('sed', ['-i', '-E', `s/'?${formerFlag}(',)?//`, ...flagLists.filter((file) => existsSync(file))])
}

/** A new folder with the sources of this checkout, or of a commit, and with this checkout's packages. */
export async function copyOfSources(commit?: string): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'shoal-uptime-'))
  for (const name of ['package.json', 'package-lock.json']) await cp(join(root, name), join(folder, name))
  await symlink(join(root, 'node_modules'), join(folder, 'node_modules'))
  if (commit === undefined) await updateSources(folder)
  else extractCommit(folder, commit)
  return folder
}
