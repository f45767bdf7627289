// Finds out who makes a request: a client certificate of the cluster's authority, a token, or nobody.
// A wrong token is refused; it never falls back to being anonymous. What the user may do is not asked here.
// Source: Kubernetes documentation, "Authenticating" (X509 client certificates, service account tokens, anonymous).
import type { X509Certificate } from 'node:crypto'
import type { CertificateNames } from './certificates.ts'
import { certificateFacts } from './credentials.ts'
import { tokenIssuer } from './tokens.ts'
import { anonymousUser, authenticated, nodesGroup } from './users.ts'
import type { User } from './users.ts'

/** The subject of a client certificate, as far as the TLS layer has verified it. */
export interface ClientCertificate {
  readonly commonName: string
  /** As in CertificateNames. */
  readonly alternativeNames?: string | undefined
  readonly organizations: readonly string[]
  /** The user's uid, if the subject has one. */
  readonly uid?: string | undefined
  /** SHA-256 of the whole of it, in hex. */
  readonly fingerprint?: string | undefined
  /** When it ends, in ms since 1970. */
  readonly expiresMs: number
  /** The whole of it; left out where nobody has verified it. */
  readonly x509?: X509Certificate | undefined
  /** No authority of the cluster has signed it: it says nothing, and whoever shows it and nothing better is refused. */
  readonly isUnverified?: boolean
}

export interface Credentials {
  readonly certificate: ClientCertificate | undefined
  /** The Authorization header. */
  readonly authorization: string | undefined
}

/** Whether the machine whose certificate this is belongs to the cluster now. */
export type IsMember = (certificate: CertificateNames) => boolean

/** Why a person's certificate counts no more; undefined if it does. */
export type JudgePerson = (certificate: ClientCertificate & { readonly x509: X509Certificate }) => string | undefined

/**
 * Why a certificate counts no more, though it is valid for months: its machine was removed, or `judge` says so of a person's. Undefined for
 * those that do. The certificate with which a machine serves is none to ask with.
 */
export function outdated(certificate: ClientCertificate | undefined, isMember: IsMember, judge: JudgePerson = () => undefined): string | undefined {
  if (certificate === undefined) return undefined
  if (!certificate.organizations.includes(nodesGroup)) return certificate.x509 === undefined ? undefined : judge({ ...certificate, x509: certificate.x509 })
  const { commonName, alternativeNames } = certificate
  return isMember({ commonName, alternativeNames }) ? undefined : `the certificate of ${commonName} is of no machine that belongs to the cluster now`
}

/** Finds whom a token stands for. */
export interface TokenReader {
  verify(token: string, audiences: readonly string[]): Promise<{ readonly user: User; readonly audiences: readonly string[] } | undefined>
}

/** Whom a verified certificate names. */
export function certificateUser({ commonName, organizations, uid, fingerprint, alternativeNames }: ClientCertificate): User {
  const extra = fingerprint === undefined ? {} : { extra: certificateFacts(fingerprint, alternativeNames) }
  return authenticated({ name: commonName, groups: organizations, ...(uid === undefined ? {} : { uid }), ...extra })
}

/** The user, or undefined when the credentials are wrong. A certificate comes before a token, as in the reference. */
export async function authenticate(credentials: Credentials, tokens: TokenReader): Promise<User | undefined> {
  const { certificate, authorization } = credentials
  if (certificate !== undefined && certificate.commonName !== '') return certificateUser(certificate)
  const nobody = certificate?.isUnverified === true ? undefined : anonymousUser
  const [scheme = '', token = ''] = (authorization ?? '').trim().split(/\s+/)
  if (scheme.toLowerCase() !== 'bearer' || token === '') return nobody
  return (await tokens.verify(token, [tokenIssuer]))?.user
}
