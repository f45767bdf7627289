// `shoal oidc token`, which kubectl runs: an ID token from the person's cache, else by its refresh token, else through
// the browser.
// Source: Kubernetes documentation, "client-go credential plugins".
import { createHash } from 'node:crypto'
import { mkdirSync } from 'node:fs'
import { readdir, readFile, rm } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { timestamp } from '../../base/clock.ts'
import { numberIn, objectIn, stringIn } from '../../objects/access.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import { ifMissing } from '../../platform/failures.ts'
import { withFileLock } from '../../platform/file-lock.ts'
import { withLinkLock } from '../../platform/files/link-lock.ts'
import { writeFileAtomic } from '../../platform/files/atomic-write.ts'
import type { ProviderTokens } from '../../platform/openid/code-flow.ts'
import { signInRefused } from '../../platform/openid/errors.ts'
import { badArgument } from '../errors.ts'
import { type CliContext, integerFlag } from '../verb.ts'
import type { OidcTokenFlags } from './flags.ts'
import { loginPorts } from './login-ports.ts'

/** A token that ends sooner is not handed out: it would end on its way. */
const renewedBeforeEndMs = 20_000
/** Another command may be in the middle of a sign-in. */
const lockMostMs = 6 * 60_000

/** What the kubeconfig says of the provider. */
interface Login {
  readonly issuer: string
  readonly clientId: string
  readonly ca: string
  /** Empty for the usual ones. */
  readonly scopes: readonly string[]
  readonly ports: readonly number[]
  /** The cluster that has the client's secret; undefined for a public client. */
  readonly cluster: JsonObject | undefined
}

function clusterIn(execInfo: Json): JsonObject {
  const cluster = objectIn(execInfo, 'spec', 'cluster')
  if (stringIn(cluster, 'server').startsWith('https://')) return cluster
  throw badArgument.make({
    argument: '--via-cluster',
    expected: 'a call from a kubeconfig with provideClusterInfo: true',
  })
}

function loginOf(flags: OidcTokenFlags, execInfo: Json): Login {
  const { issuer, clientId } = flags
  if (issuer === undefined || clientId === undefined)
    throw badArgument.make({ argument: 'oidc token', expected: '--issuer and --client-id' })
  return {
    issuer,
    clientId,
    ca: Buffer.from(flags.caData ?? '', 'base64').toString(),
    scopes: (flags.scopes ?? '').split(/[\s,]+/).filter((scope) => scope !== ''),
    ports: flags.port === undefined ? loginPorts : [integerFlag(flags, 'port', 0, 1, 65_535)],
    cluster: flags.viaCluster === true ? clusterIn(execInfo) : undefined,
  }
}

function cacheFolder({ environment }: CliContext): string {
  return join(environment['XDG_CACHE_HOME'] || join(environment['HOME'] ?? homedir(), '.cache'), 'shoal', 'oidc')
}

/** What is no JSON says nothing. */
function jsonOf(text: string): Json {
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
}

async function cachedTokens(file: string): Promise<ProviderTokens> {
  const kept = jsonOf(await readFile(file, 'utf8').catch(ifMissing('')))
  return {
    idToken: stringIn(kept, 'idToken'),
    expiresMs: numberIn(kept, 'expiresMs') ?? 0,
    refreshToken: stringIn(kept, 'refreshToken') || undefined,
  }
}

const isGood = ({ expiresMs }: ProviderTokens): boolean => expiresMs - Date.now() > renewedBeforeEndMs

/** kubectl runs this command for every call, so what speaks to the provider is loaded only here. */
async function newTokens(
  context: CliContext,
  { issuer, clientId, ca, scopes, ports, cluster }: Login,
  refreshToken: string | undefined,
): Promise<ProviderTokens> {
  const [{ discoverProvider, scopesFor }, { providerTokenSource }, { browserLogin }, { machineAuthorities }] =
    await Promise.all([
      import('../../platform/openid/provider.ts'),
      import('../../platform/openid/code-flow.ts'),
      import('./browser-login.ts'),
      import('../../platform/outside/route.ts'),
    ])
  // The cluster's authority may be that of an address which only the peers use.
  const address = { url: issuer, discoveryUrl: '', ca: [ca, machineAuthorities()].join('\n') }
  const client = { address, clientId, metadata: await discoverProvider(address) }
  const source =
    cluster === undefined
      ? providerTokenSource(client)
      : (await import('./cluster-tokens.ts')).clusterTokenSource(cluster, issuer)
  try {
    if (refreshToken !== undefined) return await source.refresh(refreshToken)
  } catch (error) {
    // The provider wants to see the person again.
    if (!signInRefused.is(error)) throw error
  }
  return browserLogin(context, client, scopesFor(scopes, client.metadata), ports, source)
}

async function tokensFor(context: CliContext, login: Login): Promise<ProviderTokens> {
  const folder = cacheFolder(context)
  const name = createHash('sha256')
    .update(JSON.stringify([login.issuer, login.clientId, login.ca, login.scopes]))
    // A refresh token goes only to the cluster that it came from.
    .update(stringIn(login.cluster, 'server'))
    .digest('hex')
  const file = join(folder, `${name}.json`)
  const cached = await cachedTokens(file)
  if (isGood(cached)) return cached
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  const withLock = process.platform === 'linux' ? withFileLock : withLinkLock
  // Many providers take a refresh token once, and end the whole sign-in if it comes again.
  return withLock(join(folder, `${name}.lock`), AbortSignal.timeout(lockMostMs), async () => {
    const meanwhile = await cachedTokens(file)
    if (isGood(meanwhile)) return meanwhile
    const tokens = await newTokens(context, login, meanwhile.refreshToken)
    await writeFileAtomic(file, JSON.stringify(tokens), { mode: 0o600 })
    return tokens
  })
}

/** Prints an ExecCredential, in the version that the caller has named. */
export async function printCredential(context: CliContext, flags: OidcTokenFlags): Promise<void> {
  const execInfo = jsonOf(context.environment['KUBERNETES_EXEC_INFO'] ?? '')
  const { idToken, expiresMs } = await tokensFor(context, loginOf(flags, execInfo))
  const apiVersion = stringIn(execInfo, 'apiVersion') || 'client.authentication.k8s.io/v1'
  context.out(
    JSON.stringify({
      apiVersion,
      kind: 'ExecCredential',
      status: { token: idToken, expirationTimestamp: timestamp(expiresMs) },
    }),
  )
}

/** Forgets all tokens of this person on this machine. */
export async function logOut(context: CliContext): Promise<void> {
  const folder = cacheFolder(context)
  const files = (await readdir(folder).catch(ifMissing([]))).filter((name) => !name.endsWith('.lock'))
  for (const name of files) await rm(join(folder, name), { force: true })
  context.out(
    files.length === 0
      ? 'Nobody is signed in here.'
      : 'You are signed out on this machine. Your browser may still be signed in at the provider.',
  )
}
