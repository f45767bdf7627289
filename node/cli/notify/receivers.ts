// What the verbs of `shoal notify` do. Receivers are written as Secrets, with the user's own rights.
import { unescape } from 'node:querystring'
import { buffer } from 'node:stream/consumers'
import { durationMs, inSingleUnit } from '../../base/durations.ts'
import { savedText } from '../../base/saved-text.ts'
import type { Client } from '../../client/client.ts'
import { secrets } from '../../client/resource-types.ts'
import { controlRoutes } from '../../control/routes.ts'
import type { Delivery } from '../../notify/model/history.ts'
import { maxReceivers, pingSeconds } from '../../notify/model/limits.ts'
import {
  destinationOf,
  faultOf,
  type Receiver,
  receiverNamespace,
  receiverPrefix,
  receiverSecretType,
  type ReceiverSettings,
  receiversIn,
  secretOf,
  silencePatch,
  typeOf,
} from '../../notify/model/receivers.ts'
import { certificatesIn } from '../acme/settings.ts'
import { badArgument } from '../errors.ts'
import { askThrough, type ClientCall } from '../kube-client.ts'
import { plainLine } from '../pod-words.ts'
import { table } from '../table.ts'
import { type JsonFlag, secondsFlag } from '../verb.ts'
import { noSuchReceiver, receiverRefused } from './errors.ts'
import type { NotifyAddFlags } from './flags.ts'
import { fetchHistory, localTime } from './history.ts'

/** A longer silence would be forgotten. */
const maxSilenceMs = 30 * 86_400_000

async function readReceivers(client: Client): Promise<readonly Receiver[]> {
  const which = { namespace: receiverNamespace, fieldSelector: `type=${receiverSecretType}` }
  return receiversIn((await client.resource(secrets).list(which)).items)
}

/** The receiver of this name, or all. Throws SHOAL_NO_SUCH_RECEIVER. */
async function chosenReceivers(client: Client, name: string | undefined): Promise<readonly Receiver[]> {
  const chosen = (await readReceivers(client)).filter((receiver) => name === undefined || receiver.name === name)
  if (chosen.length === 0) throw noSuchReceiver.make({ name })
  return chosen
}

function refuse(reason: string): never {
  throw receiverRefused.make({ reason })
}

function settingsOf(
  url: string,
  { flags }: ClientCall<readonly [string], NotifyAddFlags>,
  taken: readonly string[],
): ReceiverSettings {
  const parsed = URL.parse(url)
  const hasInterval = flags.every !== undefined
  const suggested = parsed === null ? 'webhook' : typeOf(parsed)
  const type = flags.type ?? (hasInterval ? 'ping' : suggested)
  if (hasInterval && type !== 'ping') refuse('--every is only for a ping')
  const to = (flags.to ?? []).flatMap((list) => list.split(',')).map((address) => address.trim())
  const user = unescape(parsed?.username ?? '')
  // Most providers accept only the account's own address as the sender.
  const usualSender = type === 'mail' && user.includes('@') ? user : to[0]
  const freeName = [type, ...taken.map((_, index) => `${type}-${index + 2}`)].find((name) => !taken.includes(name))
  return {
    name: flags.name ?? freeName ?? type,
    type,
    url,
    to,
    from: flags.from ?? usualSender ?? '',
    ca: certificatesIn(flags.ca ?? ''),
    everySeconds: secondsFlag(flags, 'every', pingSeconds.usual, pingSeconds.min, pingSeconds.max),
  }
}

/** `shoal notify add`. */
export async function add(call: ClientCall<readonly [string], NotifyAddFlags>): Promise<number> {
  const {
    client,
    args,
    context: { out },
  } = call
  const url = (args[0] === '-' ? savedText(await buffer(process.stdin)) : args[0]).trim()
  // This refuses users who are not administrators, and clusters that would send nothing.
  await fetchHistory(client)
  const existing = await readReceivers(client)
  const taken = existing.map(({ name }) => name)
  const settings = settingsOf(url, call, taken)
  const { name, type } = settings
  const fault = faultOf(settings)
  if (fault !== undefined) refuse(fault)
  if (!/^[a-z\d]([a-z\d-]{0,38}[a-z\d])?$/.test(name))
    refuse('a name has up to 40 lowercase letters, digits and hyphens')
  if (taken.includes(name)) refuse(`the name ${name} is taken`)
  const same = existing.find((one) => one.url === url && one.type === type && one.to.join() === settings.to.join())
  if (same !== undefined) refuse(`it already exists as ${same.name}`)
  if (existing.length >= maxReceivers) refuse(`a cluster can have at most ${maxReceivers} receivers`)
  await client.resource(secrets).create(secretOf(settings))
  out(`Added the receiver ${name} (${type}, ${destinationOf(settings)}). To try it: shoal notify test ${name}`)
  return 0
}

