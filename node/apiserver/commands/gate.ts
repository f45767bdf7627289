// Decides whether a request may use a route of the control socket, beyond what RBAC says of its name, and passes it to
// the daemon. A wildcard in a role that was written for something else must not give anybody a backup or a token.
import { type ControlCaller, controlPrefix, type RouteAccess } from '../../base/control.ts'
import { ApiError } from '../../client/errors.ts'
import type { ClientCertificate } from '../../identity/authentication.ts'
import { credentialOf } from '../../identity/credentials.ts'
import { isAdministrator } from '../../identity/rbac.ts'
import { mastersGroup } from '../../identity/users.ts'
import type { Answer, Call } from '../call.ts'
import { isOwnPage, sessionToken } from '../dashboard/session.ts'
import { decodeSegment } from '../request-info.ts'
import type { Rest } from '../rest.ts'
import { forbiddenPath, noSuchResource } from '../status.ts'
import { openRouteOf } from './routes.ts'

/** A request that may use its route. */
export interface AllowedCommand {
  readonly call: Call
  /** As the control socket names it. */
  readonly route: string
  /** What the route's `*` matched. */
  readonly argument: string
  readonly caller: ControlCaller
}

/** Answers as the control socket would. */
export type RunCommand = (command: AllowedCommand) => Promise<Answer>

/** What the gate needs of the API server. */
export interface GateDeps {
  readonly rest: Pick<Rest, 'rbac' | 'storage'>
  readonly routes: readonly RouteAccess[]
  readonly run: RunCommand | undefined
}

/** Any page can make a browser send its client certificate, and a script on the dashboard has its session. */
function isFromBrowser({ headers = {} }: Call): boolean {
  return headers.origin !== undefined || headers['sec-fetch-site'] !== undefined || sessionToken(headers) !== undefined
}

/** Only the dashboard's own pages have the session's signature. With a certificate, it could be another user. */
function isFromDashboard({ headers = {} }: Call, certificate: ClientCertificate | undefined): boolean {
  return certificate === undefined && isOwnPage(headers) && sessionToken(headers) !== undefined
}

/** The certificate itself counts: impersonation, a session and an OpenID provider can all claim the group. */
function isOwner({ user, headers = {} }: Call, certificate: ClientCertificate | undefined): boolean {
  if (certificate === undefined || headers['impersonate-user'] !== undefined) return false
  return certificate.commonName === user.name && certificate.organizations.includes(mastersGroup)
}

/** Brings this peer's copy up to date if there is a quorum: rights may have been revoked through another peer. */
async function catchUp({ storage }: GateDeps['rest'], route: RouteAccess, caller: ControlCaller): Promise<void> {
  if (route.needsQuorum) return storage.freshForWrite()
  try {
    await storage.fresh()
  } catch (error) {
    // The owner needs `doctor` and `backup` most on a peer that is behind or whose disk is full.
    if (!caller.isOwner || !(error instanceof ApiError)) throw error
  }
}

/** Answers a request below /shoal/control that RBAC has allowed. Throws 403, and 503 if this peer cannot tell. */
export async function answerCommand(
  { rest, routes, run }: GateDeps,
  call: Call,
  certificate: ClientCertificate | undefined,
): Promise<Answer> {
  if (run === undefined) throw noSuchResource()
  const path = call.path.slice(controlPrefix.length)
  const route = openRouteOf(routes, call.method, path)
  if (route === undefined) throw forbiddenPath(`${call.method} ${path} is not served through the API: run it on a node`)
  if (isFromBrowser(call) && !(route.isForDashboard === true && isFromDashboard(call, certificate)))
    throw forbiddenPath('commands are not accepted from browsers or dashboard sessions')

  const caller = { name: call.user.name, isOwner: isOwner(call, certificate), credential: credentialOf(call.user) }
  await catchUp(rest, route, caller)
  const who = `User ${JSON.stringify(caller.name)}`
  if (route.access !== 'reader' && !isAdministrator(call.user, rest.rbac))
    throw forbiddenPath(`${who} is not an administrator of the cluster`)
  if (route.access === 'owner' && !caller.isOwner)
    throw forbiddenPath(`${who} did not sign in with the admin certificate, which this command needs`)

  const argument = route.name.endsWith('*') ? decodeSegment(path.slice(path.lastIndexOf('/') + 1)) : ''
  return run({ call, route: route.name, argument, caller })
}
