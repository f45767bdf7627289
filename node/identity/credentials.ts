// The IDs by which people's credentials are listed and revoked. A personal kubeconfig has a random one. A certificate
// has the start of its fingerprint, unless it names an ID itself: a renewed one names that of its predecessor.
import type { X509Certificate } from 'node:crypto'
import { kubeconfigFact } from '../objects/team/settings.ts'
import { credentialFact, nodesGroup, type User } from './users.ts'

const idChars = 12
const fingerprintPrefix = 'X509SHA256='
const namedIdFact = 'shoal.dev/certificate'

/** Named by the certificate that a command of root on a node keeps in memory. Those are neither listed nor revoked. */
export const rootCommandId = 'root'

/** The subject alternative name by which a certificate names its ID. */
export const idUrl = (id: string): string => `shoal://credential/${id}`

const namedId = (alternativeNames = ''): string | undefined =>
  /(?:^|, )URI:shoal:\/\/credential\/(\w+)/.exec(alternativeNames)?.[1]

const plainHex = (fingerprint: string): string => fingerprint.replaceAll(':', '').toLowerCase()

/** The ID of a certificate that names none. */
export const fingerprintId = (fingerprint: string): string => plainHex(fingerprint).slice(0, idChars)

/** The ID of a person's certificate. */
export const certificateId = ({ subjectAltName, fingerprint256 }: X509Certificate): string =>
  namedId(subjectAltName) ?? fingerprintId(fingerprint256)

/** What a user's `extra` says of their certificate. Dashboard sessions inherit it. */
export function certificateFacts(fingerprint: string, alternativeNames?: string): NonNullable<User['extra']> {
  const id = namedId(alternativeNames)
  const named = id === undefined ? {} : { [namedIdFact]: [id] }
  return { [credentialFact]: [fingerprintPrefix + plainHex(fingerprint)], ...named }
}

/** A user, also as objects of the API describe one. */
interface Requester extends Pick<User, 'through'> {
  readonly groups?: readonly string[] | undefined
  readonly extra?: { readonly [key: string]: readonly string[] | null } | undefined
}

/** The ID of the credential behind a user's request; undefined for nodes, Pods, root and an OpenID provider's users. */
export function credentialOf({ groups = [], extra = {}, through }: Requester): string | undefined {
  if (through !== undefined) return through
  const [named] = extra[kubeconfigFact] ?? extra[namedIdFact] ?? []
  if (named !== undefined) return named === rootCommandId ? undefined : named
  const [fact = ''] = extra[credentialFact] ?? []
  const isOfPerson = fact.startsWith(fingerprintPrefix) && !groups.includes(nodesGroup)
  return isOfPerson ? fingerprintId(fact.slice(fingerprintPrefix.length)) : undefined
}

/** What the cluster keeps of a person's certificate. */
export interface IssuedRecord {
  readonly id: string
  readonly user: string
  /** Milliseconds since 1970. */
  readonly expiresMs: number
  /** The peer that had it signed; empty if that is not known. */
  readonly askedBy: string
  /** Fingerprint of the authority that signed it. */
  readonly authority: string
}

/** What peers issue outside the API server. */
export interface PeerCredentials {
  /** Undefined unless one of the cluster's present authorities has signed it. */
  describe(certificate: X509Certificate): IssuedRecord | undefined
  /** Those recorded at their signing and those `seen` in use, unless a removal or a rotation has ended them. */
  certificates(seen: readonly IssuedRecord[]): readonly (IssuedRecord & { readonly node: string | undefined })[]
  invitationIds(): readonly string[]
  deleteInvitation(id: string): Promise<void>
}
