// The admission plug-ins in the order in which they run. To add one is to add a file and a line here.
import { stringIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { balancerAddresses, exportedAddresses } from './balancer-addresses.ts'
import { defaultIngressClass } from './default-ingress-class.ts'
import { defaultTolerations } from './default-tolerations.ts'
import { deviceClaims } from './device-claims.ts'
import { certificateRequests } from './certificate-requests.ts'
import { exportedClaimRef, importWarnings, rancherClass } from './volumes/imported.ts'
import { snapshotProtection } from './volumes/snapshot-protection.ts'
import { limitRanger } from './limit-ranger.ts'
import { admissionGroup } from './matching.ts'
import { mountableSecrets } from './mountable-secrets.ts'
import { namespaceProtection } from './namespace-protection.ts'
import { nodeRestriction } from './node-restriction.ts'
import { podSecurity } from './pod-security.ts'
import { allowSetting, confinedDefaults, grantsSetting, projectGrants } from './pods/confinement.ts'
import { earlierPods } from './pods/earlier-pods.ts'
import { laterValues } from './pods/later-values.ts'
import { withProtectedMarks } from './pods/marks.ts'
import { podResize } from './pods/resize.ts'
import { podTopologyLabels } from './pods/topology-labels.ts'
import { oneDefaultPriority, priority } from './priority.ts'
import { rbacEscalation } from './rbac-escalation.ts'
import { Rounds } from './rounds.ts'
import { runtimeClass, runtimeOverhead } from './runtime-class.ts'
import { serviceAccount } from './service-account.ts'
import { inSpokenRelease } from './spoken-release.ts'
import { serviceRanges } from './service-ranges.ts'
import { claimResize, claimWarnings, defaultStorageClass } from './storage-class.ts'
import { teamSettings } from './team-settings.ts'
import type { AdmissionPlugin, AdmissionRequest, AdmissionWorld } from './types.ts'

/** They see an object a second time if a webhook or a policy has changed it. */
const plugins: readonly AdmissionPlugin[] = [
  namespaceProtection, limitRanger, nodeRestriction, serviceAccount, defaultTolerations, priority, oneDefaultPriority, runtimeClass, defaultIngressClass, defaultStorageClass,
  claimResize, rbacEscalation, certificateRequests, podTopologyLabels, earlierPods, confinedDefaults,
  exportedAddresses,
  exportedClaimRef, rancherClass,
]

/** Those of them that protect. Webhooks and policies have the last word in the second round, so these see what that has left. */
const guards: readonly AdmissionPlugin[] = [limitRanger, nodeRestriction, oneDefaultPriority, claimResize, rbacEscalation, certificateRequests, confinedDefaults]

/** Those that only judge, and see the object as it would be stored. */
const judges: readonly AdmissionPlugin[] = [
  teamSettings, mountableSecrets, podSecurity, podResize, runtimeOverhead, laterValues, claimWarnings, serviceRanges, deviceClaims,
  balancerAddresses, grantsSetting, allowSetting, projectGrants, snapshotProtection, importWarnings,
]

/** Whether the cluster has any such configuration that may be for the request. What asks them is loaded with the first. */
function isConfigured(resource: string, request: AdmissionRequest, world: AdmissionWorld): boolean {
  if (request.definition.group === admissionGroup) return false
  const [first] = world.all(admissionGroup, resource)
  return first !== undefined
}

const webhooks = (): Promise<typeof import('./webhooks/webhooks.ts')> => import('./webhooks/webhooks.ts')

/** Validating policies first, then webhooks, which take longer. */
async function askOthers(request: AdmissionRequest, world: AdmissionWorld): Promise<void> {
  if (isConfigured('validatingadmissionpolicybindings', request, world)) await (await import('./policies/validating.ts')).askPolicies(request, world)
  if (isConfigured('validatingwebhookconfigurations', request, world)) await (await webhooks()).askValidating(request, world)
}

/**
 * Asks what guards nodes, webhooks and policies about what is sent to a subresource and stored nowhere: a stream that opens, an eviction, a
 * binding, a request for a token. What they would change of it is left as it is. Throws a Status when one refuses.
 */
export async function admitSent(request: AdmissionRequest, world: AdmissionWorld): Promise<void> {
  if (nodeRestriction.handles(request)) await nodeRestriction.admit(request, world)
  if (isConfigured('mutatingwebhookconfigurations', request, world)) await (await webhooks()).askMutating(request, world)
  await askOthers(request, world)
}

/** Runs the plug-ins that may change the object, then mutating policies and webhooks. Throws a Status when one refuses. */
export async function mutate(request: AdmissionRequest, world: AdmissionWorld): Promise<JsonObject> {
  const rounds = new Rounds()
  let current = request
  const changed = (object: JsonObject): void => void (current = object === current.object ? current : { ...request, object })
  for (let isFirst = true; ; isFirst = false) {
    for (const plugin of plugins) {
      if (!plugin.handles(current)) continue
      const admitted = plugin.admit(current, world)
      changed(admitted instanceof Promise ? await admitted : admitted)
    }
    const before = current.object
    if (request.operation !== 'delete' && isConfigured('mutatingadmissionpolicybindings', request, world)) {
      changed(await (await import('./policies/mutating.ts')).applyPolicies(current, world, rounds))
    }
    if (isConfigured('mutatingwebhookconfigurations', request, world)) changed(await (await webhooks()).askMutating(current, world, rounds))
    if (rounds.next(before, current.object)) continue
    changed(withProtectedMarks(request, current.object))
    return inSpokenRelease(isFirst ? current : await guarded(current, world), world)
  }
}

/** The request as the guards leave it. A new object is judged under the name that it has by now. */
async function guarded(request: AdmissionRequest, world: AdmissionWorld): Promise<AdmissionRequest> {
  let current = request.operation === 'create' ? { ...request, name: stringIn(request.object, 'metadata', 'name') } : request
  for (const guard of guards) if (guard.handles(current)) current = { ...current, object: await guard.admit(current, world) }
  return current
}

/** Asks those that only judge about an object that is prepared and valid. Throws a Status when one refuses. */
export async function judge(request: AdmissionRequest, world: AdmissionWorld): Promise<void> {
  for (const one of [...judges, ...world.features.judges]) if (one.handles(request)) await one.admit(request, world)
  await askOthers(request, world)
}

/** Both at once, where nothing lies between them; answers the object to write. */
export async function admit(request: AdmissionRequest, world: AdmissionWorld): Promise<JsonObject> {
  const object = await mutate(request, world)
  await judge({ ...request, object }, world)
  return object
}
