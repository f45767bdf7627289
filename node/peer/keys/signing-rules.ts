// What a peer may have signed for it. Who asks is proved by the connection; everything else is read in the agreed
// state, and nothing is believed of what the asker says about itself. Nobody has anything signed for another peer,
// except who lets a machine in: that one shows what the newcomer signed. Pure but for its reads.
import type { PeerId } from '../../../protocol/base/ids.ts'
import { joinProofLevel } from '../../../protocol/base/levels.ts'
import { isFollower } from '../../../protocol/base/roles.ts'
import type { NodeRequest } from '../../identity/certificates.ts'
import { readUnsigned, tokenRefusal } from '../../identity/tokens.ts'
import { clientSigner } from '../../identity/user-certificates.ts'
import type { StateReader } from '../../store/types.ts'
import { endpointsOf, hostsOf } from '../addresses.ts'
import { guestAddressesMost, guestsAddressesMost } from '../limits.ts'
import { isObject, parseObject, peerKeyOf, peerRecord, readPeers, type Json } from '../records.ts'
import { agreedLevel } from '../writes/feature-levels.ts'

/**
 * What may be asked for. `proof`: what a machine signed that joins, if the certificates are for it. Versions before
 * this one read `index` as the state to wait for.
 */
export type SignQuestion =
  | ({ readonly what: 'node'; readonly index: number; readonly proof?: Json | undefined } & NodeRequest)
  | { readonly what: 'administrator' | 'front-proxy'; readonly csr: string; readonly id?: string | undefined }
  | { readonly what: 'user'; readonly csr: string; readonly seconds: number | undefined }
  | { readonly what: 'token'; readonly keyId: string; readonly input: string }
  /** Nothing to sign: by which authorities certificates of the cluster are verified now. */
  | { readonly what: 'authorities' }

export interface RuleDeps {
  readonly store: StateReader
  /** Whether the newcomer of this request signed it and was let in for that by `member`. */
  readonly joined: (member: PeerId, request: NodeRequest, proof: Json) => boolean
}

/** Why `from` does not get this signed; undefined when it does. */
export function refusalOf(question: SignQuestion, from: PeerId, deps: RuleDeps, nowMs: number): string | undefined {
  const { store } = deps
  const asker = memberOf(store, from)
  if (asker === undefined) return 'it is no member of the cluster'
  if (question.what === 'authorities') return undefined
  if (question.what === 'node') return nodeRefusal(question, from, deps)
  if (question.what === 'administrator' && isFollower(asker)) return undefined
  if (asker.role !== 'peer') return `a ${asker.role} takes no part in what the cluster does`
  switch (question.what) {
    case 'administrator':
    case 'front-proxy':
      return undefined
    case 'user':
      return approvedSeconds(store, question.csr) === undefined ? 'nobody approved this request of a user' : undefined
    case 'token': {
      const token = readUnsigned(question.input)
      if (token?.keyId !== question.keyId) return 'this is no token of the cluster'
      return tokenRefusal(token, nowMs, (namespace, name) => accountUid(store, namespace, name))
    }
  }
}

function nodeRefusal(
  question: SignQuestion & { readonly what: 'node' },
  from: PeerId,
  { store, joined }: RuleDeps,
): string | undefined {
  const { peer, name, proof } = question
  if (memberOf(store, peer)?.name !== name) return `it is no member under the name ${name}`
  if (peer === from) return undefined
  const role = memberOf(store, from)?.role
  if (role !== 'peer') return `a ${role} lets nobody in`
  // Versions that know no proof may still let machines in.
  const isProven = proof === undefined ? agreedLevel(store) < joinProofLevel : joined(from, question, proof)
  return isProven ? undefined : `${name} did not ask for it`
}

const memberOf = (store: StateReader, peer: PeerId): ReturnType<typeof peerRecord> =>
  peerRecord(parseObject(store.get(peerKeyOf(peer))?.value))

