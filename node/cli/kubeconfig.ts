// Reads a kubeconfig: the server and the credentials of its current context, as kubectl would use them. Only what Shoal's own
// commands need: certificates and tokens, in the file, beside it, or from a program that it names.
// Source: Kubernetes documentation, "Organizing Cluster Access Using kubeconfig Files"; client-go, clientcmd/api/v1.
import { existsSync, readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { messageOf } from '../base/errors.ts'
import { savedText } from '../base/saved-text.ts'
import type { Json } from '../objects/json.ts'
import { badKubeconfig } from './errors.ts'
import { type ExecConfig, execCredentials } from './exec-credentials.ts'

/** How to reach a cluster and as whom. PEM texts. */
export interface KubeconfigAccess {
  readonly server: string
  /** What the kubeconfig names. `server` is another node if this one does not respond. */
  readonly configuredServer?: string
  /** Further nodes, for requests that are safe to repeat. */
  readonly otherServers?: readonly string[]
  /** The name that the server's certificate must have, if it is not that of `server`. */
  readonly serverName?: string
  readonly ca: string
  readonly certificate: string | undefined
  readonly key: string | undefined
  readonly token: string | undefined
  /** Where a program gives the token: one that holds now. */
  readonly renewedToken?: () => Promise<string | undefined>
}

/** The same with the name of its context. */
export interface NamedAccess {
  readonly name: string
  readonly access: KubeconfigAccess
}

const field = (value: unknown, name: string): unknown => (typeof value === 'object' && value !== null ? Reflect.get(value, name) : undefined)

const text = (value: unknown, name: string): string | undefined => {
  const found = field(value, name)
  return typeof found === 'string' && found !== '' ? found : undefined
}

/** A kubeconfig as it was read, and where it came from. */
interface Source {
  readonly file: string
  readonly config: unknown
}

/** A context, a cluster or a user, with the file that has it: its paths begin there. */
interface Entry {
  readonly file: string
  readonly fields: unknown
}

/** The named entry of a list such as `clusters`, from the first file that has it. */
function named(sources: readonly Source[], part: 'context' | 'cluster' | 'user', name: string | undefined): Entry | undefined {
  for (const { file, config } of sources) {
    const entries = field(config, `${part}s`)
    const entry: unknown = Array.isArray(entries) ? entries.find((each) => text(each, 'name') === name) : undefined
    if (entry !== undefined) return { file, fields: field(entry, part) }
  }
  return undefined
}

/** The text of `path`, which the kubeconfig `file` is or names. */
function readText(path: string, file: string): string {
  if (path === file && !existsSync(file)) throw badKubeconfig.make({ file, reason: 'there is no such file' })
  try {
    return savedText(readFileSync(path))
  } catch (error) {
    throw badKubeconfig.make({ file, reason: messageOf(error) }, error)
  }
}

/** The text of the file that a field names. */
function fileIn(entry: Entry | undefined, name: string): string | undefined {
  const path = text(entry?.fields, name)
  if (entry === undefined || path === undefined) return undefined
  return readText(resolve(dirname(entry.file), path), entry.file)
}

/** What stands in the entry as base64, or in a file beside it. */
function pemIn(entry: Entry | undefined, name: string): string | undefined {
  const data = text(entry?.fields, `${name}-data`)
  return data === undefined ? fileIn(entry, name) : Buffer.from(data, 'base64').toString()
}

async function sourceOf(yaml: string, file: string): Promise<Source> {
  const { load } = await import('js-yaml')
  try {
    return { file, config: yaml.trim() === '' ? {} : load(yaml) }
  } catch (error) {
    throw badKubeconfig.make({ file, reason: messageOf(error) }, error)
  }
}

const asJson = (value: unknown): Json => JSON.parse(JSON.stringify(value ?? null))

/** The user's program, and what it may be told of the cluster. */
function execIn(user: Entry | undefined, cluster: Entry | undefined, { server, serverName, ca }: KubeconfigAccess): ExecConfig | undefined {
  const exec = asJson(field(user?.fields, 'exec'))
  if (user === undefined || exec === null) return undefined
  const extensions = field(cluster?.fields, 'extensions')
  const own: unknown = Array.isArray(extensions) ? extensions.find((one) => text(one, 'name') === 'client.authentication.k8s.io/exec') : undefined
  const told = { server, 'tls-server-name': serverName, 'certificate-authority-data': Buffer.from(ca).toString('base64'), config: asJson(field(own, 'extension')) }
  return { file: user.file, exec, cluster: told }
}

const currentIn = (sources: readonly Source[]): string | undefined =>
  sources.map(({ config }) => text(config, 'current-context')).find((name) => name !== undefined)

const sourcesOf = (files: readonly string[]): Promise<readonly Source[]> =>
  Promise.all(files.map((file) => sourceOf(readText(file, file), file)))

/** Where the current context leads; empty texts without one. Unlike `readContext`, it runs no program for credentials. */
export async function currentContextOf(files: readonly string[]): Promise<Record<'name' | 'cluster' | 'server', string>> {
  const sources = await sourcesOf(files)
  const name = currentIn(sources) ?? ''
  const cluster = text(named(sources, 'context', name)?.fields, 'cluster') ?? ''
  return { name, cluster, server: text(named(sources, 'cluster', cluster)?.fields, 'server') ?? '' }
}

/** What the files themselves give, and the program to ask if that is no credential. */
function accessIn(sources: readonly Source[], wantedContext: string | undefined): NamedAccess & { readonly exec: ExecConfig | undefined } {
  const refuse = (reason: string): Error => badKubeconfig.make({ file: sources.map(({ file }) => file).join(':'), reason })
  const currentContext = currentIn(sources)
  const context = named(sources, 'context', wantedContext ?? currentContext)
  if (wantedContext !== undefined && context === undefined) throw refuse(`it has no context ${wantedContext}`)
  const cluster = named(sources, 'cluster', text(context?.fields, 'cluster'))
  const user = named(sources, 'user', text(context?.fields, 'user'))
  const server = text(cluster?.fields, 'server')
  if (server === undefined) throw refuse('its current context has no server')
  const serverName = text(cluster?.fields, 'tls-server-name')
  const certificate = pemIn(user, 'client-certificate')
  const token = text(user?.fields, 'token') ?? fileIn(user, 'tokenFile')?.trim()
  const hasCredential = certificate !== undefined || token !== undefined
  const hasProvider = (field(user?.fields, 'auth-provider') ?? null) !== null
  if (hasProvider && !hasCredential) throw refuse('its user has an auth-provider, which is not supported: use exec')
  const access = {
    server: server.replace(/\/+$/, ''),
    ...(serverName === undefined ? {} : { serverName }),
    ca: pemIn(cluster, 'certificate-authority') ?? '',
    certificate,
    key: pemIn(user, 'client-key'),
    token,
  }
  return { name: wantedContext ?? currentContext ?? '', access, exec: hasCredential ? undefined : execIn(user, cluster, access) }
}

/** The current context with its server and CA. It runs no program for credentials. Throws SHOAL_BAD_KUBECONFIG. */
export async function currentClusterOf(files: readonly string[]): Promise<Record<'name' | 'server' | 'ca', string>> {
  const { name, access } = accessIn(await sourcesOf(files), undefined)
  return { name, server: access.server, ca: access.ca }
}

/** Reads several files as one, as KUBECONFIG lists them: the first to name something counts. Throws SHOAL_BAD_KUBECONFIG. */
export async function readKubeconfigs(files: readonly string[], context?: string): Promise<KubeconfigAccess> {
  return (await readContext(files, context)).access
}

/** The same, and says which context it has taken. */
export async function readContext(files: readonly string[], context?: string): Promise<NamedAccess> {
  const sources = await sourcesOf(files)
  const { name, access, exec } = accessIn(sources, context)
  if (exec === undefined) return { name, access }
  const credentials = execCredentials(exec)
  const { certificate, key, token } = await credentials()
  return { name, access: { ...access, certificate, key, token, renewedToken: async () => (await credentials()).token } }
}

/** Reads the file. Throws SHOAL_BAD_KUBECONFIG. */
export async function readKubeconfig(file: string): Promise<KubeconfigAccess> {
  return readKubeconfigs([file])
}

/** The same of a text; `file` is where it came from. It may have come from another machine, so no program that it names is run. */
export async function parseKubeconfig(yaml: string, file: string): Promise<KubeconfigAccess> {
  return accessIn([await sourceOf(yaml, file)], undefined).access
}
