// Certificates that the cluster has signed for people, by their fingerprints in the agreed state. After a rotation of
// the keys nothing counts that the old authority has signed, but these: whoever once had its key can sign what he
// likes, and cannot have had it agreed. Those that a removed machine asked for end with it, since they may lie on its
// disk.
import { createHash, X509Certificate } from 'node:crypto'
import type { PeerId } from '../../../protocol/base/ids.ts'
import { isUntrustedGuest } from '../../../protocol/base/roles.ts'
import type { Transaction } from '../../../protocol/message/transaction.ts'
import { askedBy, certificatesIn } from '../../identity/certificates.ts'
import { certificateId, fingerprintId, type IssuedRecord } from '../../identity/credentials.ts'
import type { StateReader, StoredValue } from '../../store/types.ts'
import { expiredAtOnce, issuedMost } from '../limits.ts'
import { parseObject, putJson, readPeer, removedKeyOf } from '../records.ts'

/** An `IssuedRecord` for each, by its fingerprint. */
export const issuedPrefix = '/shoal/certificates/'

/** SHA-256 of a certificate's bytes, hex. */
export const fingerprintOf = (certificate: X509Certificate): string =>
  createHash('sha256').update(certificate.raw).digest('hex')

/** The record of a certificate that `authority` has signed for `peer`. */
export function describeCertificate(
  certificate: X509Certificate,
  authority: X509Certificate,
  peer: PeerId,
): IssuedRecord {
  return {
    id: certificateId(certificate),
    user: /^CN=(.+)$/m.exec(certificate.subject)?.[1] ?? '',
    expiresMs: certificate.validToDate.getTime(),
    askedBy: peer,
    authority: fingerprintOf(authority),
  }
}

/**
 * Notes a certificate (PEM) that was signed for a person a moment ago, and forgets those that have expired, and the
 * first to expire of too many.
 */
export function issuedTransaction(
  store: StateReader,
  certificatePem: string,
  authorityPem: string,
  peer: PeerId,
  nowMs: number,
): Transaction {
  const certificate = new X509Certificate(certificatePem)
  const record = describeCertificate(certificate, new X509Certificate(authorityPem), peer)
  const endOf = (row: StoredValue): number => issuedRecord(row)?.expiresMs ?? 0
  const known = store.range(issuedPrefix).items
  // Who makes one a minute loses the oldest at the next rotation of the keys, not before.
  const surplus =
    known.length < issuedMost
      ? []
      : known.toSorted((a, b) => endOf(a) - endOf(b)).slice(0, known.length - issuedMost + 1)
  const forgotten = new Set([...surplus, ...known.filter((stored) => endOf(stored) < nowMs)].slice(0, expiredAtOnce))
  return {
    conditions: [],
    writes: [
      putJson(issuedPrefix + fingerprintOf(certificate), record),
      ...[...forgotten].map(({ key }) => ({ kind: 'delete' as const, key })),
    ],
  }
}

/** All certificates of people that were noted. */
export const readIssued = (store: StateReader): readonly IssuedRecord[] =>
  store
    .range(issuedPrefix)
    .items.map(issuedRecord)
    .filter((record) => record !== undefined)

function issuedRecord(row: StoredValue | undefined): IssuedRecord | undefined {
  if (row === undefined) return undefined
  // Records of 0.2.0 have no ID.
  const ownId = fingerprintId(row.key.slice(issuedPrefix.length))
  const { id = ownId, user, expiresMs, askedBy: peer, authority } = parseObject(row.value) ?? {}
  if (
    typeof id !== 'string' ||
    typeof user !== 'string' ||
    typeof expiresMs !== 'number' ||
    typeof peer !== 'string' ||
    typeof authority !== 'string'
  )
    return undefined
  return { id, user, expiresMs, askedBy: peer, authority }
}

/**
 * Whether what a peer had signed for people ends: it was removed by others, and may be in anybody's hands. One that
 * joined anew has been several peers.
 */
function isLost(store: Pick<StateReader, 'get'>, peer: PeerId): boolean {
  const { lost, by } = parseObject(store.get(removedKeyOf(peer))?.value) ?? {}
  return lost === true || (typeof by === 'string' && by !== peer && isLost(store, by))
}

/** The same with the next rotation of the keys: that ends what a guest had signed while it was a full peer, too. */
const endsWithKeys = (store: Pick<StateReader, 'get'>, peer: PeerId): boolean =>
  isLost(store, peer) || isUntrustedGuest(readPeer(store, peer))

/** All that were noted and hold. */
export const readHeld = (store: StateReader): readonly IssuedRecord[] =>
  readIssued(store).filter(({ askedBy: peer }) => !isLost(store, peer))

/** Those that were noted, and those of `seen`, that {@link judgeOfPeople} accepts under these authorities (PEM). */
export function acceptedCertificates(
  store: StateReader,
  seen: readonly IssuedRecord[],
  authorities: Record<'present' | 'former', string>,
): readonly IssuedRecord[] {
  const present = certificatesIn(authorities.present).map(fingerprintOf)
  const former = certificatesIn(authorities.former).map(fingerprintOf)
  const noted = readIssued(store)
  return [
    ...[...seen, ...noted].filter((one) => present.includes(one.authority) && !isLost(store, one.askedBy)),
    ...noted.filter((one) => former.includes(one.authority) && !endsWithKeys(store, one.askedBy)),
  ]
}

/** Those of these authorities (PEM, each) that a person's certificate still needs. */
export function neededAuthorities(
  store: StateReader,
  authorities: readonly string[],
  nowMs: number,
): readonly string[] {
  const needed = new Set(
    readIssued(store)
      .filter((record) => record.expiresMs >= nowMs && !endsWithKeys(store, record.askedBy))
      .map(({ authority }) => authority),
  )
  return [...new Set(authorities)].filter((pem) => needed.has(fingerprintOf(new X509Certificate(pem))))
}

/** What a connection's certificate says of the person behind it. */
export interface PersonCertificate {
  /** As in CertificateNames. */
  readonly alternativeNames?: string | undefined
  readonly x509: X509Certificate
}

/**
 * Tells why a person's certificate counts no more, though an authority has signed it and it has not expired; undefined
 * for those that do. `former`: authorities (PEM) that were replaced. Each request asks, so what a certificate was
 * signed by is found once.
 */
export function judgeOfPeople(
  store: StateReader,
  former: () => string,
): (certificate: PersonCertificate) => string | undefined {
  const signers = new WeakMap<X509Certificate, { readonly former: string; readonly isFormer: boolean }>()
  const isFormer = (certificate: X509Certificate): boolean => {
    const present = former()
    const known = signers.get(certificate)
    if (known?.former === present) return known.isFormer
    const found = certificatesIn(present).some(
      (authority) => certificate.checkIssued(authority) && certificate.verify(authority.publicKey),
    )
    signers.set(certificate, { former: present, isFormer: found })
    return found
  }
  return ({ alternativeNames, x509 }) => {
    const peer = askedBy(alternativeNames)
    if (peer !== undefined && isLost(store, peer))
      return 'the certificate was made by a machine that was removed; `shoal kubeconfig` makes a new one'
    if (!isFormer(x509)) return undefined
    const note = issuedRecord(store.get(issuedPrefix + fingerprintOf(x509)))
    if (note !== undefined && !endsWithKeys(store, note.askedBy)) return undefined
    return 'the certificate was signed by keys that were replaced; `shoal kubeconfig` makes a new one'
  }
}
