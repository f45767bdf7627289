// A certificate authority as one account sees it: the steps of RFC 8555 by acme-client, and renewal information (RFC
// 9773), which that library lacks. Each method is one step and waits for nothing, so that whoever calls can note where
// it stands in between.
import type { Authorization, Client, Order } from 'acme-client'
import { isTrue, objectIn, stringIn } from '../objects/access.ts'
import type { AccountSettings } from './model/account.ts'
import type { JsonObject } from '../objects/json.ts'
import type { Challenge } from '../public-dns/model/status.ts'
import { authorityFailed } from './errors.ts'
import type { RenewalWindow } from './renewal.ts'
import { type Answered, asking, library } from './requests.ts'

/** What an authority says of itself. */
export interface Directory {
  /** Empty if it has none. */
  readonly terms: string
  readonly profiles: readonly string[]
  readonly needsExternalAccount: boolean
  /** Empty if it gives none. */
  readonly renewalInfo: string
}

/** Asks the directory; this needs no account. */
export async function readDirectory(settings: AccountSettings, signal: AbortSignal): Promise<Directory> {
  const { axios } = await library()
  const {
    value: { data },
  } = await asking(settings.ca, signal, () => axios.get<JsonObject>(settings.directory))
  if (stringIn(data, 'newOrder') === '')
    throw authorityFailed.make({ type: '', detail: `${settings.directory} is not an ACME directory`, isOutage: false })
  return {
    terms: stringIn(data, 'meta', 'termsOfService'),
    profiles: Object.keys(objectIn(data, 'meta', 'profiles')),
    needsExternalAccount: isTrue(data, 'meta', 'externalAccountRequired'),
    renewalInfo: stringIn(data, 'renewalInfo'),
  }
}

/** A new key for an account or a certificate: ECDSA with P-256, as PEM. */
export async function newKey(): Promise<string> {
  const { crypto } = await library()
  return (await crypto.createPrivateEcdsaKey('P-256')).toString()
}

/** The name as it was ordered: the identifier of a wildcard lacks the asterisk (RFC 8555, 7.1.4). */
const hostOf = ({ identifier, wildcard }: Authorization): string =>
  `${wildcard === true ? '*.' : ''}${identifier.value}`

/** See the head of this file. Methods reject with `authorityFailed`. */
export class Authority {
  readonly #settings: AccountSettings
  readonly #client: Client
  readonly #ask: <T>(work: () => Promise<T>) => Promise<Answered<T>>
  readonly #signal: AbortSignal

  private constructor(settings: AccountSettings, client: Client, signal: AbortSignal) {
    this.#settings = settings
    this.#signal = signal
    this.#client = client
    this.#ask = (work) => asking(settings.ca, signal, work)
  }

  /** `url` is the account's; undefined if that is still to be found out by `register`. */
  static async of(
    settings: AccountSettings,
    key: string,
    url: string | undefined,
    signal: AbortSignal,
  ): Promise<Authority> {
    const acme = await library()
    const externalAccountBinding = { kid: settings.eabKeyId, hmacKey: settings.eabHmacKey }
    const account = url === undefined ? {} : { accountUrl: url }
    return new Authority(
      settings,
      new acme.Client({ directoryUrl: settings.directory, accountKey: key, externalAccountBinding, ...account }),
      signal,
    )
  }

