// The temporary folder for the files that Shoal exchanges with a builder: Dockerfiles, secrets and saved images.
import { existsSync, realpathSync } from 'node:fs'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { homedir, tmpdir } from 'node:os'
import { basename, delimiter, join } from 'node:path'
import type { SenderDeps } from './types.ts'

type Environment = SenderDeps['environment']

/** Whether a program is installed as a snap. The commands of snaps are links to the program `snap`. */
export function isSnap(program: string, environment: Environment): boolean {
  const candidates = (environment['PATH'] ?? '').split(delimiter).map((folder) => join(folder, program))
  const found = candidates.find((file) => existsSync(file))
  return found !== undefined && basename(realpathSync(found)) === 'snap'
}

async function parentFolder(program: string, environment: Environment): Promise<string> {
  // /tmp is in memory on many machines, and an image may be larger than that.
  if (!isSnap(program, environment)) return environment['TMPDIR'] || (existsSync('/var/tmp') ? '/var/tmp' : tmpdir())
  // A snap has a private /tmp, and may use neither /var/tmp nor hidden folders such as ~/.cache.
  const common = join(environment['HOME'] || homedir(), 'snap', program, 'common')
  await mkdir(common, { recursive: true, mode: 0o700 })
  return common
}

/** Calls `use` with a new private folder that the builder `program` can access, and removes the folder afterwards. */
export async function inWorkFolder<T>(
  program: string,
  environment: Environment,
  use: (folder: string) => Promise<T>,
): Promise<T> {
  const folder = await mkdtemp(join(await parentFolder(program, environment), 'shoal-image-'))
  try {
    return await use(folder)
  } finally {
    await rm(folder, { recursive: true, force: true })
  }
}
