// The Pod Security Standards: what Pods of each level may not ask for. Pure; findings are worded as the reference words them.
// Source: Kubernetes documentation, "Pod Security Standards" (release 1.32).
import { has, isTrue, numberIn, objectIn, objectsIn, stringIn, stringsIn } from '../access.ts'
import type { JsonObject } from '../json.ts'

export type SecurityLevel = 'privileged' | 'baseline' | 'restricted'

export const securityLevels: readonly SecurityLevel[] = ['privileged', 'baseline', 'restricted']

/** What is forbidden, and who asks for it; undefined when nobody does. */
type Check = (pod: JsonObject) => readonly [what: string, who: string] | undefined

const quoted = (names: readonly string[]): string => names.map((name) => JSON.stringify(name)).join(', ')
const containersOf = (pod: JsonObject): readonly JsonObject[] => ['initContainers', 'containers', 'ephemeralContainers'].flatMap((list) => objectsIn(pod, 'spec', list))
const contextOf = (one: JsonObject): JsonObject => objectIn(one, 'securityContext')
const podContext = (pod: JsonObject): JsonObject => objectIn(pod, 'spec', 'securityContext')

/** `container "a"`, or `containers "a", "b"`. */
const named = (word: string, items: readonly JsonObject[]): string => `${word}${items.length === 1 ? '' : 's'} ${quoted(items.map((item) => stringIn(item, 'name')))}`

/** Containers of which something holds. */
function ofContainers(what: string, isForbidden: (container: JsonObject) => boolean, rest: string): Check {
  return (pod) => {
    const bad = containersOf(pod).filter(isForbidden)
    return bad.length === 0 ? undefined : [what, `${named('container', bad)} ${rest}`]
  }
}

const defaultCapabilities = ['AUDIT_WRITE', 'CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE', 'SETFCAP', 'SETGID', 'SETPCAP', 'SETUID', 'SYS_CHROOT']
/** Kernel settings with which a Pod harms nobody else. */
export const safeSysctls = ['kernel.shm_rmid_forced', 'net.ipv4.ip_local_port_range', 'net.ipv4.ip_unprivileged_port_start', 'net.ipv4.tcp_syncookies', 'net.ipv4.ping_group_range',
  'net.ipv4.ip_local_reserved_ports', 'net.ipv4.tcp_keepalive_time', 'net.ipv4.tcp_fin_timeout', 'net.ipv4.tcp_keepalive_intvl', 'net.ipv4.tcp_keepalive_probes']
const selinuxTypes = ['', 'container_t', 'container_init_t', 'container_kvm_t', 'container_engine_t']
const plainVolumes = ['configMap', 'csi', 'downwardAPI', 'emptyDir', 'ephemeral', 'persistentVolumeClaim', 'projected', 'secret']

const added = (container: JsonObject): readonly string[] => stringsIn(contextOf(container), 'capabilities', 'add')

/** The Pod itself and its containers, of which something holds. */
function ofAll(what: string, isForbidden: (context: JsonObject) => boolean, rest: string): Check {
  return (pod) => {
    const bad = containersOf(pod).filter((container) => isForbidden(contextOf(container)))
    const who = [...(isForbidden(podContext(pod)) ? ['pod'] : []), ...(bad.length === 0 ? [] : [named('container', bad)])]
    return who.length === 0 ? undefined : [what, `${who.join(' and ')} ${rest}`]
  }
}

const isForeignSelinux = (context: JsonObject): boolean => {
  const options = objectIn(context, 'seLinuxOptions')
  return !selinuxTypes.includes(stringIn(options, 'type')) || stringIn(options, 'user') !== '' || stringIn(options, 'role') !== ''
}

const capabilities: Check = (pod) => {
  const bad = containersOf(pod).filter((container) => added(container).some((capability) => !defaultCapabilities.includes(capability)))
  const asked = [...new Set(bad.flatMap(added).filter((capability) => !defaultCapabilities.includes(capability)))].sort()
  return bad.length === 0 ? undefined : ['non-default capabilities', `${named('container', bad)} must not include ${quoted(asked)} in securityContext.capabilities.add`]
}

const hostNamespaces: Check = (pod) => {
  const shared = ['hostNetwork', 'hostPID', 'hostIPC'].filter((field) => isTrue(pod, 'spec', field))
  return shared.length === 0 ? undefined : ['host namespaces', shared.map((field) => `${field}=true`).join(', ')]
}

const hostPathVolumes: Check = (pod) => {
  const bad = objectsIn(pod, 'spec', 'volumes').filter((volume) => has(volume, 'hostPath'))
  return bad.length === 0 ? undefined : ['hostPath volumes', named('volume', bad)]
}

const hostPorts: Check = (pod) => {
  const portsOf = (container: JsonObject): readonly number[] => objectsIn(container, 'ports').map((port) => numberIn(port, 'hostPort') ?? 0).filter((port) => port !== 0)
  const bad = containersOf(pod).filter((container) => portsOf(container).length > 0)
  const ports = [...new Set(bad.flatMap(portsOf))].sort((a, b) => a - b)
  return bad.length === 0 ? undefined : ['hostPort', `${named('container', bad)} ${bad.length === 1 ? 'uses' : 'use'} hostPort${ports.length === 1 ? '' : 's'} ${ports.join(', ')}`]
}

const sysctls: Check = (pod) => {
  const bad = objectsIn(podContext(pod), 'sysctls').map((one) => stringIn(one, 'name')).filter((name) => !safeSysctls.includes(name))
  return bad.length === 0 ? undefined : ['forbidden sysctls', bad.join(', ')]
}