/** Addresses and DNS names under which a member serves, and whether it serves the API. */
export interface ServingNames {
  readonly hosts: readonly string[]
  /** Of guests, which pass clients of the API on to a full peer. */
  readonly guests: readonly string[]
  readonly servesApi: boolean
}

/** What a member's certificates say, as the agreed table has it. */
export function namesOf(store: StateReader, peer: PeerId): ServingNames {
  const record = memberOf(store, peer)
  const own = hostsOf(record?.addresses ?? [])
  const nothing: ServingNames = { hosts: [], guests: [], servesApi: false }
  switch (record?.role) {
    case undefined:
      return nothing
    // Clients that trust the API at a guest's address must not take the guest for it. Its kubelet is asked for by its
    // name.
    case 'guest':
      return nothing
    case 'witness': {
      // It says itself where it is, and might say that it is where the API is.
      const others = new Set([
        ...sharedAddresses(store),
        ...readPeers(store)
          .filter(({ role }) => role !== 'witness')
          .flatMap(({ addresses, endpoints = [] }) => hostsOf([...addresses, ...endpoints])),
      ])
      return { ...nothing, hosts: own.filter((address) => !others.has(address)) }
    }
    case 'peer': {
      const outer = endpointsOf(record.endpoints ?? []).map(({ host }) => host)
      const hosts = new Set([...own, ...outer, ...sharedAddresses(store)])
      const guests = new Set(
        readPeers(store)
          .filter(({ role }) => role === 'guest')
          .flatMap(({ addresses, endpoints = [] }) =>
            hostsOf([...addresses, ...endpoints]).slice(0, guestAddressesMost),
          ),
      )
      return {
        hosts: [...hosts],
        guests: [...guests].filter((address) => !hosts.has(address)).slice(0, guestsAddressesMost),
        servesApi: true,
      }
    }
  }
}

/** The Service of the API for clients outside: each full peer answers under its addresses. */
export const sharedApiKey = '/registry/core/services/kube-system/shoal-api'

function sharedAddresses(store: StateReader): readonly string[] {
  const ingress = at(parseObject(store.get(sharedApiKey)?.value), 'status', 'loadBalancer')?.['ingress']
  return (Array.isArray(ingress) ? ingress : []).flatMap((one) =>
    isObject(one) && typeof one['ip'] === 'string' ? [one['ip']] : [],
  )
}

function accountUid(store: StateReader, namespace: string, name: string): string | undefined {
  const key = `/registry/core/serviceaccounts/${encodeURIComponent(namespace)}/${encodeURIComponent(name)}`
  const uid = at(parseObject(store.get(key)?.value), 'metadata')?.['uid']
  return typeof uid === 'string' ? uid : undefined
}

/** Requests for certificates of users, all of them: there are few, and they go within a day. */
export const userRequestsPrefix = '/registry/certificates.k8s.io/certificatesigningrequests/'

/** For how long somebody approved this request (PEM); 0 when it does not say, undefined when nobody did. */
export function approvedSeconds(store: StateReader, csr: string): number | undefined {
  for (const { value } of store.range(userRequestsPrefix).items) {
    const object = parseObject(value)
    const { request, signerName, expirationSeconds } = at(object, 'spec') ?? {}
    if (signerName !== clientSigner || typeof request !== 'string' || Buffer.from(request, 'base64').toString() !== csr)
      continue
    const conditions = at(object, 'status')?.['conditions']
    const types = (Array.isArray(conditions) ? conditions : []).map((condition) =>
      isObject(condition) ? condition['type'] : undefined,
    )
    if (types.includes('Approved') && !types.includes('Denied'))
      return typeof expirationSeconds === 'number' ? expirationSeconds : 0
  }
  return undefined
}

/** An object within an object, by its path. */
function at(object: Json | undefined, ...path: readonly string[]): Json | undefined {
  let found = object
  for (const field of path) {
    const next = found?.[field]
    found = isObject(next) ? next : undefined
  }
  return found
}
