// Puts a cluster into the kubeconfig that people have: its cluster, its user and its context, in the place of earlier
// ones of these names. Everything else in the file stays, but for comments, as with `kubectl config`.
import { existsSync, mkdirSync, readFileSync, realpathSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { messageOf } from '../base/errors.ts'
import { savedText } from '../base/saved-text.ts'
import { writeFileAtomicSync } from '../platform/files/atomic-write.ts'
import { badKubeconfig } from './errors.ts'

type Fields = { readonly [field: string]: unknown }
const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value)

const lists = ['clusters', 'users', 'contexts'] as const

/** The file that kubectl writes to: the first of KUBECONFIG, or else the usual one. */
export function ownKubeconfig(environment: { readonly [name: string]: string | undefined }): string {
  const named = (environment['KUBECONFIG'] ?? '').split(':').find((path) => path !== '')
  return named ?? join(environment['HOME'] ?? '/root', '.kube', 'config')
}

/** What both say together; `added` counts where both have an entry, and its context is the current one. Pure. */
export function merged(present: Fields, added: Fields): Fields {
  const entries = (config: Fields, list: string): readonly unknown[] =>
    Array.isArray(config[list]) ? config[list] : []
  const nameOf = (entry: unknown): unknown => (isFields(entry) ? entry['name'] : undefined)
  const both = (list: string): readonly unknown[] => {
    const names = entries(added, list).map(nameOf)
    return [...entries(present, list).filter((entry) => !names.includes(nameOf(entry))), ...entries(added, list)]
  }
  return {
    apiVersion: 'v1',
    kind: 'Config',
    ...present,
    ...Object.fromEntries(lists.map((list) => [list, both(list)])),
    'current-context': added['current-context'],
  }
}

/**
 * Merges a kubeconfig's text into the file; answers the name of the new current context. Throws SHOAL_BAD_KUBECONFIG,
 * and the file is as it was.
 */
export async function mergeKubeconfig(file: string, text: string): Promise<string> {
  const { dump, load } = await import('js-yaml')
  let present: unknown
  try {
    present = existsSync(file) ? (load(savedText(readFileSync(file))) ?? {}) : {}
  } catch (error) {
    throw badKubeconfig.make({ file, reason: messageOf(error) }, error)
  }
  const added = load(text)
  if (!isFields(present) || !isFields(added)) throw badKubeconfig.make({ file, reason: 'it is not a YAML mapping' })
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 })
  // People keep the file elsewhere and link to it.
  const target = existsSync(file) ? realpathSync(file) : file
  const content = dump(merged(present, added), { lineWidth: -1 })
  writeFileAtomicSync(target, content, { mode: 0o600, temporary: `${target}.${process.pid}` })
  return String(added['current-context'])
}
