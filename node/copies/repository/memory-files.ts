// One repository in memory, for the few small files that restic must not change at the holder itself.
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { copyDamaged } from '../errors.ts'
import { upTo } from '../../platform/disk-room.ts'
import { configFile, type FileName, pathOf, type RepositoryFiles } from './files.ts'

/** A config or key file has some hundred bytes. A holder that sends more has damaged it. */
const smallFileMaxBytes = 65_536
/** Restic tries no more keys than this. */
const maxKeys = 20

/** An empty repository, which answers to any name. */
export function memoryFiles(): RepositoryFiles {
  const stored = new Map<string, FileName & { readonly content: Buffer }>()
  return {
    repositories: async () => [],
    list: async (_, wanted) =>
      [...stored.values()]
        .filter(({ kind }) => kind === wanted)
        .map(({ name, content }) => ({ name, size: content.length })),
    size: async (_, file) => stored.get(pathOf(file))?.content.length,
    read: async (_, file, { start, end } = { start: 0, end: Infinity }) => {
      const content = stored.get(pathOf(file))?.content
      return content === undefined ? undefined : Readable.from([content.subarray(start, end + 1)])
    },
    save: async (_, file, content) => void stored.set(pathOf(file), { ...file, content: await buffer(content) }),
    remove: async (_, file) => void stored.delete(pathOf(file)),
    removeAll: async () => stored.clear(),
  }
}

/** Reads a file into memory. Rejects with copyDamaged. */
export async function readSmallFile(
  files: RepositoryFiles,
  repository: string,
  file: FileName,
  maxBytes = smallFileMaxBytes,
): Promise<Buffer> {
  const damaged = (): Error => copyDamaged.make({ reason: `the file ${pathOf(file)} is missing or too large` })
  const stream = await files.read(repository, file)
  if (stream === undefined) throw damaged()
  return buffer(upTo(maxBytes, damaged)(stream))
}

/** Copies a config or key file. Rejects with copyDamaged. */
export async function transferFile(
  from: RepositoryFiles,
  to: RepositoryFiles,
  repository: string,
  file: FileName,
): Promise<void> {
  const content = await readSmallFile(from, repository, file)
  await to.save(repository, file, Readable.from([content]), content.length)
}

/** Copies the files that open a repository. The config comes last, since with it the repository exists. */
export async function transferKeys(from: RepositoryFiles, to: RepositoryFiles, repository: string): Promise<void> {
  const keys = await from.list(repository, 'keys')
  for (const { name } of keys.slice(0, maxKeys)) await transferFile(from, to, repository, { kind: 'keys', name })
  await transferFile(from, to, repository, configFile)
}