function statusOf(receiver: Receiver, delivery: Delivery | undefined): string {
  const fault = faultOf(receiver)
  if (fault !== undefined) return `invalid: ${fault}`
  if (receiver.silentUntilMs > Date.now()) return `silent until ${localTime(receiver.silentUntilMs)}`
  if (delivery === undefined) return 'nothing sent yet'
  return delivery.failure === '' ? 'ok' : `failing since ${localTime(delivery.atMs)}: ${delivery.failure}`
}

/** `shoal notify list`. */
export async function list({ client, flags, context: { out } }: ClientCall<readonly [], JsonFlag>): Promise<number> {
  const { deliveries } = await fetchHistory(client)
  const byReceiver = new Map(deliveries.map((delivery) => [delivery.receiver, delivery]))
  const rows = (await readReceivers(client)).map((receiver) => ({
    name: receiver.name,
    type: receiver.type,
    destination: destinationOf(receiver),
    every: receiver.type === 'ping' ? inSingleUnit(receiver.everySeconds * 1000) : undefined,
    status: statusOf(receiver, byReceiver.get(receiver.id)),
  }))
  const cells = rows.map((row) => Object.values(row).map((cell) => plainLine(cell ?? '-')))
  if (flags.json === true) out(JSON.stringify(rows, null, 2))
  else if (rows.length === 0) out('The cluster has no receivers. Add one with `shoal notify add URL`.')
  else out(table([['NAME', 'TYPE', 'DESTINATION', 'EVERY', 'STATUS'], ...cells]).join('\n'))
  return 0
}

/** `shoal notify test`. */
export async function test({ client, args, context: { out } }: ClientCall<readonly [string?]>): Promise<number> {
  const tryOne = async ({ name }: Receiver): Promise<boolean> => {
    const { sender, failure } = await askThrough(client, controlRoutes.testReceiver.request({ body: { name } }))
    out(plainLine(failure === '' ? `${name}: sent by ${sender}` : `${name}: failed on ${sender}: ${failure}`))
    return failure === ''
  }
  const outcomes = await Promise.all((await chosenReceivers(client, args[0])).map(tryOne))
  return outcomes.includes(false) ? 1 : 0
}

/** `shoal notify remove`. */
export async function remove({
  client,
  args: [wanted],
  context: { out },
}: ClientCall<readonly [string]>): Promise<number> {
  await chosenReceivers(client, wanted)
  await client.resource(secrets).delete(receiverPrefix + wanted, receiverNamespace)
  out(`Removed the receiver ${wanted}.`)
  return 0
}

/** `shoal notify silence`. */
export async function silence({
  client,
  args: [duration, wanted],
  context: { out },
}: ClientCall<readonly [string, string?]>): Promise<number> {
  const forMs = duration === 'off' ? 0 : durationMs(duration)
  if (forMs === undefined || forMs > maxSilenceMs)
    throw badArgument.make({
      argument: duration,
      expected: `a duration of up to ${inSingleUnit(maxSilenceMs)}, or off`,
    })
  const untilMs = Date.now() + forMs
  for (const { name, type, silentUntilMs } of await chosenReceivers(client, wanted)) {
    if (type === 'ping') {
      out(`${name}: pings continue`)
      continue
    }
    if (forMs > 0 || silentUntilMs > untilMs)
      await client.resource(secrets).patch(receiverPrefix + name, receiverNamespace, silencePatch(untilMs))
    out(forMs > 0 ? `${name}: silent until ${localTime(untilMs)}` : `${name}: not silent`)
  }
  return 0
}
