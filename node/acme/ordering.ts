// Takes the steps of one certificate that need the authority, and answers the record as it is after each. The key is
// kept before the order is made and the order before it is answered, so at whichever point a peer dies, no second
// certificate is issued.
import type { Order } from 'acme-client'
import type { CertificateRecord, IssuedCertificate, PendingOrder } from './model/records.ts'
import { type Authority, detailOf, newKey } from './authority.ts'
import { factsOf } from './certificate-facts.ts'
import { havePropagated } from './dns-challenge.ts'
import { type AuthorityFault, authorityFailed } from './errors.ts'
import { propagationMaxMs } from './limits.ts'
import { afterFault, afterIssue, afterPoll, isOverdue, withOrder } from './plan.ts'
import type { Account, AcmeParts } from './registration.ts'
import { issuedFrom, withWindow } from './renewal.ts'
import { validationFailed } from './waits.ts'

const refusal = (detail: string): AuthorityFault => ({ type: '', detail, isOutage: false })

/** See the head of this file. */
export class Ordering {
  readonly #parts: AcmeParts
  readonly #account: Account
  readonly #authority: Authority

  constructor(parts: AcmeParts, account: Account, authority: Authority) {
    this.#parts = parts
    this.#account = account
    this.#authority = authority
  }

  /** Makes an order for these names. `dnsHosts` are proved by DNS-01, the others by HTTP-01. */
  begin(record: CertificateRecord, hosts: readonly string[], dnsHosts: readonly string[]): Promise<CertificateRecord> {
    return this.#noting(record, hosts, async () => {
      await this.#parts.store.writeOrderKey(record, await newKey())
      const url = await this.#order(hosts, record.issued)
      return withOrder(record, url, hosts, this.#parts.clock.wallMs(), dnsHosts)
    })
  }

  /** Looks at the order, and does what it waits for. */
  follow(record: CertificateRecord, pending: PendingOrder): Promise<CertificateRecord> {
    return this.#noting(record, pending.hosts, async () => {
      const key = this.#parts.store.orderKey(record)
      if (key === '') return { ...record, order: undefined }
      if (await this.#awaitsDns(pending))
        return afterPoll(record, pending, undefined, this.#parts.clock.wallMs(), false)
      const looked = await this.#authority.look(pending.url)
      const { value: order, retryAfter } =
        looked.value.status === 'ready' ? await this.#authority.finalize(looked.value, pending.hosts, key) : looked
      if (order.status === 'valid') return this.#collect(record, order, key)
      if (order.status === 'invalid') throw authorityFailed.make(await this.#faultOf(order))
      if (order.status === 'pending' && !pending.isAnswered) {
        const { dnsHosts, challenges } = pending
        if (dnsHosts !== undefined && challenges === undefined)
          return { ...record, order: { ...pending, challenges: await this.#authority.dnsRecords(order, dnsHosts) } }
        await this.#authority.answerChallenges(order, dnsHosts)
      }
      const nowMs = this.#parts.clock.wallMs()
      if (isOverdue(pending, nowMs))
        throw authorityFailed.make(refusal(`the order has been ${order.status} since ${pending.since}`))
      return afterPoll(record, pending, retryAfter, nowMs)
    })
  }

  /** Asks when the certificate is to be renewed. Without an answer it is renewed at the time that it has. */
  async askRenewal(record: CertificateRecord, issued: IssuedCertificate): Promise<CertificateRecord> {
    const answer = await this.#authority.renewalWindow(issued.id).catch((error: unknown) => {
      if (!authorityFailed.is(error)) throw error
      return { value: undefined, retryAfter: error.details.retryAfter }
    })
    return { ...record, issued: withWindow(issued, answer?.value, answer?.retryAfter, this.#parts.clock.wallMs()) }
  }

  async #awaitsDns({ challenges, isAnswered, since }: PendingOrder): Promise<boolean> {
    const { store, clock } = this.#parts
    if (challenges === undefined || isAnswered || clock.wallMs() - Date.parse(since) > propagationMaxMs) return false
    return !(await havePropagated(challenges, store.publicDns(), this.#account.settings.dnsServers))
  }

  /** A fault of the authority goes into the record. */
  async #noting(
    record: CertificateRecord,
    hosts: readonly string[],
    step: () => Promise<CertificateRecord>,
  ): Promise<CertificateRecord> {
    try {
      return await step()
    } catch (error) {
      if (!authorityFailed.is(error)) throw error
      // An authority that was set up anew has forgotten the account. Without a status it is registered again.
      if (error.details.type === 'accountDoesNotExist') await this.#parts.store.writeStatus(undefined)
      return afterFault(record, error.details, hosts, this.#parts.clock.wallMs())
    }
  }

  /** An order that names the certificate which it replaces is spared rate limits (RFC 9773, 5). */
  async #order(hosts: readonly string[], issued: IssuedCertificate | undefined): Promise<string> {
    const isRenewal = issued?.directory === this.#account.directory && issued.hosts.some((host) => hosts.includes(host))
    if (!isRenewal || !(await this.#authority.knowsRenewals(issued.id))) return this.#authority.order(hosts, undefined)
    try {
      return await this.#authority.order(hosts, issued.id)
    } catch (error) {
      // It may have been replaced before a backup was restored, or be of an earlier account, and authorities refuse
      // that in many ways.
      if (!authorityFailed.is(error) || error.details.type === 'rateLimited' || error.details.retryAfter !== undefined)
        throw error
      return this.#authority.order(hosts, undefined)
    }
  }

  async #faultOf(order: Order): Promise<AuthorityFault> {
    const subproblems = await this.#authority.failedNames(order)
    return subproblems.length === 0
      ? refusal(detailOf(order.error))
      : { ...refusal(detailOf(order.error)), type: validationFailed, subproblems }
  }

  async #collect(record: CertificateRecord, order: Order, key: string): Promise<CertificateRecord> {
    const { directory } = this.#account
    const chain = await this.#authority.download(order)
    const facts = await factsOf(chain, key)
    const isAsOrdered = facts !== undefined && record.order?.hosts.every((host) => facts.hosts.includes(host)) === true
    if (!isAsOrdered)
      throw authorityFailed.make(refusal('the certificate does not match the key and names of the order'))
    await this.#parts.store.writeCertificate(record, { chain, key, hosts: facts.hosts, directory })
    return afterIssue(record, issuedFrom(facts, directory), this.#parts.clock.wallMs())
  }
}
