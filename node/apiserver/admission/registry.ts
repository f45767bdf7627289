// The admission plug-ins in the order in which they run. To add one is to add a file and a line here.
import type { JsonObject } from '../../objects/json.ts'
import { defaultIngressClass } from './default-ingress-class.ts'
import { defaultTolerations } from './default-tolerations.ts'
import { deviceClaims } from './device-claims.ts'
import { certificateRequests } from './certificate-requests.ts'
import { readableExpressions } from './expressions.ts'
import { ingressWarnings } from './ingress-warnings.ts'
import { limitRanger } from './limit-ranger.ts'
import { mountableSecrets } from './mountable-secrets.ts'
import { namespaceProtection } from './namespace-protection.ts'
import { nodeRestriction } from './node-restriction.ts'
import { askPolicies } from './policies.ts'
import { podSecurity } from './pod-security.ts'
import { oneDefaultPriority, priority } from './priority.ts'
import { rbacEscalation } from './rbac-escalation.ts'
import { runtimeClass } from './runtime-class.ts'
import { serviceAccount } from './service-account.ts'
import { inSpokenRelease } from './spoken-release.ts'
import { claimResize, defaultStorageClass } from './storage-class.ts'
import type { AdmissionPlugin, AdmissionRequest, AdmissionWorld } from './types.ts'
import { askMutating, askValidating } from './webhooks/webhooks.ts'

const plugins: readonly AdmissionPlugin[] = [
  namespaceProtection, limitRanger, nodeRestriction, serviceAccount, defaultTolerations, priority, oneDefaultPriority, runtimeClass, defaultIngressClass, defaultStorageClass,
  claimResize, rbacEscalation, certificateRequests, readableExpressions,
]

/** Those that only judge, and see what everybody has made of the object. */
const judges: readonly AdmissionPlugin[] = [mountableSecrets, podSecurity, ingressWarnings, deviceClaims]

/**
 * Asks what guards nodes, webhooks and policies about what is sent to a subresource and stored nowhere: a stream that opens, an eviction, a
 * binding, a request for a token. What they would change of it is left as it is. Throws a Status when one refuses.
 */
export async function admitSent(request: AdmissionRequest, world: AdmissionWorld): Promise<void> {
  if (nodeRestriction.handles(request)) await nodeRestriction.admit(request, world)
  await askMutating(request, world)
  await askValidating(request, world)
  await askPolicies(request, world)
}

/** Runs all plug-ins that handle the request, then the webhooks and policies; answers the object to write. Throws a Status when one refuses. */
export async function admit(request: AdmissionRequest, world: AdmissionWorld): Promise<JsonObject> {
  let current = request
  const changed = (object: JsonObject): void => void (current = object === current.object ? current : { ...request, object })
  for (const plugin of plugins) {
    if (!plugin.handles(current)) continue
    const admitted = plugin.admit(current, world)
    changed(admitted instanceof Promise ? await admitted : admitted)
  }
  changed(await askMutating(current, world))
  changed(await inSpokenRelease(current, world))
  for (const judge of judges) if (judge.handles(current)) await judge.admit(current, world)
  await askValidating(current, world)
  await askPolicies(current, world)
  return current.object
}
