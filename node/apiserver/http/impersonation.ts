// Acting as somebody else, as `kubectl --as` does. The real user must be allowed to impersonate each part of the wanted one: for all
// requests by the verb `impersonate`, or for some only by `impersonate:MODE` together with `impersonate-on:MODE:VERB` on what is asked for.
// Source: Kubernetes documentation, "User impersonation", with "Constrained impersonation".
import type { IncomingHttpHeaders } from 'node:http'
import { ApiError } from '../../client/errors.ts'
import { anonymousUser, authenticated, mastersGroup, nodesGroup, serviceAccountOf, serviceAccountUser, unauthenticatedGroup } from '../../identity/users.ts'
import type { User } from '../../identity/users.ts'
import { dnsSubdomain } from '../../objects/names.ts'
import { attributesOf } from '../access/authorizing.ts'
import type { Handler } from '../handler.ts'
import { decodeSegment, type RequestInfo, type ResourceRequest } from '../request-info.ts'
import { badRequest } from '../status.ts'

/** Whom somebody acts as. */
export interface Impersonation {
  readonly user: User
  /** The verb that has allowed it, unless that is the plain `impersonate`. */
  readonly constraint?: string
}

/** The request that is made in the other's name. */
export interface Impersonating {
  readonly headers: IncomingHttpHeaders
  readonly query: URLSearchParams
  readonly info: RequestInfo
}

type Mode = 'associated-node' | 'arbitrary-node' | 'serviceaccount' | 'user-info'

const authentication = 'authentication.k8s.io'
const extraPrefix = 'impersonate-extra-'
const nodePrefix = 'system:node:'

const headerText = (value: string | string[] | undefined): string => (Array.isArray(value) ? value[0] : value) ?? ''
const headerList = (value: string | string[] | undefined): readonly string[] => (value === undefined ? [] : Array.isArray(value) ? value : value.split(',').map((one) => one.trim()))

/** Every request is asked, so nothing is made on the way. */
function isImpersonating(headers: IncomingHttpHeaders): boolean {
  for (const name in headers) if (name.startsWith('impersonate-')) return true
  return false
}

function wantedUser(headers: IncomingHttpHeaders): User | undefined {
  if (!isImpersonating(headers)) return undefined
  const names = Object.keys(headers)
  const uid = headerText(headers['impersonate-uid'])
  const extra = names.filter((name) => name.startsWith(extraPrefix)).map((name) => [decodeSegment(name.slice(extraPrefix.length)), headerList(headers[name])] as const)
  const wanted = {
    name: headerText(headers['impersonate-user']),
    groups: headerList(headers['impersonate-group']),
    ...(uid === '' ? {} : { uid }),
    ...(extra.length === 0 ? {} : { extra: Object.fromEntries(extra) }),
  }
  return wanted.name === '' && isNameAlone(wanted) ? undefined : wanted
}

const isNameAlone = ({ uid, groups, extra }: User): boolean => uid === undefined && groups.length === 0 && extra === undefined

function nodeNamed(name: string): string | undefined {
  const node = name.slice(nodePrefix.length)
  return name.startsWith(nodePrefix) && dnsSubdomain(node).length === 0 ? node : undefined
}

function isPlainExtra([key, values]: readonly [string, readonly string[]]): boolean {
  const [, domain = ''] = /^([^/]+)\/.+$/.exec(key) ?? []
  return domain !== '' && dnsSubdomain(domain).length === 0 && key === key.toLowerCase() && !values.includes('')
}

/** The constrained ways in which `user` could act as `wanted`. Nodes and service accounts have nothing but their name there. */
function modesFor(user: User, wanted: User): readonly Mode[] {
  const node = nodeNamed(wanted.name)
  if (node === undefined && serviceAccountOf(wanted.name) === undefined) {
    const hasPlainGroups = !wanted.groups.includes(mastersGroup) && !wanted.groups.includes('')
    return hasPlainGroups && Object.entries(wanted.extra ?? {}).every(isPlainExtra) ? ['user-info'] : []
  }
  if (!isNameAlone(wanted)) return []
  if (node === undefined) return ['serviceaccount']
  const runsThere = serviceAccountOf(user.name) !== undefined && user.extra?.['authentication.kubernetes.io/node-name']?.join() === node
  return runsThere ? ['associated-node', 'arbitrary-node'] : ['arbitrary-node']
}

/** The parts of the wanted user, each as the request that must be allowed. */
function partsOf(wanted: User, mode: Mode | undefined): readonly ResourceRequest[] {
  const verb = mode === undefined ? 'impersonate' : `impersonate:${mode}`
  const group = mode === undefined ? '' : authentication
  const part = (resource: string, name: string, more: Partial<ResourceRequest> = {}): ResourceRequest =>
    ({ kind: 'resource', verb, group, version: 'v1', resource, subresource: '', namespace: '', name, rest: '', ...more })
  if (mode === 'associated-node') return [part('nodes', '*')]
  if (mode === 'arbitrary-node') return [part('nodes', wanted.name.slice(nodePrefix.length))]
  const account = serviceAccountOf(wanted.name)
  const extras = Object.entries(wanted.extra ?? {})
  return [
    account === undefined ? part('users', wanted.name) : part('serviceaccounts', account.name, { namespace: account.namespace }),
    ...wanted.groups.map((name) => part('groups', name)),
    ...(wanted.uid === undefined ? [] : [part('uids', wanted.uid, { group: authentication })]),
    ...extras.flatMap(([key, values]) => values.map((value) => part('userextras', value, { group: authentication, subresource: key }))),
  ]
}

/** With the groups that such a user has by himself. */
function completed(wanted: User, mode: Mode | undefined): User {
  const account = serviceAccountOf(wanted.name)
  if (account !== undefined && wanted.groups.length === 0) return { ...wanted, ...serviceAccountUser(account.namespace, account.name, wanted.uid) }
  if (wanted.name === anonymousUser.name) return { ...wanted, groups: [...new Set([...wanted.groups, unauthenticatedGroup])] }
  return authenticated(mode?.endsWith('-node') === true ? { ...wanted, groups: [nodesGroup] } : wanted)
}

/** Whom the request wants to act as; undefined if nobody. Throws 403 unless `user` may, and 400 if it names no user. */
export function impersonate(user: User, { headers, query, info }: Impersonating, handler: Pick<Handler, 'authorize'>): Impersonation | undefined {
  const wanted = wantedUser(headers)
  if (wanted === undefined) return undefined
  if (wanted.name === '') throw badRequest(`requested ${JSON.stringify({ ...wanted, name: undefined })} without impersonating a user name`)
  const refusalOf = (requests: readonly RequestInfo[]): ApiError | undefined => {
    try {
      for (const one of requests) handler.authorize({ user, query: new URLSearchParams() }, one)
      return undefined
    } catch (error) {
      if (error instanceof ApiError) return error
      throw error
    }
  }
  const refusal = refusalOf(partsOf(wanted, undefined))
  if (refusal === undefined) return { user: completed(wanted, undefined) }
  // A list of one object is asked for under that object's name.
  const asked = attributesOf(info, query.get('fieldSelector') ?? '')
  const request = info.kind === 'resource' && asked.kind === 'resource' ? { ...info, name: asked.name } : info
  const isAllowed = (mode: Mode): boolean => refusalOf([{ ...request, verb: `impersonate-on:${mode}:${info.verb}` }, ...partsOf(wanted, mode)]) === undefined
  const mode = modesFor(user, wanted).find(isAllowed)
  if (mode === undefined) throw refusal
  return { user: completed(wanted, mode), constraint: `impersonate:${mode}` }
}
