// Credentials for registries from the Pod's imagePullSecrets and from this machine's own files (Kubernetes documentation, Pull an
// Image from a Private Registry). Pure; malformed secrets count as none.
import { savedText } from '../../base/saved-text.ts'
import type { Secret } from '../../objects/generated/core-v1.ts'
import type { ImageCredentials } from '../runtime/types.ts'
import { completeImageName } from './names.ts'
import type { PullCredentials } from './pull-rights.ts'

interface AuthEntry {
  readonly username?: string
  readonly password?: string
  readonly auth?: string
}

const isRecord = (value: unknown): value is { readonly [key: string]: unknown } => typeof value === 'object' && value !== null && !Array.isArray(value)

/** The text that base64 says, however it was saved. Throws for what is none. */
const textOf = (base64: string): string => savedText(Buffer.from(atob(base64), 'latin1'))

function entriesOf(secret: Secret): { readonly [server: string]: unknown } {
  const config = secret.data?.['.dockerconfigjson']
  const legacy = secret.data?.['.dockercfg']
  try {
    const parsed: unknown = JSON.parse(textOf(config ?? legacy ?? ''))
    if (!isRecord(parsed)) return {}
    const entries = config === undefined ? parsed : parsed['auths']
    return isRecord(entries) ? entries : {}
  } catch {
    // A Secret that is no configuration names no registry, as in the reference: the pull is tried without.
    return {}
  }
}

function credentialOf(entry: AuthEntry): ImageCredentials | undefined {
  if (typeof entry.auth === 'string') {
    const text = textOf(entry.auth)
    const colon = text.indexOf(':')
    return colon < 0 ? undefined : { username: text.slice(0, colon), password: text.slice(colon + 1) }
  }
  return typeof entry.username === 'string' && typeof entry.password === 'string' ? { username: entry.username, password: entry.password } : undefined
}

/** Whether an entry's server is for the image: each part of the host may be a pattern (`*.example.org`), a path must begin the image's. */
function covers(server: string, image: string): boolean {
  const [host = '', ...path] = server.replace(/^https?:\/\//, '').replace(/\/v[12]\/?$/, '').split('/').filter((part) => part !== '')
  const [registry = '', ...repository] = completeImageName(image).split('/')
  if (host === 'index.docker.io') return registry === 'docker.io'
  const [wanted, given] = [host.split('.'), registry.split('.')]
  const isHost = wanted.length === given.length && wanted.every((part, at) => matchesPart(part, given[at] ?? ''))
  return isHost && `${repository.join('/')}/`.startsWith(path.length === 0 ? '' : path.join('/'))
}

/** Looks for each piece between two stars once, from left to right. A regular expression would try for hours on what somebody has made for it. */
function matchesPart(pattern: string, part: string): boolean {
  const [first = '', ...others] = pattern.split('*')
  const last = others.pop()
  if (last === undefined) return pattern === part
  let at = first.length
  for (const text of others) {
    const found = part.indexOf(text, at)
    if (found < 0) return false
    at = found + text.length
  }
  return part.startsWith(first) && part.endsWith(last) && at + last.length <= part.length
}

/** The credentials for the image's registry. */
export function credentialsFor(image: string, secrets: readonly Secret[]): readonly PullCredentials[] {
  const found: PullCredentials[] = []
  for (const secret of secrets) {
    const { uid } = secret.metadata
    for (const [server, entry] of Object.entries(entriesOf(secret))) {
      try {
        const credential = covers(server, image) && isRecord(entry) ? credentialOf(entry) : undefined
        if (credential !== undefined) found.push(uid === undefined ? credential : { ...credential, secretUid: uid })
      } catch {
        // Base64 that is none: this entry says nothing.
      }
    }
  }
  return found
}
