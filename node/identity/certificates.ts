// Certificates of peers, their servers and their clients: what goes into each, signing, checking, and when to renew.
// Serving names are a fixed list plus the node's own names and addresses; nothing is taken from whoever connects.
// Who may have a certificate is decided elsewhere: here it is only made.
import { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { earlierNetwork } from '../base/cluster-network.ts'
import { apiAddressOf } from '../objects/services/fixed-addresses.ts'
import { loadX509, serialNumber, signatureAlgorithm, webKeys, type KeyedCertificate } from './ca.ts'
import { idUrl } from './credentials.ts'
import { certificateRefused, nodeNameInvalid } from './errors.ts'
import { adminLifeDays, alwaysMs, backdateMs, certificateLifeDays, nodeNameMaxChars, renewEarliestShare, renewLatestShare } from './limits.ts'
import { frontProxy, mastersGroup, nodesGroup, uidAttribute } from './users.ts'

/** A subject alternative name. */
export type AlternativeName = { readonly type: 'dns' | 'ip' | 'url'; readonly value: string }

/** What a certificate says and whose key it is for. */
export interface CertificateRequest {
  readonly commonName: string
  /** Kubernetes reads them as groups of the user. */
  readonly organizations: readonly string[]
  readonly uid?: string | undefined
  readonly names: readonly AlternativeName[]
  readonly days: number
  /** How long before now it starts to be valid; `backdateMs` when absent. */
  readonly earlyMs?: number
  readonly usage: 'server' | 'client' | 'both'
  /** A PKCS #10 request, PEM: only its key is used, and its self-signature checked. */
  readonly csr: string
}

/** Names under which every peer's API server is asked for. */
const servingHosts = [
  'kubernetes', 'kubernetes.default', 'kubernetes.default.svc', 'kubernetes.default.svc.cluster.local', 'localhost', 'shoal',
] as const
const servingAddresses = ['127.0.0.1', '::1'] as const

/** What a serving certificate says besides the node's name and addresses. */
export interface FurtherNames {
  /** The address of the Service `kubernetes`; 10.96.0.1 when absent. */
  readonly apiAddress?: string | undefined
  /** Further names of the machine. What is no DNS name, such as a wildcard, is left out. */
  readonly dnsNames?: readonly string[]
}

/** Whether clients take whoever has a certificate in this name for the API; `localhost` leads nobody elsewhere. */
export const isApiName = (name: string): boolean => name !== 'localhost' && servingHosts.some((host) => host === name)

/** The node's own names and, if it serves the API, the fixed ones. Sorted and without duplicates. */
export function servingNames(nodeName: string, addresses: readonly string[], servesApi = true, further: FurtherNames = {}): readonly AlternativeName[] {
  const { apiAddress = apiAddressOf(earlierNetwork.services), dnsNames = [] } = further
  // A machine says itself where it is. One that serves no API must not be taken for it.
  const ownNames = dnsNames.map(plainName).filter((name) => isHostName(name) && !isApiName(name))
  const ownAddresses = addresses.filter((address) => isIP(address) !== 0 && address !== apiAddress)
  const hosts = new Set<string>([...(servesApi ? servingHosts : []), nodeName, ...ownNames])
  const ips = new Set<string>([...(servesApi ? [...servingAddresses, apiAddress] : []), ...ownAddresses])
  return [
    ...[...hosts].sort().map((value) => ({ type: 'dns' as const, value })),
    ...[...ips].sort().map((value) => ({ type: 'ip' as const, value })),
  ]
}

/** RFC 1123, section 2.1. */
function isSubdomain(name: string): boolean {
  const label = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/
  return name.length <= nodeNameMaxChars && name.split('.').every((part) => label.test(part))
}

/** What ends in a number is an address, or a broken one. */
const isHostName = (name: string): boolean => isSubdomain(name) && !/(^|\.)\d+$/.test(name)

/** As certificates have it: in small letters, and without the dot of the root. */
const plainName = (name: string): string => name.toLowerCase().replace(/\.$/, '')

/** Throws SHOAL_NODE_NAME_INVALID unless the name is a DNS subdomain name (RFC 1123). */
export function checkNodeName(name: string): void {
  if (!isSubdomain(name)) throw nodeNameInvalid.make({ name })
}

const peerUrl = (peerId: string): string => `shoal://peer/${peerId}`

/** Whom a certificate names, as Node reads it. */
export interface CertificateNames {
  readonly commonName: string
  /** Such as `URI:shoal://peer/12D3…, DNS:ant`. */
  readonly alternativeNames: string | undefined
}

const isBoundTo = (alternativeNames: string | undefined, peerId: string): boolean => (alternativeNames ?? '').split(', ').includes(`URI:${peerUrl(peerId)}`)

/** The peer to which a certificate is bound; undefined for those of users, and for those with which machines only serve. */
export const boundPeer = ({ alternativeNames }: CertificateNames): string | undefined =>
  (alternativeNames ?? '').split(', ').find((name) => name.startsWith(`URI:${peerUrl('')}`))?.slice(`URI:${peerUrl('')}`.length)

/** Whether a certificate is that with which this node speaks to others: both the name and the peer id must be its own. */
export const isNodeCertificateOf = ({ commonName, alternativeNames }: CertificateNames, nodeName: string, peerId: string): boolean =>
  commonName === nodeUser(nodeName) && isBoundTo(alternativeNames, peerId)

const nodeUser = (nodeName: string): string => `system:node:${nodeName}`

/** In a certificate that a peer had made for people or for its API server: which peer. It binds nothing to that peer. */
const askedByUrl = (peerId: string): AlternativeName => ({ type: 'url', value: `shoal://asked-by/${peerId}` })

/** The peer that had a certificate made for people or for its API server; undefined for others. */
export const askedBy = (alternativeNames: string | undefined): string | undefined =>
  (alternativeNames ?? '').split(', ').find((name) => name.startsWith(`URI:${askedByUrl('').value}`))?.slice(`URI:${askedByUrl('').value}`.length)

/** The certificate with which a node speaks to others: a Kubernetes node user, bound to its peer id. */
export function nodeClientRequest(nodeName: string, peerId: string, csr: string): CertificateRequest {
  return {
    commonName: nodeUser(nodeName),
    organizations: [nodesGroup],
    names: [{ type: 'url', value: peerUrl(peerId) }],
    days: certificateLifeDays,
    usage: 'client',
    csr,
  }
}

/** The certificate with which a node's API server and kubelet answer. */
export function servingRequest(nodeName: string, addresses: readonly string[], csr: string, servesApi = true, further: FurtherNames = {}): CertificateRequest {
  return {
    commonName: nodeUser(nodeName),
    organizations: [nodesGroup],
    names: servingNames(nodeName, addresses, servesApi, further),
    days: certificateLifeDays,
    usage: 'both',
    csr,
  }
}

/** A request to sign the public half of a private key, PKCS #10 PEM (RFC 2986). */
export async function createCsr(privateKeyPem: string): Promise<string> {
  const x509 = await loadX509()
  const keys = await webKeys(privateKeyPem)
  const csr = await x509.Pkcs10CertificateRequestGenerator.create({ name: 'CN=shoal', keys, signingAlgorithm: signatureAlgorithm })
  return csr.toString('pem')
}

/** An authority, and how it signs. */
export interface Issuer extends KeyedCertificate {
  /**
   * What it signs is valid since 1970, so that it does not matter if the time was ahead then, or a client's clock is behind. Earlier
   * releases would renew such a certificate without end, and so would the programs that ask for those of users.
   */
  readonly omitsStart?: boolean
}

/** Signs with the cluster's authority; answers the certificate as PEM. Throws SHOAL_CERTIFICATE_REFUSED for a bad request. */
export async function issueCertificate(authority: Issuer, request: CertificateRequest, nowMs: number): Promise<string> {
  const x509 = await loadX509()
  let csr
  try {
    csr = new x509.Pkcs10CertificateRequest(request.csr)
  } catch (error) {
    throw certificateRefused.make({ why: 'the signing request cannot be read' }, error)
  }
  if (!(await csr.verify())) throw certificateRefused.make({ why: 'the signing request is not signed by its own key' })
  const issuer = new x509.X509Certificate(authority.certificate)
  const serverUse = request.usage === 'client' ? [] : [x509.ExtendedKeyUsage.serverAuth]
  const clientUse = request.usage === 'server' ? [] : [x509.ExtendedKeyUsage.clientAuth]
  const certificate = await x509.X509CertificateGenerator.create({
    serialNumber: serialNumber(),
    subject: [{ CN: [request.commonName] }, ...request.organizations.map((name) => ({ O: [name] })), ...(request.uid === undefined ? [] : [{ [uidAttribute]: [request.uid] }])],
    issuer: issuer.subject,
    notBefore: new Date(authority.omitsStart === true ? alwaysMs : nowMs - (request.earlyMs ?? backdateMs)),
    // Never beyond the authority's own end, or clients would refuse the chain.
    notAfter: new Date(Math.min(nowMs + request.days * 86_400_000, issuer.notAfter.getTime())),
    signingAlgorithm: signatureAlgorithm,
    publicKey: csr.publicKey,
    signingKey: (await webKeys(authority.privateKey)).privateKey,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension([...serverUse, ...clientUse]),
      await x509.AuthorityKeyIdentifierExtension.create(issuer),
      ...(request.names.length === 0 ? [] : [new x509.SubjectAlternativeNameExtension(request.names.map((name) => ({ ...name })))]),
    ],
  })
  return `${certificate.toString('pem')}\n`
}

