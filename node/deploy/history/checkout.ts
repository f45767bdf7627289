// Reads which Git repository and commit a folder belongs to. It reads Git's files itself, since a CI container often
// has a checkout but no git, or one that distrusts a folder of another user.
// Source: gitrepository-layout(5); git-clone(1), "Git URLs".
import { readFileSync, realpathSync } from 'node:fs'
import { hostname } from 'node:os'
import { dirname, join, relative, resolve } from 'node:path'
import type { RepositoryPlace } from '../../objects/pods/project-record.ts'
import { failureCode } from '../../platform/failures.ts'
import { maxCloneDepth } from './limits.ts'

/** The folders of a repository. They differ in a linked work tree. */
interface GitFolders {
  readonly own: string
  readonly common: string
}

/** A path as `HOSTNAME:PATH`. Where file names ignore case, only the native call gives the stored spelling. */
export const onThisMachine = (path: string): string => `${hostname()}:${realpathSync.native(path)}`

function textAt(...path: readonly string[]): string | undefined {
  try {
    return readFileSync(join(...path), 'utf8').trim()
  } catch (error) {
    if (['ENOENT', 'ENOTDIR', 'EISDIR', 'EACCES'].includes(failureCode(error) ?? '')) return undefined
    throw error
  }
}

function gitFoldersAt(own: string): GitFolders | undefined {
  if (textAt(own, 'HEAD') === undefined) return undefined
  return { own, common: resolve(own, textAt(own, 'commondir') ?? '.') }
}

/** In a submodule or a linked work tree, `.git` is a file that names the folder. */
const gitFoldersOf = (top: string): GitFolders | undefined =>
  gitFoldersAt(resolve(top, textAt(top, '.git')?.replace(/^gitdir:\s*/, '') ?? '.git'))

/** `HOST/PATH` of a remote's URL, without credentials; undefined for a local path. Pure. */
export function remoteName(url: string): string | undefined {
  const pattern = url.includes('://')
    ? /^(?!file:).*?:\/\/(?:.*@)?([^/]+?)(?::\d+)?\/([^?#]*)/
    : /^(?:.*@)?([^/:]+):(.*)/
  const [, host, path] = pattern.exec(url) ?? []
  return path === undefined ? undefined : `${host}/${path.replaceAll(/^\/+|(\.git)?\/*$/g, '')}`.toLowerCase()
}

/** A clone of a local repository has the remotes of that one. */
function remotesOf({ common }: GitFolders, depth: number): readonly string[] {
  const sections = (textAt(common, 'config') ?? '').split(/^\s*\[/m).filter((section) => section.startsWith('remote '))
  // Applications that began as copies of one template have that as their upstream.
  const own = sections.filter((section) => sections.length === 1 || !/^remote "(upstream|template)"/.test(section))
  const urls = own.flatMap((section) => /^\s*url\s*=\s*"?(.*?)"?\s*$/m.exec(section)?.[1] ?? [])
  const remotes = urls.flatMap((url) => {
    const name = remoteName(url)
    if (name !== undefined) return [name]
    const path = resolve(dirname(common), url.replace(/^file:\/\//, ''))
    const source = gitFoldersOf(path) ?? gitFoldersAt(path)
    return source === undefined || depth >= maxCloneDepth ? [] : remotesOf(source, depth + 1)
  })
  return remotes.length > 0 ? [...new Set(remotes)] : [onThisMachine(common).replace(/\/?\.git$/, '')]
}

function commitOf({ own, common }: GitFolders): string | undefined {
  const head = textAt(own, 'HEAD') ?? ''
  const branch = /^ref: (refs\/.*)/.exec(head)?.[1]
  const packed = (): string | undefined =>
    textAt(common, 'packed-refs')
      ?.split('\n')
      .find((line) => line.endsWith(` ${branch}`))
  const line = branch === undefined ? head : (textAt(common, branch) ?? packed())
  return /^[0-9a-f]{40,64}/.exec(line ?? '')?.[0]
}

/** Undefined if the folder is in no work tree. */
export function readCheckout(
  folder: string,
): { readonly repository: RepositoryPlace; readonly commit: string | undefined } | undefined {
  const real = realpathSync.native(folder)
  for (let top = real; ; top = dirname(top)) {
    const found = gitFoldersOf(top)
    if (found !== undefined)
      return { repository: { remotes: remotesOf(found, 0), path: relative(top, real) }, commit: commitOf(found) }
    if (top === dirname(top)) return undefined
  }
}
