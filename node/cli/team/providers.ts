// `shoal oidc`, for the administrator: names the cluster's OpenID providers, shows how they stand, and prints the
// kubeconfig for the team.
import { dump, load } from 'js-yaml'
import { isTrue, numberIn, objectIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import { authenticationSetting, teamPaths } from '../../objects/team/settings.ts'
import { certificatesIn } from '../acme/settings.ts'
import type { Connection } from '../deploying/connection.ts'
import { droppedSettings, warnOfDropped } from '../settings/dropped.ts'
import { badArgument } from '../errors.ts'
import { mergeKubeconfig, ownKubeconfig } from '../merging.ts'
import { table } from '../table.ts'
import { type CliContext, givenFlags, type JsonFlag } from '../verb.ts'
import { readClientSecret, removeClientSecrets, writeClientSecret } from './client-secrets.ts'
import { clusterTooOld, noProvider } from './errors.ts'
import type { OidcKubeconfigFlags, OidcSetupFlags } from './flags.ts'
import { addressFor, kubeconfigText } from './kubeconfig-text.ts'
import { loginPorts } from './login-ports.ts'
import { asJson, askNewPath, readSetting, removeSetting, textOfFile, writeSetting } from './settings.ts'

const { name: settingName, file: fileKey, scopes: scopesKey } = authenticationSetting
const providerFlags = ['issuer', 'clientId', 'ca', 'usernameClaim', 'groupsClaim'] as const
/** Keeps the provider's people and groups apart from all others, such as `system:masters`. */
const prefix = 'oidc:'

const askProviders = ({ transport }: Connection): Promise<Json> =>
  askNewPath(transport, teamPaths.oidc, 'OpenID Connect')

interface Simple {
  readonly url: string
  readonly clientId: string
  readonly ca: string
  readonly usernameClaim: string
  readonly groupsClaim: string
}

function simpleConfiguration({ url, clientId, ca, usernameClaim, groupsClaim }: Simple): string {
  const issuer = { url, audiences: [clientId], ...(ca === '' ? {} : { certificateAuthority: `${ca}\n` }) }
  const claimMappings = { username: { claim: usernameClaim, prefix }, groups: { claim: groupsClaim, prefix } }
  return dump(
    { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AuthenticationConfiguration', jwt: [{ issuer, claimMappings }] },
    { lineWidth: -1 },
  )
}

/** The flags that make this configuration; undefined if it has more than flags can say. */
function simpleIn(text: string | undefined): Simple | undefined {
  const [first] = objectsIn(asJson(load(text ?? '{}')), 'jwt')
  const simple = {
    url: stringIn(first, 'issuer', 'url'),
    clientId: stringsIn(first, 'issuer', 'audiences')[0] ?? '',
    ca: stringIn(first, 'issuer', 'certificateAuthority').trim(),
    usernameClaim: stringIn(first, 'claimMappings', 'username', 'claim'),
    groupsClaim: stringIn(first, 'claimMappings', 'groups', 'claim'),
  }
  return text === simpleConfiguration(simple) ? simple : undefined
}

const usualClaims = { usernameClaim: 'email', groupsClaim: 'groups' }

/** What a change from one such configuration to another has dropped, by flags. */
function droppedFrom(before: Simple | undefined, after: Simple | undefined): readonly string[] {
  if (before === undefined || after === undefined) return []
  const chosen = (one: Simple, claim: keyof typeof usualClaims): string =>
    one[claim] === usualClaims[claim] ? '' : one[claim]
  return droppedSettings([
    ['--ca', before.ca, after.ca],
    ['--username-claim', chosen(before, 'usernameClaim'), chosen(after, 'usernameClaim')],
    ['--groups-claim', chosen(before, 'groupsClaim'), chosen(after, 'groupsClaim')],
  ])
}

/** A client's secret is stored under its issuer and ID, so a client with another of the two has none. */
function lostSecrets(before: Json, after: Json): readonly string[] {
  const count = (status: Json): number =>
    objectsIn(status, 'providers').filter((one) => isTrue(one, 'hasClientSecret')).length
  return count(after) < count(before) ? ['--client-secret-file'] : []
}

/** Flags that are left out keep their values, unless the issuer is another one. */
function wantedConfiguration(file: string | undefined, flags: OidcSetupFlags, present: string | undefined): string {
  const refuse = (expected: string): Error => badArgument.make({ argument: 'oidc setup', expected })
  const hasFlags = providerFlags.some((flag) => flags[flag] !== undefined)
  if (file !== undefined && hasFlags) throw refuse('either a file, or flags that describe the provider')
  if (file !== undefined) return textOfFile(file)
  if (!hasFlags && present !== undefined && flags.scopes !== undefined) return present
  const simple = simpleIn(present)
  const kept = hasFlags && (flags.issuer ?? simple?.url) === simple?.url ? simple : undefined
  const [url, clientId] = [flags.issuer ?? kept?.url, flags.clientId ?? kept?.clientId]
  if (url === undefined || clientId === undefined)
    throw refuse('--issuer and --client-id, or a file with an AuthenticationConfiguration')
  if (present !== undefined && simple === undefined)
    throw refuse(
      'a file, since the cluster has rules that flags would drop. `shoal oidc config` prints the current one',
    )
  const ca = flags.ca === undefined ? (kept?.ca ?? '') : certificatesIn(flags.ca)
  return simpleConfiguration({
    url,
    clientId,
    ca,
    usernameClaim: flags.usernameClaim ?? (kept ?? usualClaims).usernameClaim,
    groupsClaim: flags.groupsClaim ?? (kept ?? usualClaims).groupsClaim,
  })
}

function statusText(status: Json, server: string): string {
  const providers = objectsIn(status, 'providers')
  const rows = providers.map((one) => [
    stringIn(one, 'issuer'),
    `${stringsIn(one, 'audiences')[0] ?? ''}${isTrue(one, 'hasClientSecret') ? ' (with secret)' : ''}`,
    String(numberIn(one, 'keys') ?? 0),
  ])
  const problems = providers.map((one) => stringIn(one, 'problem')).filter((problem) => problem !== '')
  const redirects = [
    'The client at a provider needs these redirect addresses:',
    `  http://localhost:${loginPorts[0]}   for kubectl`,
    `  ${server}/dashboard/callback   for the dashboard`,
  ]
  const openPaths = stringsIn(status, 'anonymousPaths').join(', ') || 'no path'
  const anonymous =
    objectIn(status)['anonymousPaths'] === undefined ? [] : [`Without credentials the API answers at ${openPaths}.`]
  const paragraphs =
    providers.length === 0
      ? [['The cluster has no OpenID provider.']]
      : [table([['ISSUER', 'CLIENT', 'KEYS'], ...rows]), problems, redirects]
  return [...paragraphs, anonymous]
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n'))
    .join('\n\n')
}

/** The provider that `--issuer` names, or else the first. */
function chosenProvider(status: Json, flags: OidcSetupFlags): JsonObject {
  const providers = objectsIn(status, 'providers')
  if (providers.length === 0) throw noProvider.make({})
  const provider = flags.issuer === undefined ? providers[0] : providers.find(({ issuer }) => issuer === flags.issuer)
  if (provider !== undefined) return provider
  throw badArgument.make({
    argument: '--issuer',
    expected: providers.map((one) => stringIn(one, 'issuer')).join(' or '),
  })
}

async function writeConfiguration(
  { client }: Connection,
  file: string | undefined,
  flags: OidcSetupFlags,
): Promise<void> {
  const present = await readSetting(client, settingName)
  const data = {
    [fileKey]: wantedConfiguration(file, flags, present?.[fileKey]),
    [scopesKey]: flags.scopes ?? present?.[scopesKey],
  }
  await writeSetting(client, settingName, data, file ?? 'the configuration')
}

/** Stores a client secret, after the configuration if the flags describe one. */
async function setUpWithSecret(connection: Connection, secret: string, flags: OidcSetupFlags): Promise<void> {
  const changesConfiguration = givenFlags(flags, [...providerFlags, 'scopes']).some((flag) => flag !== '--issuer')
  if (changesConfiguration) await writeConfiguration(connection, undefined, flags)
  const status = await askProviders(connection)
  // A guess could send the secret to the wrong provider.
  if (flags.issuer === undefined && objectsIn(status, 'providers').length > 1)
    throw badArgument.make({
      argument: '--client-secret-file',
      expected: '--issuer too, since there are several providers',
    })
  await writeClientSecret(connection.client, chosenProvider(status, flags), secret)
}

/** Puts the configuration into force, and has a peer try the providers. */
export async function setUpProviders(
  context: CliContext,
  connection: Connection,
  file: string | undefined,
  flags: OidcSetupFlags,
): Promise<void> {
  const { server } = connection
  const before = await askProviders(connection)
  const stored = async (): Promise<Simple | undefined> =>
    simpleIn((await readSetting(connection.client, settingName))?.[fileKey])
  const earlier = await stored()
  const secretFile = flags.clientSecretFile
  if (secretFile === undefined) {
    await writeConfiguration(connection, file, flags)
  } else {
    if (!isTrue(before, 'supportsClientSecrets')) throw clusterTooOld.make({ what: 'client secrets' })
    if (file !== undefined)
      throw badArgument.make({
        argument: '--client-secret-file',
        expected: `a separate command, after \`shoal oidc setup ${file}\``,
      })
    await setUpWithSecret(connection, readClientSecret(secretFile), flags)
  }
  const status = await askProviders(connection)
  const secrets = secretFile === undefined ? lostSecrets(before, status) : []
  warnOfDropped(context, [...droppedFrom(earlier, await stored()), ...secrets])
  context.out(`The configuration is in effect on all nodes.\n\n${statusText(status, server)}`)
  if (objectsIn(status, 'providers').length === 0) return
  const binding = `kubectl create clusterrolebinding team --clusterrole view --group ${file === undefined ? prefix : ''}GROUP`
  context.out(`\nNext, give rights and hand out a kubeconfig:\n  ${binding}\n  shoal oidc kubeconfig > team.kubeconfig`)
}

/** Prints how the providers stand; answers whether all can be used. */
export async function showProviders(context: CliContext, connection: Connection, flags: JsonFlag): Promise<boolean> {
  const status = await askProviders(connection)
  context.out(flags.json === true ? JSON.stringify(status, null, 2) : statusText(status, connection.server))
  return objectsIn(status, 'providers').every((one) => one['problem'] === undefined)
}

/** Prints the configuration as it was written. */
export async function showConfiguration(context: CliContext, { client }: Connection): Promise<void> {
  const text = (await readSetting(client, settingName))?.[fileKey]
  if (text === undefined) throw noProvider.make({})
  context.out(text.trimEnd())
}

/** Takes the configuration away. */
export async function removeProviders(context: CliContext, { client }: Connection): Promise<void> {
  if (!(await removeSetting(client, settingName))) throw noProvider.make({})
  await removeClientSecrets(client)
  context.out('All OpenID providers are removed. `shoal undo` restores the configuration.')
}

/** `shoal` finds the usual scopes by itself; kubelogin must be told. */
function execOf(provider: JsonObject, chosenScopes: readonly string[], isKubelogin: boolean): JsonObject {
  const [url, clientId = ''] = [stringIn(provider, 'issuer'), ...stringsIn(provider, 'audiences')]
  const ca = Buffer.from(stringIn(provider, 'certificateAuthority')).toString('base64')
  const given = (flag: string, ...values: readonly string[]): readonly string[] =>
    values.filter((value) => value !== '').map((value) => `--${flag}=${value}`)
  const common = { apiVersion: 'client.authentication.k8s.io/v1', interactiveMode: 'IfAvailable' }
  const hasSecret = isTrue(provider, 'hasClientSecret')
  if (isKubelogin && hasSecret)
    throw badArgument.make({
      argument: '--kubelogin',
      expected: 'a public client, since kubelogin would need the client secret on every laptop',
    })
  if (!isKubelogin) {
    const args = [
      'oidc',
      'token',
      ...given('issuer', url),
      ...given('client-id', clientId),
      ...given('scopes', chosenScopes.join(',')),
      ...given('ca-data', ca),
      ...(hasSecret ? ['--via-cluster'] : []),
    ]
    return {
      ...common,
      command: 'shoal',
      args,
      provideClusterInfo: hasSecret || undefined,
      installHint: 'Put the command shoal on your PATH, or ask for a kubeconfig that uses kubelogin.',
    }
  }
  const extraScopes = given('oidc-extra-scope', ...stringsIn(provider, 'scopes'))
  const args = [
    'oidc-login',
    'get-token',
    ...given('oidc-issuer-url', url),
    ...given('oidc-client-id', clientId),
    ...extraScopes,
    ...given('certificate-authority-data', ca),
  ]
  return { ...common, command: 'kubectl', args }
}

/** Prints, or merges, the kubeconfig with which everybody signs in as himself. */
export async function teamKubeconfig(
  context: CliContext,
  connection: Connection,
  flags: OidcKubeconfigFlags,
): Promise<void> {
  const { access } = connection
  const status = await askProviders(connection)
  const provider = chosenProvider(status, flags)
  const credentials = { exec: execOf(provider, stringsIn(status, 'chosenScopes'), flags.kubelogin === true) }
  const text = kubeconfigText(access, addressFor(context, access, flags), {
    name: 'oidc',
    credentials,
    namespace: flags.namespace,
  })
  if (flags.merge !== true) return context.out(text)
  const file = ownKubeconfig(context.environment)
  context.out(`${await mergeKubeconfig(file, text)} is the current context of ${file}`)
}
