// Where a machine keeps its proxy and its company's certificate authorities, which `shoal install` has taken over. They
// are read for each request and are not in the daemon's environment, where every library and program would see them.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseEnv } from 'node:util'
import { linesOf, savedText } from '../../base/saved-text.ts'
import { expecting } from '../failures.ts'
import type { Variables } from './proxy-settings.ts'

/** Variables, one a line. Only root reads it, since it may have a password. The runtime's unit names it too. */
export const proxyFile = '/etc/shoal/proxy.env'

/** Files of PEM. The runtime's unit names it too. */
export const authorityFolder = '/etc/shoal/authorities'

function unlessAbsent<T>(read: () => T, otherwise: T): T {
  try {
    return read()
  } catch (error) {
    return expecting(['ENOENT', 'ENOTDIR', 'EISDIR', 'EACCES'], otherwise)(error)
  }
}

const textOf = (file: string): string => unlessAbsent(() => linesOf(savedText(readFileSync(file))).join('\n'), '')

/** The variables in a file such as /etc/environment; none if this user has no such file. */
export const variablesInFile = (file: string): Variables => ({ ...parseEnv(textOf(file)) })

/** Those of the machine whose files lie below `root`. */
export const keptProxyVariables = (root: string): Variables => variablesInFile(join(root, proxyFile))

/** The text of each file of authorities. */
export function keptAuthorities(root: string): readonly string[] {
  const folder = join(root, authorityFolder)
  const names = unlessAbsent(() => readdirSync(folder), [])
  return names.map((name) => textOf(join(folder, name))).filter((text) => text.includes('-----BEGIN CERTIFICATE-----'))
}