/** What a member wants signed: its certificates as a client and as a server. */
export interface NodeRequest {
  readonly peer: string
  readonly name: string
  /** IP addresses and DNS names for the serving certificate. */
  readonly hosts: readonly string[]
  /** The address of the Service `kubernetes`; 10.96.0.1 when absent. Who signs sets it, never who asks. */
  readonly apiAddress?: string | undefined
  readonly nodeCsr: string
  readonly servingCsr: string
}

/** Both certificates of a member; a witness serves no API. Throws SHOAL_CERTIFICATE_REFUSED. */
export async function issueNode(authority: Issuer, request: NodeRequest, nowMs: number, servesApi = true): Promise<{ readonly node: string; readonly serving: string }> {
  const { peer, name, hosts, apiAddress, nodeCsr, servingCsr } = request
  const dnsNames = hosts.filter((host) => isIP(host) === 0)
  return {
    node: await issueCertificate(authority, nodeClientRequest(name, peer, nodeCsr), nowMs),
    serving: await issueCertificate(authority, servingRequest(name, hosts, servingCsr, servesApi, { apiAddress, dnsNames }), nowMs),
  }
}

/** A certificate for people, which `askedBy` had made: member of the group that may do everything. Throws SHOAL_CERTIFICATE_REFUSED. */
export function issueClient(authority: Issuer, commonName: string, csr: string, nowMs: number, askedBy?: string, id?: string): Promise<string> {
  const names: AlternativeName[] = askedBy === undefined ? [] : [askedByUrl(askedBy)]
  if (id !== undefined) names.push({ type: 'url', value: idUrl(id) })
  const request = { commonName, organizations: [mastersGroup], names, days: adminLifeDays, usage: 'client' as const, csr }
  return issueCertificate(authority, request, nowMs)
}

