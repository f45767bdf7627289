// Holds Pods to the security level of their namespace: who asks for more is refused, warned or noted in the audit log, as the namespace's
// labels say. Workloads are never refused for their template. Who raises the level is told which Pods would not start again.
// Source: Kubernetes documentation, "Pod Security Admission"; messages are the reference's.
import { isEqual, objectIn, objectsIn, stringIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { type SecurityLevel, securityLevels, securityViolations, violationsOf } from '../../objects/pods/security-levels.ts'
import { containerLists } from '../../resources/pod/every-container.ts'
import { annotateAudit, isAudited } from '../audit/annotations.ts'
import { forbidden } from '../status.ts'
import { podPathOf } from './pods/templates.ts'
import type { AdmissionPlugin, AdmissionRequest, AdmissionWorld } from './types.ts'

const prefix = 'pod-security.kubernetes.io/'

/** Pods that are looked at when the level of their namespace rises. The answer says so if there are more. */
const checkedPodsMost = 3_000

/** A level, as one release of Kubernetes defines it. */
interface Standard {
  readonly level: SecurityLevel
  /** `latest`, or `v1.30`. */
  readonly version: string
}

const unlabelled: Standard = { level: 'privileged', version: 'latest' }

const shown = ({ level, version }: Standard): string => `${level}:${version}`

function standardOf(namespace: JsonObject | undefined, mode: 'enforce' | 'warn' | 'audit'): Standard {
  const labels = objectIn(namespace, 'metadata', 'labels')
  if (!Object.keys(labels).some((key) => key.startsWith(prefix))) return unlabelled
  const label = (name: string): string => stringIn(labels, prefix + name)
  // What will be refused is warned of, unless the labels say otherwise.
  const follows = mode === 'warn' && label(mode) === ''
  const level = securityLevels.find((one) => one === label(follows ? 'enforce' : mode)) ?? 'privileged'
  return { level, version: label(`${mode}-version`) || (follows ? label('enforce-version') : '') || 'latest' }
}

/** The minor release by which Pods are judged: the one that is named, and at most the cluster's. */
function minorOf({ version }: Standard, world: AdmissionWorld): number {
  const [named, spoken] = [version, world.release()].map((text) => Number(/1\.(\d+)$/.exec(text)?.[1] ?? Infinity))
  return Math.min(named ?? Infinity, spoken ?? Infinity)
}

const imagesOf = (pod: JsonObject): readonly unknown[] => containerLists.map((list) => objectsIn(pod, 'spec', list).map(({ name, image }) => [name, image]))

function judgePod({ definition, namespace, name, object, old, warn }: AdmissionRequest, world: AdmissionWorld, path: readonly string[]): void {
  const isPod = path.length === 0
  // A Pod that runs already may be labelled, released and resized under a stricter level, as long as it runs nothing new.
  if (isPod && old !== undefined && isEqual(imagesOf(object), imagesOf(old))) return
  const place = world.find('', 'namespaces', '', namespace)
  const complaint = (standard: Standard): string | undefined => {
    const found = standard.level === 'privileged' ? '' : securityViolations(objectIn(object, ...path), standard.level, minorOf(standard, world))
    return found === '' ? undefined : `PodSecurity "${shown(standard)}": ${found}`
  }
  const noted = isAudited() ? complaint(standardOf(place, 'audit')) : undefined
  if (noted !== undefined) annotateAudit(`${prefix}audit-violations`, `would violate ${noted}`)
  if (isPod) {
    const enforced = standardOf(place, 'enforce')
    annotateAudit(`${prefix}enforce-policy`, shown(enforced))
    const refusal = complaint(enforced)
    if (refusal !== undefined) throw forbidden(definition, name, `violates ${refusal}`)
  }
  const doubt = complaint(standardOf(place, 'warn'))
  if (doubt !== undefined) warn(`would violate ${doubt}`)
}

function judgeNamespace({ name, object, old, warn }: AdmissionRequest, world: AdmissionWorld): void {
  const [wanted, before] = [standardOf(object, 'enforce'), standardOf(old, 'enforce')]
  const isNoStricter = wanted.version === before.version && securityLevels.indexOf(wanted.level) <= securityLevels.indexOf(before.level)
  if (old === undefined || wanted.level === 'privileged' || isNoStricter) return
  const pods = [...world.all('', 'pods', name)]
  if (pods.length > checkedPodsMost) warn(`new PodSecurity enforce level only checked against the first ${checkedPodsMost} of ${pods.length} existing pods`)
  const faultsOf = (pod: JsonObject): string => violationsOf(pod, wanted.level, minorOf(wanted, world)).map(([what]) => what).join(', ')
  const alike = Map.groupBy(pods.slice(0, checkedPodsMost), faultsOf)
  alike.delete('')
  if (alike.size > 0) warn(`existing pods in namespace "${name}" violate the new PodSecurity enforce level "${shown(wanted)}"`)
  const lines = [...alike].map(([faults, offenders]) => {
    const [first, ...others] = offenders.map((pod) => stringIn(pod, 'metadata', 'name')).sort()
    const more = others.length === 0 ? '' : ` (and ${others.length} other ${others.length === 1 ? 'pod' : 'pods'})`
    return `${first}${more}: ${faults}`
  })
  for (const line of lines.sort()) warn(line)
}

export const podSecurity: AdmissionPlugin = {
  name: 'PodSecurity',
  handles: ({ operation, definition, subresource }) => operation !== 'delete' && (subresource === '' || subresource === 'ephemeralcontainers')
    && (podPathOf(definition) !== undefined || (definition.group === '' && definition.resource === 'namespaces')),
  admit: (request, world) => {
    const path = podPathOf(request.definition)
    if (path === undefined) judgeNamespace(request, world)
    else judgePod(request, world, path)
    return request.object
  },
}
