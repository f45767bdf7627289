// Signs approved requests for certificates of users of the API (signer `kubernetes.io/kube-apiserver-client`), and clears away what nobody
// looks at any more, whoever the signer is. A controller from the composition root, because the authority's key is the peers'.
// Source: Kubernetes documentation, "Certificates and Certificate Signing Requests", Kubernetes signers.
import type { CredentialRecords } from '../apiserver/team/credential-records.ts'
import { timestamp } from '../base/clock.ts'
import { isNotFound } from '../client/errors.ts'
import { certificateSigningRequests } from '../client/resource-types.ts'
import type { ControllerFactory } from '../controllers/controller.ts'
import { settled } from '../controllers/controller.ts'
import { deleteObject, patchStatus } from '../controllers/writing.ts'
import { credentialOf } from '../identity/credentials.ts'
import { certificateRefused } from '../identity/errors.ts'
import { clientSigner } from '../identity/user-certificates.ts'
import type { CertificateSigningRequest } from '../objects/generated/certificates-v1.ts'
import type { Signing } from '../peer/keys/signing.ts'

const hourMs = 3_600_000
/** The agreed time stands still while nothing is written: what is nearly due is not looked at all the time. */
const recheckMs = 60_000
const usages = ['client auth', 'digital signature', 'key encipherment']

type Condition = NonNullable<NonNullable<CertificateSigningRequest['status']>['conditions']>[number]

const conditionOf = ({ status }: CertificateSigningRequest, type: string): Condition | undefined => status?.conditions?.find((condition) => condition.type === type)

/** Whether it is approved and still to be signed here. */
const isDue = (request: CertificateSigningRequest): boolean => request.spec.signerName === clientSigner && (request.status?.certificate ?? '') === ''
  && conditionOf(request, 'Approved') !== undefined && conditionOf(request, 'Denied') === undefined && conditionOf(request, 'Failed') === undefined

/** When a request may go, milliseconds since 1970: an hour after the decision, a day after it was made when there is none. */
export function expiryMs(request: CertificateSigningRequest): number {
  const decision = conditionOf(request, 'Denied') ?? conditionOf(request, 'Failed') ?? conditionOf(request, 'Approved')
  return decision?.lastUpdateTime == null ? Date.parse(request.metadata.creationTimestamp ?? '') + 24 * hourMs : Date.parse(decision.lastUpdateTime) + hourMs
}

/** `through` is the ID of the credential that made the request. */
type Sign = (csr: string, seconds: number | undefined, through: string | undefined) => Promise<string>

/** Signs with the cluster's authority, and records through which credential. */
export function userSigner(signing: Pick<Signing, 'user'>, records: CredentialRecords): Sign {
  return async (csr, seconds, through) => {
    if (records.get('revoked-issued', through)) throw certificateRefused.make({ why: 'it was requested with a credential that is revoked' })
    const certificate = await signing.user(csr, seconds)
    await records.noteCertificate(certificate, through)
    return certificate
  }
}

/** Makes the controller; `sign` answers the certificate, PEM, or rejects with SHOAL_CERTIFICATE_REFUSED for a request that is none. */
export function certificateSigner(sign: Sign): ControllerFactory {
  return ({ client, informers, clock, agreedTimeMs }) => {
    const requests = informers.of(certificateSigningRequests)

    async function signed({ spec }: CertificateSigningRequest): Promise<string> {
      const unfit = spec.usages?.filter((usage) => !usages.includes(usage)) ?? []
      if (unfit.length > 0 || spec.usages?.includes('client auth') !== true) throw certificateRefused.make({ why: `a user certificate is for client auth, and not for: ${unfit.join(', ') || 'anything else'}` })
      const through = credentialOf(spec)
      return sign(Buffer.from(spec.request, 'base64').toString(), spec.expirationSeconds, through)
    }

    async function answer(request: CertificateSigningRequest): Promise<void> {
      try {
        await patchStatus(client, requests, request, { certificate: Buffer.from(await signed(request)).toString('base64') })
      } catch (error) {
        if (!certificateRefused.is(error)) throw error
        const now = timestamp(clock.wallMs())
        const failed = { type: 'Failed', status: 'True', reason: 'SignerValidationFailure', message: error.message, lastUpdateTime: now, lastTransitionTime: now }
        await patchStatus(client, requests, request, { conditions: [...request.status?.conditions ?? [], failed] })
      }
    }

    return {
      name: 'certificate-signer',
      watch: (sink) => requests.onChange(({ object }) => sink.add(object.metadata.name ?? '')),
      reconcile: async (key) => {
        const request = requests.cache.get(key)
        if (request === undefined) return settled
        // Not by this peer's clock: one that is ahead would delete what people are still to decide.
        const leftMs = expiryMs(request) - agreedTimeMs()
        try {
          if (leftMs <= 0) await deleteObject(client, requests, request)
          else if (isDue(request)) await answer(request)
        } catch (error) {
          if (!isNotFound(error)) throw error
          return settled
        }
        return leftMs <= 0 ? settled : { againAfterMs: Math.max(leftMs, recheckMs) }
      },
    }
  }
}