/** A certificate with which the API server of `askedBy` passes requests on to others. Throws SHOAL_CERTIFICATE_REFUSED. */
export function issueFrontProxy(authority: Issuer, csr: string, nowMs: number, askedBy: string): Promise<string> {
  return issueCertificate(authority, { commonName: frontProxy, organizations: [], names: [askedByUrl(askedBy)], days: certificateLifeDays, usage: 'client', csr }, nowMs)
}

/** The certificates of a PEM text that may hold several. */
export const certificatesIn = (pem: string): readonly X509Certificate[] =>
  (pem.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? []).map((one) => new X509Certificate(one))

/**
 * The node name that a certificate binds to `peerId`: it must be signed by an authority of `authorityPem` and valid now.
 * Throws SHOAL_CERTIFICATE_REFUSED with the reason.
 */
export function verifyNodeCertificate(certificatePem: string, authorityPem: string, peerId: string, nowMs: number): string {
  let certificate
  try {
    certificate = new X509Certificate(certificatePem)
  } catch (error) {
    throw certificateRefused.make({ why: 'it cannot be read' }, error)
  }
  if (!certificatesIn(authorityPem).some((authority) => certificate.checkIssued(authority) && certificate.verify(authority.publicKey))) {
    throw certificateRefused.make({ why: "it is not signed by this cluster's authority" })
  }
  if (nowMs < certificate.validFromDate.getTime()) throw certificateRefused.make({ why: `it is not valid before ${certificate.validFrom}` })
  if (nowMs > certificate.validToDate.getTime()) throw certificateRefused.make({ why: `it expired at ${certificate.validTo}` })
  if (!isBoundTo(certificate.subjectAltName, peerId)) throw certificateRefused.make({ why: 'it belongs to another node' })
  const name = /^CN=system:node:(.+)$/m.exec(certificate.subject)?.[1]
  if (name === undefined) throw certificateRefused.make({ why: 'it contains no node name' })
  return name
}

/** Whether a machine's certificate should be replaced now, for its age or because it was signed in the future. `spread` in [0, 1) is fixed per peer, so that not all renew at once. Pure. */
export function renewalDue(validFromMs: number, validToMs: number, spread: number, nowMs: number): boolean {
  const share = renewEarliestShare + (renewLatestShare - renewEarliestShare) * spread
  // One that is valid since 1970 tells by its end when it was signed.
  const fromMs = validFromMs > alwaysMs ? validFromMs : validToMs - certificateLifeDays * 86_400_000 - backdateMs
  return nowMs < fromMs || nowMs >= fromMs + (validToMs - fromMs) * share
}

/** When a PEM certificate begins and ends, milliseconds since 1970. */
export function validity(certificatePem: string): { readonly fromMs: number; readonly toMs: number } {
  const certificate = new X509Certificate(certificatePem)
  return { fromMs: certificate.validFromDate.getTime(), toMs: certificate.validToDate.getTime() }
}
