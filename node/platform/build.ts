// Which build of Shoal lies in a folder. A build is named by the hash of its own files, so a clone, an archive and an
// installed copy of the same sources are the same build, and nobody has to count versions. Packages are told by
// package-lock.json.
import { createHash } from 'node:crypto'
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { ifMissing } from './failures.ts'

/** Where Shoal lies on a machine on which it was installed. */
export const installedPlace = '/opt/shoal'

/** What an upgrade has to know of a copy of Shoal. */
export interface Build {
  /** Hash of its files, hexadecimal. */
  readonly id: string
  /** As package.json says it. */
  readonly version: string
  /** The highest feature level that it knows; 0 if it does not say. */
  readonly level: number
  /** Processor type of the Node binary that came with it, such as `x64`; empty without one. */
  readonly processor: string
}

const parts = ['package.json', 'package-lock.json', 'shoal', 'docs', 'node', 'protocol', 'sim'] as const

const levelFile = 'node/peer/limits.ts'
/** What macOS leaves in folders that somebody has looked at or copied. */
const finderFile = /^\.(DS_Store$|_)/
const idLength = 16

async function filesIn(folder: string): Promise<readonly string[]> {
  const files = await Promise.all(
    parts.map(async (part) => {
      const entries = await readdir(join(folder, part), { recursive: true, withFileTypes: true }).catch(
        ifMissing(undefined),
      )
      return (
        entries
          ?.filter((entry) => entry.isFile() && !finderFile.test(entry.name))
          .map((entry) => join(entry.parentPath, entry.name).slice(folder.length + 1)) ?? [part]
      )
    }),
  )
  return files.flat().sort()
}

/** Describes the copy in a folder; undefined where none is. */
export async function buildIn(folder: string): Promise<Build | undefined> {
  const hash = createHash('sha256')
  const texts = new Map<string, string>()
  for (const file of await filesIn(folder)) {
    const bytes = await readFile(join(folder, file)).catch(ifMissing(undefined))
    if (bytes === undefined) continue
    hash.update(`${file}\0${bytes.length}\0`).update(bytes)
    if (file === 'package.json' || file === levelFile) texts.set(file, bytes.toString())
  }
  const version = /"version": "([^"]*)"/.exec(texts.get('package.json') ?? '')?.[1]
  if (version === undefined) return undefined
  const packages = await readdir(join(folder, 'node_modules')).catch(ifMissing([]))
  return {
    id: hash.digest('hex').slice(0, idLength),
    version,
    level: Number(/highestLevel = (\d+)/.exec(texts.get(levelFile) ?? '')?.[1] ?? 0),
    processor: packages.flatMap((name) => /^node-linux-(\w+)$/.exec(name)?.[1] ?? [])[0] ?? '',
  }
}
