// Sends one message or ping to one receiver, by HTTP or SMTP. A failure is described without the URL's path, the
// credentials or the server's own words, which may repeat them.
import { once } from 'node:events'
import { type IncomingMessage, STATUS_CODES } from 'node:http'
import { connect, type LookupFunction } from 'node:net'
import { unescape } from 'node:querystring'
import { fieldOf } from '../base/control.ts'
import { messageOf } from '../base/errors.ts'
import { unlessAborted } from '../base/unless-aborted.ts'
import { bareHost } from '../platform/outside/proxy-settings.ts'
import { askOutside } from '../platform/outside/requests.ts'
import { machineAuthorities } from '../platform/outside/route.ts'
import { type Message, postFor } from './model/message.ts'
import { faultOf, type ReceiverSettings } from './model/receivers.ts'
import { safeLine } from './model/redaction.ts'

/** RFC 8314, 3.3 and RFC 6409, 3.1. */
const submissionPorts = { implicitTls: 465, startTls: 587 } as const

/** Healthchecks.io answers with status 200 and one of these texts when it ignores a ping. */
const ignoredPings: ReadonlyMap<string, string> = new Map([
  ['OK (not found)', 'the service has no check with this URL'],
  ['OK (rate limited)', 'the service ignored the ping because it gets too many'],
])

/** Empty if the ping was counted. It reads only as far as the body can still be one of those texts. */
async function whyIgnored(answer: IncomingMessage): Promise<string> {
  let body = ''
  for await (const chunk of answer) {
    body += String(chunk)
    if (!ignoredPings.keys().some((text) => text.startsWith(body))) break
  }
  return ignoredPings.get(body.trim()) ?? ''
}

/** How a receiver is reached, and when that is given up. */
interface Dialing {
  readonly signal: AbortSignal
  readonly lookup: LookupFunction | undefined
}

async function sendHttp(receiver: ReceiverSettings, message: Message, dialing: Dialing): Promise<string> {
  const { url, body } = postFor(receiver.type, new URL(receiver.url), message)
  const credentials = Buffer.from(unescape(`${url.username}:${url.password}`)).toString('base64')
  const headers = {
    'user-agent': 'Shoal',
    ...(url.username + url.password === '' ? {} : { authorization: `Basic ${credentials}` }),
  }
  const post = {
    method: 'POST',
    headers: { ...headers, 'content-type': 'application/json' },
    body: JSON.stringify(body),
  }
  const request = receiver.type === 'ping' ? { headers } : post
  const target = new URL(url.origin + url.pathname + url.search)
  const answer = await askOutside(target, { ...request, ...dialing, ca: receiver.ca })
  const { statusCode = 0 } = answer
  if (statusCode === 200 && receiver.type === 'ping') return whyIgnored(answer)
  answer.destroy()
  return statusCode >= 200 && statusCode < 300 ? '' : `HTTP ${statusCode} ${STATUS_CODES[statusCode] ?? ''}`.trim()
}

async function sendMail(receiver: ReceiverSettings, message: Message, { signal, lookup }: Dialing): Promise<void> {
  const { createTransport } = await import('nodemailer')
  const url = new URL(receiver.url)
  const host = bareHost(url)
  const secure = url.protocol === 'smtps:'
  const port = Number(url.port) || submissionPorts[secure ? 'implicitTls' : 'startTls']
  // A password is never sent without TLS.
  const login = { requireTLS: true, auth: { user: unescape(url.username), pass: unescape(url.password) } }
  const tls = { ca: receiver.ca || machineAuthorities() }
  // The library cannot abort a delivery, but the owner of its socket can.
  const connection = connect({ host, port, lookup })
  try {
    await once(connection, 'connect', { signal })
    const broken = new Promise((_, reject) => connection.on('error', reject))
    const transport = createTransport({ connection, host, port, secure, tls, ...(url.username === '' ? {} : login) })
    const sent = transport.sendMail({
      from: { name: 'Shoal', address: receiver.from },
      to: [...receiver.to],
      subject: message.title,
      text: message.text,
      // RFC 3834, 5: no automatic replies.
      headers: { 'Auto-Submitted': 'auto-generated' },
    })
    await unlessAborted(Promise.race([sent, broken]), signal)
    signal.throwIfAborted()
  } finally {
    connection.destroy()
  }
}

function describeFailure(error: unknown): string {
  if (error instanceof AggregateError) return describeFailure(error.errors[0])
  const response = fieldOf(error, 'response')
  if (typeof response !== 'string') return safeLine(messageOf(error))
  const status = /^\d{3}( \d\.\d+\.\d+)?/.exec(response)?.[0] ?? 'no SMTP'
  return `the mail server answered ${String(fieldOf(error, 'command'))} with ${status}`
}

/** Resolves with the reason for the failure, or with an empty text if the receiver has accepted. */
export async function send(
  receiver: ReceiverSettings,
  message: Message,
  signal: AbortSignal,
  lookup?: LookupFunction,
): Promise<string> {
  const fault = faultOf(receiver)
  if (fault !== undefined) return fault
  try {
    if (receiver.type !== 'mail') return await sendHttp(receiver, message, { signal, lookup })
    await sendMail(receiver, message, { signal, lookup })
    return ''
  } catch (error) {
    return signal.aborted ? 'no answer in time' : describeFailure(error)
  }
}
