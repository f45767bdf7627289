// A receiver of notifications, and the Secret that stores it. Pure.
import { dataOf, textIn } from '../../acme/model/secret-data.ts'
import { timestamp } from '../../base/clock.ts'
import type { Secret } from '../../objects/generated/core-v1.ts'
import { timeMs } from '../../objects/times.ts'
import { pingSeconds } from './limits.ts'

/** Out of reach of guests, and of users who only have a namespace of their own. */
export const receiverNamespace = 'kube-system'
/** Followed by the receiver's name, this is the name of its Secret. */
export const receiverPrefix = 'shoal-notify-'
/** The type of that Secret, with the version of its format. */
export const receiverSecretType = 'shoal.dev/receiver.v1'

/** All types of receivers. A `ping` gets no messages, but a request at intervals. */
export const receiverTypes = ['ntfy', 'mail', 'slack', 'discord', 'webhook', 'ping'] as const

/** What the administrator says of a receiver. Texts that are not given are empty. */
export interface ReceiverSettings {
  readonly name: string
  readonly type: string
  /** With its credentials. Its path is one too. */
  readonly url: string
  /** Mail addresses. */
  readonly to: readonly string[]
  readonly from: string
  /** PEM of the authorities to trust in place of the machine's. */
  readonly ca: string
  readonly everySeconds: number
}

/** A stored receiver. */
export interface Receiver extends ReceiverSettings {
  /** Differs for a new receiver of the same name. */
  readonly id: string
  readonly createdMs: number
  /** The end of its last silence; 0 if it has had none. */
  readonly silentUntilMs: number
}

/** The type that a URL suggests. */
export function typeOf({ protocol, hostname, pathname }: URL): (typeof receiverTypes)[number] {
  if (protocol.startsWith('smtp')) return 'mail'
  if (hostname.startsWith('ntfy.')) return 'ntfy'
  if (hostname === 'hooks.slack.com') return 'slack'
  if (hostname === 'hc-ping.com') return 'ping'
  if (!/(^|\.)discord(app)?\.com$/.test(hostname)) return 'webhook'
  return pathname.endsWith('/slack') ? 'slack' : 'discord'
}

const isMailAddress = (text: string): boolean => /^[\w.!#$%&'*+/=?^`{|}~-]+@[\p{L}\d.-]+$/u.test(text)

/** Why nothing can be sent with these settings; undefined if they are valid. It never quotes the URL. */
export function faultOf({ type, url: text, to, from }: ReceiverSettings): string | undefined {
  if (!receiverTypes.some((known) => known === type)) return `the type must be one of ${receiverTypes.join(', ')}`
  const url = URL.parse(text)
  if (url === null || url.hostname === '' || url.hash !== '')
    return 'the URL is not valid: it needs a scheme and a host, and any / ? # in a password must be percent-encoded'
  const scheme = type === 'mail' ? 'smtp' : 'http'
  if (![`${scheme}:`, `${scheme}s:`].includes(url.protocol))
    return `the URL of a ${type} receiver begins with ${scheme}:// or ${scheme}s://`
  if (type === 'ntfy' && !/\/[\w-]{1,64}$/.test(url.pathname)) return 'the URL must end with the name of a topic'
  if (type !== 'mail') return to.length > 0 || from !== '' ? '--to and --from are only for mail' : undefined
  if (url.search !== '' || url.pathname.length > 1) return 'the URL of a mail server has no path and no query'
  if (to.length === 0) return 'mail needs --to'
  return [...to, from].every(isMailAddress)
    ? undefined
    : '--to and --from take plain addresses, such as you@example.org'
}

/** Where messages go, without anything that would let somebody else send or read them. */
export function destinationOf({ url, to }: ReceiverSettings): string {
  const host = URL.parse(url)?.host ?? '-'
  return to.length === 0 ? host : `${to.join(', ')} via ${host}`
}

/** The Secret of a new receiver. */
export const secretOf = ({ name, type, url, to, from, ca, everySeconds }: ReceiverSettings): Secret => ({
  metadata: { namespace: receiverNamespace, name: receiverPrefix + name },
  type: receiverSecretType,
  data: dataOf({ type, url, to: to.join(','), from, ca, everySeconds: type === 'ping' ? String(everySeconds) : '' }),
})

/** The merge patch that silences a receiver until this time. */
export const silencePatch = (untilMs: number): Pick<Secret, 'data'> => ({
  data: dataOf({ silentUntil: timestamp(untilMs) }),
})

/** The receivers among these Secrets, valid or not. */
export function receiversIn(secrets: readonly Secret[]): readonly Receiver[] {
  return secrets.flatMap((secret) => {
    const { name = '', uid = '', creationTimestamp } = secret.metadata
    if (secret.type !== receiverSecretType || !name.startsWith(receiverPrefix)) return []
    const text = (key: string): string => textIn(secret, key).trim()
    return {
      name: name.slice(receiverPrefix.length),
      type: text('type'),
      url: text('url'),
      to: text('to').match(/[^,\s]+/g) ?? [],
      from: text('from'),
      ca: text('ca'),
      everySeconds: Math.max(pingSeconds.min, Number(text('everySeconds')) || pingSeconds.usual),
      id: uid.slice(-8),
      createdMs: timeMs(creationTimestamp) ?? 0,
      silentUntilMs: timeMs(text('silentUntil')) ?? 0,
    }
  })
}
