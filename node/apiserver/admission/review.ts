// A request as webhooks and expressions of admission see it. Source: Kubernetes API reference, admission.k8s.io/v1 AdmissionReview.
import type { JsonObject } from '../../objects/json.ts'
import { operationOf } from './matching.ts'
import type { AdmissionRequest } from './types.ts'

const optionsKinds = { create: 'CreateOptions', update: 'UpdateOptions', delete: 'DeleteOptions' } as const

const typeOf = ({ group, version, kind }: { readonly group: string; readonly version: string; readonly kind: string }): JsonObject => ({ group, version, kind })

/** The field `request` of a review. */
export function reviewRequest(request: AdmissionRequest, uid: string): JsonObject {
  const { definition, asked = definition, sent = definition, subresource, name, namespace, user, operation, object, old, dryRun } = request
  const type = typeOf(sent)
  const place = { group: definition.group, version: definition.version, resource: definition.resource }
  return {
    uid, kind: type, resource: place, ...(subresource === '' ? {} : { subResource: subresource }),
    requestKind: asked === definition ? type : typeOf(asked), requestResource: { group: asked.group, version: asked.version, resource: asked.resource }, ...(subresource === '' ? {} : { requestSubResource: subresource }),
    ...(name === '' ? {} : { name }), ...(namespace === '' ? {} : { namespace }), operation: operationOf(request),
    userInfo: { username: user.name, uid: user.uid, groups: user.groups, extra: user.extra },
    object: operation === 'delete' ? null : object, oldObject: operation === 'create' ? null : old ?? null, dryRun,
    options: operation === 'connect' ? null : { kind: optionsKinds[operation], apiVersion: 'meta.k8s.io/v1', ...(dryRun ? { dryRun: ['All'] } : {}) },
  }
}
