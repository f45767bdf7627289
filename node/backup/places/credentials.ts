// Reads the keys of a bucket from a file as people have it: the profiles of Amazon's tools, variables for a shell, or
// the table that Amazon's console offers for download. Pure.
// Source: AWS SDKs and Tools reference, "Shared config and credentials files".
import { linesOf } from '../../base/saved-text.ts'

/** Settings by their names in profiles: `aws_access_key_id`. */
export type Profile = { readonly [name: string]: string }

const unquoted = (text: string): string => text.trim().replace(/^(["'])(.*)\1$/, '$2')

const columns: Profile = { 'access key id': 'aws_access_key_id', 'secret access key': 'aws_secret_access_key' }

/**
 * The first row of the console's table; undefined if this is none. A spreadsheet may have saved it with other
 * separators.
 */
function rowIn(lines: readonly string[]): Profile | undefined {
  const [head = [], row = []] = lines.map((line) => line.split(/[,;\t]/).map(unquoted))
  const cells = head.flatMap((title, at) => {
    const name = columns[title.toLowerCase()]
    return name === undefined ? [] : [[name, row[at] ?? ''] as const]
  })
  return cells.length === 0 ? undefined : Object.fromEntries(cells)
}

/**
 * The settings under `[profile]`. Those in front of all profiles, and those of a table, are of the profile `default`.
 */
export function profileIn(text: string, profile: string): Profile {
  const lines = linesOf(text)
    .map((line) => line.replace(/(^|\s)[#;].*/, '').trim())
    .filter((line) => line !== '')
  const row = rowIn(lines)
  if (row !== undefined) return profile === 'default' ? row : {}
  const found: { [name: string]: string } = {}
  let section = 'default'
  for (const line of lines) {
    section = /^\[\s*(?:profile\s+)?(.*?)\s*\]$/.exec(line)?.[1] ?? section
    const [, name, value] = /^(?:export\s+)?(\w+)\s*[=:](.*)$/.exec(line) ?? []
    if (section === profile && name !== undefined && value !== undefined) found[name.toLowerCase()] = unquoted(value)
  }
  return found
}
