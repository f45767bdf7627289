// Certificates of users of the API that are not administrators: each says who it is for in its own request, and somebody has approved it.
// Source: Kubernetes documentation, "Certificates and Certificate Signing Requests", signer kubernetes.io/kube-apiserver-client.
import { loadX509, type KeyedCertificate } from './ca.ts'
import { issueCertificate } from './certificates.ts'
import { certificateRefused } from './errors.ts'
import { requestedBackdateMs } from './limits.ts'
import { frontProxy, mastersGroup, nodesGroup, uidAttribute, type User } from './users.ts'

/** The signer of the cluster's users. */
export const clientSigner = 'kubernetes.io/kube-apiserver-client'

/** Shortest and longest life that somebody may ask for; the longest is what one gets who does not say. */
const [leastSeconds, mostSeconds] = [600, 365 * 86_400]

/** Whom a signing request (PKCS #10, PEM) names. Throws SHOAL_CERTIFICATE_REFUSED for one that cannot be read, is of another's key or names nobody who may be a user. */
export async function requestedUser(csr: string): Promise<User> {
  const { Pkcs10CertificateRequest } = await loadX509()
  let request
  try {
    request = new Pkcs10CertificateRequest(csr)
  } catch (error) {
    throw certificateRefused.make({ why: 'the signing request cannot be read' }, error)
  }
  if (!(await request.verify())) throw certificateRefused.make({ why: 'the signing request is not signed by its own key' })
  const [name = ''] = request.subjectName.getField('CN')
  if (name === '') throw certificateRefused.make({ why: 'the signing request has no user name (CN)' })
  const groups = request.subjectName.getField('O')
  // Whoever approves lets users in, and no machine: kubelets do what members of their group ask.
  if (groups.includes(nodesGroup)) throw certificateRefused.make({ why: `the group ${nodesGroup} is reserved for nodes` })
  if (name === frontProxy) throw certificateRefused.make({ why: `the name ${frontProxy} is reserved for the API servers` })
  const [uid, ...moreUids] = request.subjectName.getField(uidAttribute)
  if (moreUids.length > 0 || uid === '') throw certificateRefused.make({ why: 'the signing request must have at most one uid' })
  return { name, groups, ...(uid === undefined ? {} : { uid }) }
}

/** A certificate for the user that a request names, PEM. Throws SHOAL_CERTIFICATE_REFUSED, also for the group that may do everything. */
export async function issueUser(authority: KeyedCertificate, csr: string, seconds: number | undefined, nowMs: number): Promise<string> {
  const { name, groups, uid } = await requestedUser(csr)
  if (groups.includes(mastersGroup)) throw certificateRefused.make({ why: `the group ${mastersGroup} cannot be requested` })
  const days = Math.min(mostSeconds, Math.max(leastSeconds, seconds ?? mostSeconds)) / 86_400
  return issueCertificate(authority, { commonName: name, organizations: groups, uid, names: [], days, earlyMs: requestedBackdateMs, usage: 'client', csr }, nowMs)
}
