// The paths of restic's REST protocol, which restic speaks to its own peer, and peers to each other. Pure.
// Source: restic's documentation, "REST Backend".
import { isRepositoryName } from '../model/names.ts'
import { type ByteRange, type FileKind, fileKinds, type FileName } from './files.ts'

/** What a path below a holder names. */
export type Target =
  | { readonly is: 'holder' }
  | { readonly is: 'repository'; readonly repository: string }
  | { readonly is: 'folder'; readonly repository: string; readonly kind: FileKind }
  | { readonly is: 'file'; readonly repository: string; readonly file: FileName }

/** Whether a file may have this name. */
export const isDigest = (text: string): boolean => /^[0-9a-f]{64}$/.test(text)

/** What a path such as `REPOSITORY/data/NAME` names; undefined for all else. */
export function targetOf(path: string): Target | undefined {
  const [repository = '', folder = '', name = '', ...more] = path.split('/')
  if (path === '') return { is: 'holder' }
  if (!isRepositoryName(repository) || more.length > 0) return undefined
  if (folder === '' && name === '') return { is: 'repository', repository }
  if (folder === 'config' && name === '') return { is: 'file', repository, file: { kind: 'config', name } }
  const kind = fileKinds.find((one) => one === folder)
  if (kind === undefined) return undefined
  if (name === '') return { is: 'folder', repository, kind }
  return isDigest(name) ? { is: 'file', repository, file: { kind, name } } : undefined
}

/** The path of a file. */
export const restPathOf = (repository: string, { kind, name }: FileName): string =>
  kind === 'config' ? `${repository}/config` : `${repository}/${kind}/${name}`

/** The bytes that a `Range` header asks of a file; undefined if the file has not got them all. */
export function rangeIn(header: string, sizeBytes: number): ByteRange | undefined {
  const [, first, last = ''] = /^bytes=(\d{1,15})-(\d{0,15})$/.exec(header) ?? []
  const range = { start: Number(first), end: last === '' ? sizeBytes - 1 : Number(last) }
  return range.start <= range.end && range.end < sizeBytes ? range : undefined
}
