// Requests to sign certificates say who made them, whoever that is; who approves one needs the right to approve for its signer; and nobody
// becomes an administrator that way. Source: Kubernetes documentation, "Certificates and Certificate Signing Requests", authorization.
import { certificateRefused } from '../../identity/errors.ts'
import { authorize } from '../../identity/rbac.ts'
import { clientSigner, requestedUser } from '../../identity/user-certificates.ts'
import { mastersGroup } from '../../identity/users.ts'
import type { User } from '../../identity/users.ts'
import { objectIn, stringIn, withFields } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { forbidden } from '../status.ts'
import type { AdmissionPlugin } from './types.ts'

/** Whoever is in the group of administrators may do everything: nobody gets into it by an approval. */
async function checkGroups(spec: JsonObject, refusal: (why: string) => Error): Promise<void> {
  if (stringIn(spec, 'signerName') !== clientSigner) return
  let subject
  try {
    subject = await requestedUser(atob(stringIn(spec, 'request')))
  } catch (error) {
    if (!certificateRefused.is(error)) throw error
    throw refusal(error.message)
  }
  if (subject.groups.includes(mastersGroup)) throw refusal(`use of ${clientSigner} signer with ${mastersGroup} group is not allowed`)
}

const copyOf = (extra: User['extra']): JsonObject | undefined =>
  extra === undefined ? undefined : Object.fromEntries(Object.entries(extra).map(([key, values]) => [key, [...values]]))

export const certificateRequests: AdmissionPlugin = {
  name: 'CertificateApproval',
  handles: ({ operation, definition }) => operation !== 'delete' && definition.group === 'certificates.k8s.io' && definition.resource === 'certificatesigningrequests',
  admit: async ({ operation, definition, subresource, name, object, old, user }, world) => {
    if (operation === 'create') {
      const spec = objectIn(object, 'spec')
      await checkGroups(spec, (why) => forbidden(definition, name, why))
      return withFields(object, { spec: withFields(spec, { username: user.name, uid: user.uid, groups: [...user.groups], extra: copyOf(user.extra) }) })
    }
    const verb = subresource === 'approval' ? 'approve' : subresource === 'status' ? 'sign' : undefined
    if (verb === undefined) return object
    // The spec that was sent is not stored.
    const signer = stringIn(old, 'spec', 'signerName')
    const may = [signer, `${signer.split('/')[0] ?? ''}/*`].some((one) =>
      authorize(user, { kind: 'resource', verb, group: definition.group, resource: 'signers', subresource: '', namespace: '', name: one }, world.rbac).allowed)
    if (!may) throw forbidden(definition, name, `user not permitted to ${verb} requests with signerName ${JSON.stringify(signer)}`)
    return object
  },
}
