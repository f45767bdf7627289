// Both ends of the route by which a command reads the repository of a volume copy: the daemon passes the encrypted
// files on from their holder, and the command's restic decrypts them.
import { Readable } from 'node:stream'
import { buffer, text } from 'node:stream/consumers'
import { copyDamaged, repositoryRefused } from '../../copies/errors.ts'
import type { ByteRange, FileKind, ListedFile, RepositoryFiles } from '../../copies/repository/files.ts'
import { type Remote, RemoteFiles } from '../../copies/repository/remote-files.ts'
import { restPathOf, targetOf } from '../../copies/repository/rest-paths.ts'

/** The daemon's end: a file, or the listing of a folder as JSON, by its path in restic's REST protocol. */
export async function readRelayed(remote: Remote, path: string, range: ByteRange | undefined): Promise<Readable> {
  const files = new RemoteFiles(remote)
  const target = targetOf(path)
  if (target?.is === 'folder')
    return Readable.from(Buffer.from(JSON.stringify(await files.list(target.repository, target.kind))))
  if (target?.is !== 'file') throw repositoryRefused.make({ httpStatus: 400, reason: 'invalid repository path' })
  const content = await files.read(target.repository, target.file, range)
  if (content === undefined) throw copyDamaged.make({ reason: `the file ${path} is missing` })
  return content
}

const refuse = (): Promise<never> =>
  Promise.reject(repositoryRefused.make({ httpStatus: 405, reason: 'a command can only read one repository' }))

/** The command's end. */
export function relayedFiles(read: (path: string, range?: ByteRange) => Promise<Readable>): RepositoryFiles {
  const sizes = new Map<string, number>()
  async function list(repository: string, kind: FileKind): Promise<readonly ListedFile[]> {
    const listed: readonly ListedFile[] = JSON.parse(await text(await read(`${repository}/${kind}/`)))
    for (const { name, size } of listed) sizes.set(name, size)
    return listed
  }
  return {
    list,
    size: async (repository, file) => {
      if (file.kind === 'config') return (await buffer(await read(restPathOf(repository, file)))).length
      if (!sizes.has(file.name)) await list(repository, file.kind)
      return sizes.get(file.name)
    },
    read: (repository, file, range) => read(restPathOf(repository, file), range),
    repositories: refuse,
    save: refuse,
    remove: refuse,
    removeAll: refuse,
  }
}
