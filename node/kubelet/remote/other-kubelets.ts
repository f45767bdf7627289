// How this peer speaks to the kubelets of the others: by their Node's address, with its own node certificate, checked against
// the cluster's authority. Used for logs and exec, for spreading images and having them, for packages of Shoal, and to learn that an endpoint is out
// everywhere.
import { createWriteStream } from 'node:fs'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { dirname } from 'node:path'
import { finished, type Readable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { type KubeletConnections, type KubeletEndpoint, requestTo } from '../../apiserver/kubelets/kubelet-connection.ts'
import { type Clock, delay } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import type { MembershipView, MemberView } from '../../base/views.ts'
import { peerImageRefused } from '../errors.ts'
import type { PulledImageRequest } from '../images/types.ts'
import { receivedDiskShare } from '../limits.ts'
import { freeBytes, upTo } from '../../platform/disk-room.ts'
import { otherPeerFailed } from './errors.ts'
import { imageAskedPeers, imageAskTimeoutMs, imageSendTimeoutMs, keepAliveMs } from './limits.ts'

export interface CallOptions {
  readonly method: 'GET' | 'POST'
  readonly path: string
  readonly timeoutMs: number
  readonly stream?: Readable
  /** Ends the request, and its answer. */
  readonly signal?: AbortSignal
}

/** The begin of a kubelet's answer, whatever its status. Throws SHOAL_OTHER_PEER_FAILED. */
function openKubelet(node: string, at: KubeletEndpoint, options: CallOptions): Promise<IncomingMessage> {
  return new Promise((resolve, reject) => {
    const fail = (reason: string, cause?: unknown): void => reject(otherPeerFailed.make({ peer: node, reason }, cause))
    const outgoing = request(
      { ...requestTo(at), method: options.method, path: options.path, timeout: options.timeoutMs, signal: options.signal },
      resolve,
    )
    outgoing.setSocketKeepAlive(true, keepAliveMs)
    outgoing.on('timeout', () => outgoing.destroy(new RangeError(`no response within ${options.timeoutMs} ms`)))
    outgoing.on('error', (error) => fail(error.message, error))
    if (options.stream === undefined) outgoing.end()
    else {
      // Otherwise the kubelet would wait for the rest of an upload that was interrupted.
      finished(options.stream, (error) => error instanceof Error && outgoing.destroy(error))
      options.stream.pipe(outgoing)
    }
  })
}

async function bodyOf(node: string, response: IncomingMessage): Promise<string> {
  const chunks: Buffer[] = []
  try {
    for await (const chunk of response) chunks.push(chunk)
  } catch (error) {
    throw otherPeerFailed.make({ peer: node, reason: messageOf(error) }, error)
  }
  const text = Buffer.concat(chunks).toString()
  if ((response.statusCode ?? 500) < 300) return text
  throw otherPeerFailed.make({ peer: node, reason: text.trim() || `status ${response.statusCode}`, hasAnswered: true })
}

/** One request to a kubelet; answers the body of a success. Throws SHOAL_OTHER_PEER_FAILED. */
export async function callKubelet(node: string, at: KubeletEndpoint, options: CallOptions): Promise<string> {
  return bodyOf(node, await openKubelet(node, at, options))
}

/** The same for an answer that is too long to be kept in memory: its bytes as they come. What breaks off ends with an error. */
export async function readKubelet(node: string, at: KubeletEndpoint, options: CallOptions): Promise<Readable> {
  const response = await openKubelet(node, at, options)
  if (response.statusCode !== 200) await bodyOf(node, response)
  return response
}

/** What it takes to find one of the live peers that has something. */
export type AskingDeps = Pick<WithdrawalDeps, 'membership' | 'find' | 'self'> & {
  readonly below: (bound: number) => number
  /** Whether a peer is known to have it. Those are asked first. */
  readonly isLikely?: (peer: string) => boolean
  /** Room on the disk of a folder; what the disk says unless a test knows better. */
  readonly freeBytes?: (folder: string) => Promise<number>
}

function imagePath(image: string, pulled: PulledImageRequest | undefined): string {
  const query = new URLSearchParams({ name: image })
  if (pulled !== undefined) query.set('architecture', pulled.architecture)
  for (const proof of pulled?.proofs ?? []) query.append('proof', proof)
  return `/shoal/image?${query.toString()}`
}

/** Writes an archive of an image that was loaded by hand, or `pulled`, on another live peer into `file`; false when none that was asked has it. Throws SHOAL_PEER_IMAGE_REFUSED if it is too large. */
export const imageFromPeers = (deps: AskingDeps, image: string, file: string, pulled?: PulledImageRequest): Promise<boolean> =>
  fromPeers(deps, imagePath(image, pulled), file, (peer, reason) => peerImageRefused.make({ image, reason: `${peer} sent ${reason}` }))

/** The same of a package of Shoal, by its hash. */
export const packageFromPeers = (deps: AskingDeps, hash: string, file: string): Promise<boolean> =>
  fromPeers(deps, `/shoal/package?hash=${hash}`, file, (peer, reason) => otherPeerFailed.make({ peer, reason: `it sent ${reason}` }))

/**
 * Writes what another live peer answers at this path into `file`; false when none that was asked has it. They are asked one after another, from a place in the list that chance names, so that many newcomers do not ask the same one.
 */
async function fromPeers(deps: AskingDeps, path: string, file: string, tooLarge: (peer: string, reason: string) => Error): Promise<boolean> {
  const others = deps.membership.members().filter((member) => member.state === 'alive' && member.name !== deps.self)
  const first = others.length === 0 ? 0 : deps.below(others.length)
  const rank = ({ name }: MemberView): number => (deps.isLikely?.(name) === true ? 0 : 1)
  const inOrder = [...others.slice(first), ...others.slice(0, first)].toSorted((a, b) => rank(a) - rank(b))
  for (const { name } of inOrder.slice(0, imageAskedPeers)) {
    const at = deps.find(name)
    if (at === undefined) continue
    try {
      const response = await openKubelet(name, at, { method: 'GET', path, timeoutMs: imageAskTimeoutMs })
      if (response.statusCode !== 200) await bodyOf(name, response)
      response.socket.setTimeout(imageSendTimeoutMs)
      const mostBytes = Math.floor(await (deps.freeBytes ?? freeBytes)(dirname(file)) * receivedDiskShare)
      await pipeline(response, upTo(mostBytes, () => tooLarge(name, `more than the ${Math.round(mostBytes / 1_000_000)} MB available on the disk`)), createWriteStream(file))
      return true
    } catch (error) {
      // It does not have it, is older than the question, or died on the way: the next may have it.
      if (!otherPeerFailed.is(error) && !isConnectionLost(error)) throw error
    }
  }
  return false
}

const isConnectionLost = (error: unknown): boolean => error instanceof Error && 'code' in error && (error.code === 'ECONNRESET' || error.code === 'ERR_STREAM_PREMATURE_CLOSE')

/** A Pod that ends asks each of so many other machines; in a larger cluster it asks none. */
const withdrawalAskedMost = 32

/** There it waits so long after its own machine has let go of it: six times what a change takes to reach 99 of 100 machines. */
export const withdrawalSpreadMs = 3_000

export interface WithdrawalDeps {
  readonly membership: MembershipView
  readonly find: KubeletConnections['endpoint']
  readonly clock: Clock
  /** This node's own answer. */
  readonly own: (address: string, timeoutMs: number) => Promise<boolean>
  readonly self: string
}

/**
 * Resolves when no live peer's rules lead to the addresses any more, or after `timeoutMs`. A few peers are asked. Many are given the
 * time instead: to ask them would take a connection and a tunnel to each, for every Pod.
 */
export function endpointsWithdrawn(deps: WithdrawalDeps, addresses: readonly string[], timeoutMs: number): Promise<void> {
  const others = deps.membership.members().filter(({ name }) => name !== deps.self)
  return others.length > withdrawalAskedMost ? withdrawnByTime(deps, addresses, timeoutMs) : withdrawnByAnswers(deps, addresses, timeoutMs)
}

/** This machine's own rules show that the change of the endpoints is agreed, and on its way to all. */
async function withdrawnByTime({ clock, own }: WithdrawalDeps, addresses: readonly string[], timeoutMs: number): Promise<void> {
  const untilMs = clock.bootMs() + timeoutMs
  await Promise.all(addresses.map((address) => own(address, timeoutMs)))
  await delay(clock, Math.max(0, Math.min(withdrawalSpreadMs, untilMs - clock.bootMs())))
}

/**
 * A peer that cannot be asked counts as answered, and so does one that is suspected meanwhile: it is on its way out itself, and an ending
 * Pod must not wait for it.
 */
async function withdrawnByAnswers(deps: WithdrawalDeps, addresses: readonly string[], timeoutMs: number): Promise<void> {
  const { clock, membership, own, self } = deps
  const alive = (): readonly string[] => membership.members().filter((member) => member.state === 'alive' && member.name !== self).map(({ name }) => name)
  const untilMs = clock.bootMs() + timeoutMs
  const others = alive().map((name) => ({ name, gone: Promise.withResolvers<void>() }))
  let waitedFor = new Set(alive())
  const unfollow = membership.onChange(() => {
    waitedFor = new Set(alive())
    for (const { name, gone } of others) if (!waitedFor.has(name)) gone.resolve()
  })
  const leftMs = (name: string): number => (waitedFor.has(name) ? untilMs - clock.bootMs() : 0)
  const asks = [
    ...addresses.map((address) => own(address, timeoutMs)),
    ...others.map(({ name, gone }) => Promise.race([gone.promise, Promise.all(addresses.map((address) => endpointOut(deps, name, address, () => leftMs(name))))])),
  ]
  await new Promise<void>((resolve, reject) => {
    const timer = clock.after(timeoutMs, resolve)
    Promise.all(asks).then(() => resolve(), reject).finally(() => timer.cancel())
  }).finally(unfollow)
}

/** Asks one peer until it says that no rule of its own leads to the address, cannot be asked, or the time is over. */
async function endpointOut({ find }: WithdrawalDeps, name: string, address: string, leftMs: () => number): Promise<void> {
  for (let timeoutMs = leftMs(); timeoutMs > 0; timeoutMs = leftMs()) {
    const at = find(name)
    if (at === undefined) return
    try {
      // It waits for the change itself, and says after a second that it still waits.
      const answer = await callKubelet(name, at, { method: 'GET', path: `/shoal/endpoint-out?ip=${encodeURIComponent(address)}`, timeoutMs: timeoutMs + 100 })
      if (!answer.includes('"out":false')) return
    } catch (error) {
      if (!otherPeerFailed.is(error)) throw error
      return
    }
  }
}