  /** Makes the account, or finds the one of this key and brings its address for mail up to date. Answers its URL. */
  async register(): Promise<string> {
    const { email } = this.#settings
    await this.#ask(() =>
      this.#client.createAccount({ termsOfServiceAgreed: true, contact: email === '' ? [] : [`mailto:${email}`] }),
    )
    return this.#client.getAccountUrl()
  }

  /** Answers the order's URL. `replaces` is the id of the certificate that it renews. */
  async order(hosts: readonly string[], replaces: string | undefined): Promise<string> {
    const identifiers = hosts.map((value) => ({ type: 'dns', value }))
    const request = { identifiers, profile: this.#settings.profile || undefined, replaces }
    return (await this.#ask(() => this.#client.createOrder(request))).value.url
  }

  /** The order as it stands now. */
  look(url: string): Promise<Answered<Order>> {
    return this.#ask(() =>
      this.#client.getOrder({ url, status: 'pending', identifiers: [], authorizations: [], finalize: '' }),
    )
  }

  /** The challenge to answer for each name that is not yet validated: DNS-01 for `dnsHosts`, else HTTP-01. */
  async #openChallenges(order: Order, dnsHosts: readonly string[]) {
    const { value: authorizations } = await this.#ask(() => this.#client.getAuthorizations(order))
    return authorizations
      .filter(({ status }) => status === 'pending')
      .map((authorization) => {
        const host = hostOf(authorization)
        const wanted = dnsHosts.includes(host) ? 'dns-01' : 'http-01'
        const challenge = authorization.challenges.find(({ type }) => type === wanted)
        if (challenge !== undefined) return { challenge, domain: authorization.identifier.value }
        const detail = `it offers no ${wanted.toUpperCase()} challenge for ${host}`
        throw authorityFailed.make({ type: '', detail, isOutage: false })
      })
  }

  /** The TXT records that prove these hosts of an order. */
  async dnsRecords(order: Order, dnsHosts: readonly string[]): Promise<readonly Challenge[]> {
    const open = await this.#openChallenges(order, dnsHosts)
    const records = open
      .filter(({ challenge }) => challenge.type === 'dns-01')
      .map(async ({ challenge, domain }) => ({
        name: `_acme-challenge.${domain}`,
        value: await this.#client.getChallengeKeyAuthorization(challenge),
      }))
    return Promise.all(records)
  }

  /** Has the authority try each challenge that it has not begun with. */
  async answerChallenges(order: Order, dnsHosts: readonly string[] = []): Promise<void> {
    for (const { challenge } of await this.#openChallenges(order, dnsHosts)) {
      if (challenge.status === 'pending') await this.#ask(() => this.#client.completeChallenge(challenge))
    }
  }

  /** The names of an order that the authority could not validate, each with its words. */
  async failedNames(order: Order): Promise<readonly { readonly host: string; readonly detail: string }[]> {
    const { value: authorizations } = await this.#ask(() => this.#client.getAuthorizations(order))
    return authorizations
      .filter(({ status }) => status === 'invalid')
      .map((authorization) => {
        const failed = authorization.challenges.find(({ error }) => error !== undefined)
        return { host: hostOf(authorization), detail: detailOf(failed?.error) }
      })
  }

  /** Asks for the certificate of an order that is ready. */
  async finalize(order: Order, hosts: readonly string[], key: string): Promise<Answered<Order>> {
    const { crypto } = await library()
    const [, request] = await crypto.createCsr({ altNames: [...hosts] }, key)
    return this.#ask(() => this.#client.finalizeOrder(order, request))
  }

  /** The certificate of a valid order with its chain, as PEM. */
  async download(order: Order): Promise<string> {
    return (await this.#ask(() => this.#client.getCertificate(order))).value
  }

  /** Whether an order may name this certificate as the one that it replaces. */
  async knowsRenewals(id: string): Promise<boolean> {
    return id !== '' && (await readDirectory(this.#settings, this.#signal)).renewalInfo !== ''
  }

  /** When the authority wants the certificate renewed; undefined if it gives no such information. */
  async renewalWindow(id: string): Promise<Answered<RenewalWindow> | undefined> {
    const { renewalInfo } = await readDirectory(this.#settings, this.#signal)
    if (renewalInfo === '' || id === '') return undefined
    const { axios } = await library()
    const {
      value: { data },
      retryAfter,
    } = await this.#ask(() => axios.get<JsonObject>(`${renewalInfo.replace(/\/$/, '')}/${id}`))
    const timeOf = (end: string): number => Date.parse(stringIn(data, 'suggestedWindow', end))
    return { value: { startMs: timeOf('start'), endMs: timeOf('end') }, retryAfter }
  }
}

/** The words of the problem document in an order or a challenge. */
export const detailOf = (problem: object | undefined): string =>
  problem !== undefined && 'detail' in problem && typeof problem.detail === 'string'
    ? problem.detail
    : 'it gave no reason'