const seccompOf = (context: JsonObject): string => stringIn(context, 'seccompProfile', 'type')

/** Any file of the machine would do, also one that the Pod has written itself. Kubernetes accepts such a path at no level. */
function isForeignSeccomp(context: JsonObject): boolean {
  const path = stringIn(context, 'seccompProfile', 'localhostProfile')
  return path.startsWith('/') || path.split('/').includes('..')
}

/** Each with a name, in the order of the reference. */
const baseline: readonly (readonly [string, Check])[] = [
  ['appArmorProfile', ofAll('forbidden AppArmor profile', (context) => stringIn(context, 'appArmorProfile', 'type') === 'Unconfined', 'must not set AppArmor profile type to "Unconfined"')],
  ['capabilities', capabilities],
  ['hostNamespaces', hostNamespaces],
  ['volumes', hostPathVolumes],
  ['hostPorts', hostPorts],
  ['privileged', ofContainers('privileged', (container) => isTrue(contextOf(container), 'privileged'), 'must not set securityContext.privileged=true')],
  ['procMount', ofContainers('procMount', (container) => !['', 'Default'].includes(stringIn(contextOf(container), 'procMount')), 'must not set securityContext.procMount to "Unmasked"')],
  ['seLinuxOptions', ofAll('seLinuxOptions', isForeignSelinux, 'set forbidden securityContext.seLinuxOptions')],
  ['seccompProfile', ofAll('seccompProfile', (context) => seccompOf(context) === 'Unconfined', 'must not set securityContext.seccompProfile.type to "Unconfined"')],
  ['seccompFile', ofAll('seccompProfile', isForeignSeccomp, "must set securityContext.seccompProfile.localhostProfile to a relative path without '..'")],
  ['sysctls', sysctls],
]

const restrictedCapabilities: Check = (pod) => {
  const undropped = containersOf(pod).filter((container) => !stringsIn(contextOf(container), 'capabilities', 'drop').includes('ALL'))
  const adding = containersOf(pod).filter((container) => added(container).some((capability) => capability !== 'NET_BIND_SERVICE'))
  const asked = [...new Set(adding.flatMap(added).filter((capability) => capability !== 'NET_BIND_SERVICE'))].sort()
  const who = [
    ...(undropped.length === 0 ? [] : [`${named('container', undropped)} must set securityContext.capabilities.drop=["ALL"]`]),
    ...(adding.length === 0 ? [] : [`${named('container', adding)} must not include ${quoted(asked)} in securityContext.capabilities.add`]),
  ]
  return who.length === 0 ? undefined : ['unrestricted capabilities', who.join('; ')]
}

const restrictedVolumes: Check = (pod) => {
  const kindOf = (volume: JsonObject): string => Object.keys(volume).find((field) => field !== 'name') ?? ''
  const bad = objectsIn(pod, 'spec', 'volumes').filter((volume) => !plainVolumes.includes(kindOf(volume)))
  const kinds = [...new Set(bad.map(kindOf))].sort()
  return bad.length === 0 ? undefined : ['restricted volume types', `${named('volume', bad)} ${bad.length === 1 ? 'uses' : 'use'} restricted volume type${kinds.length === 1 ? '' : 's'} ${quoted(kinds)}`]
}

/** What the Pod may say for containers that do not say it themselves. */
function inherited(what: string, isRight: (context: JsonObject) => boolean, isSilent: (context: JsonObject) => boolean, rest: string): Check {
  return (pod) => {
    const isStated = isRight(podContext(pod))
    const wrong = containersOf(pod).filter((container) => !isSilent(contextOf(container)) && !isRight(contextOf(container)))
    const open = containersOf(pod).filter((container) => isSilent(contextOf(container)) && !isStated)
    if (wrong.length > 0) return [what, `${named('container', wrong)} must not set ${rest.replace('=true', '=false')}`]
    return open.length === 0 ? undefined : [what, `pod or ${named('container', open)} must set ${rest}`]
  }
}

const restricted: readonly (readonly [string, Check])[] = [
  ['allowPrivilegeEscalation', ofContainers('allowPrivilegeEscalation != false', (container) => contextOf(container).allowPrivilegeEscalation !== false, 'must set securityContext.allowPrivilegeEscalation=false')],
  ['capabilities', restrictedCapabilities],
  ['volumes', restrictedVolumes],
  ['runAsNonRoot', inherited('runAsNonRoot != true', (context) => context.runAsNonRoot === true, (context) => context.runAsNonRoot === undefined, 'securityContext.runAsNonRoot=true')],
  ['runAsUser', ofAll('runAsUser=0', (context) => context.runAsUser === 0, 'must not set runAsUser=0')],
  ['seccompProfile', inherited('seccompProfile', (context) => ['RuntimeDefault', 'Localhost'].includes(seccompOf(context)), (context) => seccompOf(context) === '', 'securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost"')],
]

/** What a Pod, or a template of Pods, asks for that its level forbids, in one text; empty when it keeps to it. */
export function securityViolations(pod: JsonObject, level: SecurityLevel): string {
  const stricter = new Set(restricted.map(([name]) => name))
  const checks = level === 'privileged' ? [] : level === 'baseline' ? baseline : [...baseline.filter(([name]) => !stricter.has(name)), ...restricted]
  return checks.flatMap(([, check]) => {
    const found = check(pod)
    return found === undefined ? [] : [`${found[0]} (${found[1]})`]
  }).join(', ')
}
