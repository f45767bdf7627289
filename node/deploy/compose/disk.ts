// Reads the files of a project: texts as people save them, and what is bound into containers. All other files of this
// folder are pure or get their bytes from here.
import { isUtf8 } from 'node:buffer'
import { existsSync, lstatSync, readdirSync, readFileSync, realpathSync, type Stats, statSync } from 'node:fs'
import { basename, join, relative } from 'node:path'
import { failureCode } from '../../platform/failures.ts'
import { mistake } from './errors.ts'
import { maxBoundBytes, maxBoundEntries, maxTextBytes } from './limits.ts'
import type { Bound, ProjectFile } from './types.ts'

/** Files that keep an empty folder in git, or that a desktop leaves behind. */
const litter = new Set(['.git', '.gitkeep', '.gitignore', '.keep', '.DS_Store', 'Thumbs.db'])

/** Whether a path is the folder or lies in it. */
export const isWithin = (path: string, folder: string): boolean => !/^\.\.(\/|$)/.test(relative(folder, path))

function statOf(path: string): Stats | undefined {
  try {
    return statSync(path)
  } catch (error) {
    if (['ENOENT', 'ENOTDIR', 'ELOOP'].includes(failureCode(error) ?? '')) return undefined
    throw error
  }
}

/** The code of a failed system call; other errors go on. */
function codeOf(error: unknown): string {
  const code = failureCode(error)
  if (code === undefined) throw error
  return code
}

/** Whether a folder is at the path. */
export const isFolder = (path: string): boolean => statOf(path)?.isDirectory() === true

/**
 * The first of the names that the folder has. Systems that ignore case let people save `Compose.yaml`, so that counts
 * too.
 */
export function findFile(folder: string, names: readonly string[]): string | undefined {
  const present = isFolder(folder) ? readdirSync(folder).sort() : []
  const exact = names.filter((name) => present.includes(name))
  const similar = names.flatMap((name) => present.filter((other) => other.toLowerCase() === name.toLowerCase()))
  return [...exact, ...similar].map((name) => join(folder, name)).find((path) => !isFolder(path))
}

/** What becomes of bytes that are no UTF-8: an error, or replacement characters. */
type Decoding = 'strict' | 'lenient'

function decode(bytes: Buffer, file: string, decoding: Decoding): string {
  if (bytes[0] === 0xff && bytes[1] === 0xfe) return new TextDecoder('utf-16le').decode(bytes)
  if (bytes[0] === 0xfe && bytes[1] === 0xff) return new TextDecoder('utf-16be').decode(bytes)
  const text = new TextDecoder().decode(bytes)
  const badAt = isUtf8(bytes) ? text.indexOf('\0') : text.indexOf('\uFFFD')
  if (badAt < 0 || decoding === 'lenient') return text
  const line = text.slice(0, badAt).split('\n').length
  throw mistake({ file, line }, 'is not text in UTF-8: save the file with that encoding')
}

/** The text of a file, or undefined if there is none. `file` is its name in messages. */
export function readText(path: string, file: string, decoding: Decoding = 'strict'): string | undefined {
  const place = { file, line: 0 }
  let bytes: Buffer | undefined
  try {
    const size = statOf(path)?.size
    if (size === undefined) return undefined
    if (size <= maxTextBytes) bytes = readFileSync(path)
  } catch (error) {
    const code = codeOf(error)
    throw mistake(place, code === 'EISDIR' ? 'is a folder, not a file' : `cannot be read (${code})`)
  }
  if (bytes === undefined) throw mistake(place, `is larger than ${maxTextBytes / 1024 / 1024} MiB`)
  return decode(bytes, file, decoding)
}

/** The user ID that owns a path. */
export const ownerOf = (path: string): number | undefined => statOf(path)?.uid

function projectFile(path: string, whole: string, stats: Stats): ProjectFile {
  const mode = stats.mode & 0o777
  return { path, bytes: readFileSync(whole), mode, local: { owner: stats.uid, mode } }
}

/** The files in a folder, or why they are too many. */
function readFolder(root: string): Bound | string {
  const files: ProjectFile[] = []
  const waiting = readdirSync(root).sort()
  let sizeBytes = 0
  for (const path of waiting) {
    if (waiting.length > maxBoundEntries) return `has more than ${maxBoundEntries} files`
    if (litter.has(path.split('/').at(-1) ?? '')) continue
    const whole = join(root, path)
    // Node reads such a name with a replacement character, under which there is no file.
    if (path.includes('\uFFFD') && !existsSync(whole)) return `has a file whose name is not UTF-8: ${path}`
    const stats = statOf(whole)
    // A link that leads out of the folder leads nowhere in a container either.
    if (stats === undefined || !isWithin(realpathSync(whole), root)) continue
    if (stats.isDirectory()) for (const name of readdirSync(whole).sort()) waiting.push(`${path}/${name}`)
    if (!stats.isFile()) continue
    sizeBytes += stats.size
    if (sizeBytes > maxBoundBytes) return 'is larger than 1 MiB'
    files.push(projectFile(path, whole, stats))
  }
  const isSentAsItIs = (path: string): boolean =>
    files.some((file) => `${file.path}/`.startsWith(`${path}/`)) && !lstatSync(join(root, path)).isSymbolicLink()
  const hasLinksOrEmptyFolders = waiting.some((path) => !litter.has(basename(path)) && !isSentAsItIs(path))
  return { kind: 'folder', files, hasLinksOrEmptyFolders }
}

/** What lies at a path that is bound, or that is the file of a config or a secret. */
export function readBound(path: string): Bound {
  let isFolder = true
  try {
    const stats = statOf(path)
    if (stats === undefined) return { kind: 'missing' }
    isFolder = stats.isDirectory()
    if (isFolder) {
      const folder = readFolder(realpathSync(path))
      return typeof folder === 'string' ? { kind: 'large', reason: folder, isFolder } : folder
    }
    if (!stats.isFile()) return { kind: 'unreadable', reason: 'is neither a file nor a folder', isFolder }
    if (stats.size > maxBoundBytes) return { kind: 'large', reason: 'is larger than 1 MiB', isFolder }
    return { kind: 'file', files: [projectFile('', path, stats)] }
  } catch (error) {
    return { kind: 'unreadable', reason: `cannot be read (${codeOf(error)})`, isFolder }
  }
}
