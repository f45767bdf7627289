// The dashboard's button for `shoal rollback`. The peer runs the rollback, so that closing the page does not leave it
// half done. It has no rights of its own: each of its requests carries the user's credentials through authentication,
// RBAC and the audit log.
import { randomUUID } from 'node:crypto'
import { AssertionError } from '../../../protocol/base/assert.ts'
import type { Clock } from '../../base/clock.ts'
import { ShoalError } from '../../base/errors.ts'
import { ApiError } from '../../client/errors.ts'
import { valueOf } from '../../client/http-answers.ts'
import type { ApiRequest, Transport } from '../../client/types.ts'
import { dnsLabel } from '../../objects/names.ts'
import { BodyTooLarge, type Exchange } from '../exchange.ts'
import type { Bearer } from '../team/authenticator.ts'
import { say } from './answers.ts'
import { sessionAuthorization } from './session.ts'

/** One rollback of a project. */
export interface RollbackOrder {
  readonly namespace: string
  readonly revision: number
  /** Who holds the project's lock meanwhile. */
  readonly holder: string
}

/** The feature that rolls projects back. */
export interface Rollback {
  /** How long one may take. */
  readonly timeoutMs: number
  /** Rejects with an ApiError or a ShoalError unless the revision runs. */
  run(order: RollbackOrder, transport: Transport, clock: Clock): Promise<void>
}

/** What a rollback needs of the API server. */
export interface RollbackDeps {
  readonly clock: Clock
  readonly serveApi: (exchange: Exchange) => Promise<void>
  readonly loadRollback: () => Promise<Rollback>
}

/** Users for whom this peer runs a rollback. Each gets one at a time. */
const busyUsers = new Set<string>()

/** Sends requests as the sender of `origin`. They are one change for `shoal undo`. */
function transportOf({ serveApi }: RollbackDeps, origin: Exchange): Transport {
  const headers = {
    accept: 'application/json',
    authorization: sessionAuthorization(origin.headers),
    'user-agent': origin.headers['user-agent'],
    'kubectl-session': randomUUID(),
  }
  const send = async ({
    method,
    path,
    query,
    contentType = 'application/json',
    body,
  }: ApiRequest): Promise<unknown> => {
    const sent = Buffer.from(body === undefined ? '' : JSON.stringify(body))
    const received: Uint8Array[] = []
    let status = 500
    await serveApi({
      method,
      target: `${path}?${new URLSearchParams(query).toString()}`,
      headers: { ...headers, 'content-type': contentType },
      certificate: origin.certificate,
      connection: origin.connection ?? '',
      signal: () => new AbortController().signal,
      onGone: () => undefined,
      body: (limitBytes) => (sent.length > limitBytes ? Promise.reject(new BodyTooLarge()) : Promise.resolve(sent)),
      async *pieces() {
        yield sent
      },
      respond: (code, _headers, parts) => {
        status = code
        received.push(Buffer.concat(parts))
      },
      begin: (code) => {
        status = code
        const take = (parts: readonly Uint8Array[]): Promise<boolean> => {
          received.push(Buffer.concat(parts))
          return Promise.resolve(true)
        }
        return { write: (bytes) => take([bytes]), send: take, end: () => undefined }
      },
    })
    return valueOf(status, Buffer.concat(received).toString())
  }
  const watch = (): never => {
    throw new AssertionError('a rollback does not watch')
  }
  return { send, watch }
}

/** Answers the request when the rollback has ended. Returns the HTTP status. */
export async function answerRollback(
  deps: RollbackDeps,
  exchange: Exchange,
  { user, expiresMs }: Bearer,
  { namespace, revision }: { readonly namespace: unknown; readonly revision: unknown },
): Promise<number> {
  const { clock } = deps
  if (typeof namespace !== 'string' || dnsLabel(namespace).length > 0 || typeof revision !== 'number')
    return say(exchange, 400, 'A rollback needs a namespace and the number of a revision.')
  const rollback = await deps.loadRollback()
  if (expiresMs - clock.wallMs() < rollback.timeoutMs)
    return say(exchange, 409, 'Your session could end before the rollback does. Sign in again first.')
  if (busyUsers.has(user.name)) return say(exchange, 409, 'Your previous rollback is still running.')
  const holder = `${user.name} in the dashboard (${randomUUID().slice(0, 8)})`
  busyUsers.add(user.name)
  try {
    await rollback.run({ namespace, revision, holder }, transportOf(deps, exchange), clock)
    return say(exchange, 200, `${namespace} runs revision ${revision}.`)
  } catch (error) {
    if (error instanceof ApiError) return say(exchange, error.code, error.message)
    if (error instanceof ShoalError) return say(exchange, 409, `${error.message}. ${error.remedy}`)
    throw error
  } finally {
    busyUsers.delete(user.name)
  }
}
