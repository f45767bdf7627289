// How `shoal` works on a follower: what takes the state is passed on to a holder, over the port of its kubelet, and
// answered there as if it had come to that one's control socket. Bodies and answers are streams, so backups, images and
// packages pass as well.
import type { ClientRequest, IncomingMessage } from 'node:http'
import { request } from 'node:https'
import { type KubeletEndpoint, requestTo } from '../apiserver/kubelets/kubelet-connection.ts'
import type { Clock } from '../base/clock.ts'
import { passphraseHeader, placeHeader } from '../base/control.ts'
import { messageOf } from '../base/errors.ts'
import type { Logger } from '../base/logger.ts'
import type { MembershipView } from '../base/views.ts'
import { controlRoutes } from '../control/routes.ts'
import type { ServeCommand } from '../kubelet/server/access.ts'
import { answerRequest, type ControlCall, type ControlRoutes, Relayed } from '../control/control-server.ts'
import { noHolder } from '../control/errors.ts'
import { otherPeerFailed } from '../kubelet/remote/errors.ts'
import { holderConnectMs, holdersTriedMost } from './limits.ts'
import { keepAliveMs } from '../kubelet/remote/limits.ts'

const isAboutCluster = (route: string): boolean =>
  Object.values(controlRoutes).some(({ name, scope }) => name === route && scope === 'cluster')

/** How a holder answers its followers. Its kubelet listens a moment before there are `routes`. */
export function commandsOfFollowers(routes: Promise<ControlRoutes>, logger: Logger): ServeCommand {
  const passedOn = routes.then((all) =>
    Object.fromEntries(Object.entries(all).filter(([route]) => isAboutCluster(route))),
  )
  return async (target, exchange) => answerRequest(await passedOn, target, exchange, logger)
}

export interface PassingDeps {
  /** Names of holders, in the order in which they are to be tried. */
  readonly holders: () => readonly string[]
  readonly endpoint: (holder: string) => KubeletEndpoint | undefined
  readonly membership: MembershipView
  readonly clock: Pick<Clock, 'after'>
}

/** A request of the command, as far as a holder needs it. */
export type Command = Pick<ControlCall, 'headers'> &
  Partial<Pick<ControlCall, 'stream'>> &
  NonNullable<ControlCall['line']>

const passedHeaders = ['content-type', 'content-length', passphraseHeader, placeHeader]

export class Passing {
  readonly #deps: PassingDeps

  constructor(deps: PassingDeps) {
    this.#deps = deps
  }

  /** Whether any holder may answer, as far as this machine knows. */
  isInReach(): boolean {
    const holders = this.#deps.holders()
    return this.#deps.membership
      .members()
      .some(({ name, state }) => holders.includes(name) && (state === 'alive' || state === 'suspect'))
  }

  /**
   * The answer of the first holder that takes the connection. No other is asked after that: the command may have been
   * done. `about` is the machine that it concerns, which is asked last. Throws SHOAL_NO_HOLDER,
   * SHOAL_OTHER_PEER_FAILED.
   */
  async pass(command: Command, about?: string): Promise<Relayed> {
    const holders = this.#deps.holders().toSorted((a, b) => Number(a === about) - Number(b === about))
    let why = 'none is known'
    for (const holder of holders.slice(0, holdersTriedMost)) {
      const outgoing = await this.#connect(holder, command)
      if (typeof outgoing !== 'string') return this.#send(holder, outgoing, command)
      why = `${holder}: ${outgoing}`
    }
    throw noHolder.make({ why })
  }

  /** A request of which nothing is sent yet, or why there is none. */
  #connect(holder: string, { method, target, headers = {} }: Command): Promise<ClientRequest | string> {
    const { endpoint, clock } = this.#deps
    const at = endpoint(holder)
    if (at === undefined) return Promise.resolve('its address is not known')
    const passed = Object.entries(headers).filter(([name]) => passedHeaders.includes(name))
    // Node sends no body with a DELETE unless it is told how.
    const framing = headers['transfer-encoding'] === undefined ? {} : { 'transfer-encoding': 'chunked' }
    // A holder that refuses before it has read a long body would close the connection over its own answer.
    const sent = { ...Object.fromEntries(passed), ...framing, connection: 'keep-alive' }
    const path = `/shoal/command?${new URLSearchParams({ target }).toString()}`
    const outgoing = request({ ...requestTo(at, false), method, path, headers: sent })
    outgoing.setSocketKeepAlive(true, keepAliveMs)
    const late = clock.after(holderConnectMs, () =>
      outgoing.destroy(new RangeError(`no connection within ${holderConnectMs} ms`)),
    )
    return new Promise<ClientRequest | string>((resolve) => {
      outgoing.on('error', (error) => resolve(messageOf(error)))
      // A connection whose certificate is refused has been destroyed by now, and the error follows.
      outgoing.once('socket', (socket) => socket.once('secureConnect', () => socket.destroyed || resolve(outgoing)))
    }).finally(() => late.cancel())
  }

  async #send(holder: string, outgoing: ClientRequest, { stream }: Command): Promise<Relayed> {
    const { membership } = this.#deps
    const unfollow = membership.onChange(() => {
      if (membership.members().some(({ name, state }) => name === holder && state === 'dead'))
        outgoing.destroy(new RangeError('it seems dead'))
    })
    outgoing.once('close', () => {
      unfollow()
      stream?.unpipe(outgoing).resume()
    })
    const answer = await new Promise<IncomingMessage>((resolve, reject) => {
      outgoing.once('response', resolve)
      outgoing.once('error', (error) => reject(otherPeerFailed.make({ peer: holder, reason: messageOf(error) }, error)))
      // The holder must not take a part of a body for all of it.
      stream?.once('error', (error) => outgoing.destroy(error)).pipe(outgoing)
      if (stream === undefined) outgoing.end()
    })
    const relayed = new Relayed(answer)
    // A refusal in words is the kubelet's: the control socket says all its errors in JSON.
    if (relayed.isOk || answer.headers['content-type'] === 'application/json') return relayed
    throw otherPeerFailed.make({ peer: holder, reason: (await relayed.text()).trim() })
  }
}
