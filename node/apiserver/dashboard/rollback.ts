// The dashboard's button for `shoal rollback`. The peer runs the rollback, so that closing the page does not leave it
// half done. It has no rights of its own: each of its requests carries the user's credentials through authentication,
// RBAC and the audit log.
import { randomUUID } from 'node:crypto'
import { AssertionError } from '../../../protocol/base/assert.ts'
import type { Clock } from '../../base/clock.ts'
import { ShoalError } from '../../base/errors.ts'
import { createClient } from '../../client/client.ts'
import { ApiError } from '../../client/errors.ts'
import { valueOf } from '../../client/http-answers.ts'
import type { ApiRequest, Transport } from '../../client/types.ts'
import { rollBack } from '../../deploy/history/rollback.ts'
import { servicesUnwell } from '../../deploy/rollout/errors.ts'
import { defaultTimeoutMs } from '../../deploy/rollout/limits.ts'
import { patientTransport } from '../../deploy/rollout/patient-transport.ts'
import { dnsLabel } from '../../objects/names.ts'
import { BodyTooLarge, type Exchange } from '../exchange.ts'
import type { Bearer } from '../team/authenticator.ts'
import { say } from './answers.ts'
import { sessionAuthorization } from './session.ts'

/** What a rollback needs of the API server. */
export interface RollbackDeps {
  readonly clock: Clock
  readonly serveApi: (exchange: Exchange) => Promise<void>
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
  if (expiresMs - clock.wallMs() < defaultTimeoutMs)
    return say(exchange, 409, 'Your session could end before the rollback does. Sign in again first.')
  if (busyUsers.has(user.name)) return say(exchange, 409, 'Your previous rollback is still running.')
  // The page shows the progress by watching the objects.
  const silent = (): void => undefined
  const rollout = {
    client: createClient(patientTransport(transportOf(deps, exchange), clock, silent)),
    clock,
    say: silent,
    explain: () => Promise.resolve(),
    holder: `${user.name} in the dashboard (${randomUUID().slice(0, 8)})`,
    signal: new AbortController().signal,
  }
  busyUsers.add(user.name)
  try {
    const { unwell } = await rollBack(namespace, rollout, { revision })
    if (unwell.length > 0) throw servicesUnwell.make({ services: unwell })
    return say(exchange, 200, `${namespace} runs revision ${revision}.`)
  } catch (error) {
    if (error instanceof ApiError) return say(exchange, error.code, error.message)
    if (error instanceof ShoalError) return say(exchange, 409, `${error.message}. ${error.remedy}`)
    throw error
  } finally {
    busyUsers.delete(user.name)
  }
}
