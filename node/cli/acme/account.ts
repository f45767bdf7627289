// Makes or changes the cluster's account through the API. The command never speaks to the authority: it writes the
// settings, and the peer that orders says how it went. So what is tried is the way that orders will take, also to an
// authority that only the cluster reaches.
import type { Client } from '../../client/client.ts'
import { ifNotFound } from '../../client/errors.ts'
import { configMaps, secrets } from '../../client/resource-types.ts'
import {
  accountName,
  acmeNamespace,
  readAccountStatus,
  readSettings,
  revisionOf,
  settingsSecret,
  termsNotAgreed,
} from '../../acme/model/account.ts'
import type { AccountSettings, AccountStatus } from '../../acme/model/account.ts'
import { confirmed } from '../confirming.ts'
import { warnOfDropped } from '../settings/dropped.ts'
import { poll } from '../polling.ts'
import type { CliContext, Flags } from '../verb.ts'
import { accountNotMade } from './errors.ts'
import { accountFlags, type AcmeFlags, droppedFromAccount, settingsFrom } from './settings.ts'

const waiting = { everyMs: 200, timeoutMs: 90_000 }

/** The cluster's settings; undefined if it has no account. */
export async function settingsIn(client: Client): Promise<AccountSettings | undefined> {
  const secret = await client.resource(secrets).get(accountName, acmeNamespace).catch(ifNotFound(undefined))
  return secret === undefined ? undefined : readSettings(secret)
}

/** How the account stands, as far as the peer that orders has said. */
export async function statusIn(client: Client): Promise<AccountStatus | undefined> {
  return readAccountStatus(
    await client.resource(configMaps).get(accountName, acmeNamespace).catch(ifNotFound(undefined)),
  )
}

/** Puts settings into force, or takes them away. */
export async function writeSettings(client: Client, settings: AccountSettings | undefined): Promise<void> {
  const api = client.resource(secrets)
  const present = await api.get(accountName, acmeNamespace).catch(ifNotFound(undefined))
  if (settings === undefined) await api.delete(accountName, acmeNamespace).catch(ifNotFound(undefined))
  else if (present === undefined) await api.create(settingsSecret(settings))
  else await api.update({ ...present, data: settingsSecret(settings).data })
}

/** The same settings as a new revision, for which nobody waits out a back-off. */
export const anew = (settings: AccountSettings): AccountSettings => ({ ...settings, retry: new Date().toISOString() })

/** Has the cluster try the settings. Unless they work, those of `before` are put back. */
async function tried(
  client: Client,
  wanted: AccountSettings,
  before: AccountSettings | undefined,
): Promise<AccountStatus> {
  const settings = anew(wanted)
  await writeSettings(client, settings)
  const status = await poll(async () => {
    const found = await statusIn(client)
    return found?.revision === revisionOf(settings) ? found : undefined
  }, waiting)
  if (status === undefined || status.problem !== undefined) await writeSettings(client, before)
  if (status === undefined)
    throw accountNotMade.make({
      reason: 'no node processed the request. Check the nodes and their versions with `shoal status`',
    })
  return status
}

async function agrees(context: CliContext, flags: AcmeFlags, terms: string): Promise<boolean> {
  context.out(`The certificate authority's terms of service: ${terms}`)
  if (flags.agreeTerms === true) return true
  return process.stdin.isTTY && confirmed({}, 'acme setup', 'agree')
}

/** Makes the account, or changes it, by the flags. It shows the terms and asks, if they were not agreed to before. */
export async function setUpAccount(context: CliContext, client: Client, flags: AcmeFlags): Promise<void> {
  const before = await settingsIn(client)
  const settings = settingsFrom(context, flags, before)
  let status = await tried(client, settings, before)
  if (status.problem?.reason === termsNotAgreed && status.terms !== undefined) {
    if (!(await agrees(context, flags, status.terms)))
      throw accountNotMade.make({ reason: 'you did not agree to its terms. In scripts, use --agree-terms' })
    status = await tried(client, { ...settings, agreedTerms: status.terms }, before)
  }
  if (status.problem !== undefined) throw accountNotMade.make({ reason: status.problem.message })
  if (before !== undefined) warnOfDropped(context, droppedFromAccount(before, settings))
  context.out(
    `The cluster has an account at ${new URL(status.directory).host}. Hosts of Ingresses and Gateways now get their certificates from there.`,
  )
}

/** For `deploy --email`: makes the account unless the cluster has one. An account that is there is not changed. */
export async function ensureAccount(
  context: CliContext,
  client: Client,
  flags: Flags<typeof accountFlags>,
): Promise<void> {
  const [settings, status] = await Promise.all([settingsIn(client), statusIn(client)])
  if (settings === undefined || status?.url === undefined)
    return setUpAccount(context, client, { email: flags.email, agreeTerms: flags.agreeTerms })
  if (settings.email !== flags.email)
    context.err(
      'The cluster already has an ACME account with a different address. `shoal acme setup --email` changes it.',
    )
}
