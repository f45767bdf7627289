// The Pod Security Standards: what Pods of each level may not ask for, as each release of Kubernetes has it. Pure; findings are worded as
// the reference words them. Source: Kubernetes documentation, "Pod Security Standards".
import { has, isTrue, numberIn, objectIn, objectsIn, stringIn, stringsIn, valueIn } from '../access.ts'
import type { JsonObject } from '../json.ts'

export type SecurityLevel = 'privileged' | 'baseline' | 'restricted'

export const securityLevels: readonly SecurityLevel[] = ['privileged', 'baseline', 'restricted']

/** What is forbidden, and who asks for it. */
export type Violation = readonly [what: string, who: string]

/** `minor` is that of the release by which the Pod is judged. Undefined if the Pod keeps to the rule. */
type Check = (pod: JsonObject, minor: number) => Violation | undefined

const quoted = (names: readonly string[]): string => names.map((name) => `"${name}"`).join(', ')
const distinct = (texts: readonly string[]): readonly string[] => [...new Set(texts)].sort()
const plural = (word: string, items: readonly unknown[]): string => (items.length === 1 ? word : `${word}s`)
const uses = (items: readonly unknown[]): string => (items.length === 1 ? 'uses' : 'use')
/** Including init and ephemeral containers. */
export const containersOf = (pod: JsonObject): readonly JsonObject[] => ['initContainers', 'containers', 'ephemeralContainers'].flatMap((list) => objectsIn(pod, 'spec', list))
const contextOf = (one: JsonObject): JsonObject => objectIn(one, 'securityContext')
const podContext = (pod: JsonObject): JsonObject => objectIn(pod, 'spec', 'securityContext')

/** `container "a"`, or `containers "a", "b"`. */
const named = (word: string, items: readonly JsonObject[]): string => `${plural(word, items)} ${quoted(items.map((item) => stringIn(item, 'name')))}`

/** The containers that ask for something forbidden, and what that is. */
function offenders(pod: JsonObject, forbiddenOf: (container: JsonObject) => readonly string[]): { bad: readonly JsonObject[]; values: readonly string[] } {
  const bad = containersOf(pod).filter((container) => forbiddenOf(container).length > 0)
  return { bad, values: distinct(bad.flatMap(forbiddenOf)) }
}

/** The Pod and those containers whose security context is forbidden: in words, and the contexts. */
function setters(pod: JsonObject, isForbidden: (context: JsonObject) => boolean): { who: readonly string[]; contexts: readonly JsonObject[] } {
  const bad = containersOf(pod).filter((container) => isForbidden(contextOf(container)))
  const ofPod = isForbidden(podContext(pod)) ? [podContext(pod)] : []
  return { who: [...ofPod.map(() => 'pod'), ...(bad.length === 0 ? [] : [named('container', bad)])], contexts: [...ofPod, ...bad.map(contextOf)] }
}

/** A rule for the security context of containers. */
const ofContainers = (what: string, isForbidden: (context: JsonObject) => boolean, demand: string): Check => (pod) => {
  const bad = containersOf(pod).filter((container) => isForbidden(contextOf(container)))
  return bad.length === 0 ? undefined : [what, `${named('container', bad)} ${demand}`]
}

/** A rule for that of the Pod as well. */
const ofAll = (what: string, isForbidden: (context: JsonObject) => boolean, demand: string): Check => (pod) => {
  const { who } = setters(pod, isForbidden)
  return who.length === 0 ? undefined : [what, `${who.join(' and ')} ${demand}`]
}

/** A rule that each container keeps to by a field of its own or by the Pod's. */
const inherited = (what: string, field: string, explicit: Check, demand: string): Check => (pod, minor) => {
  const silent = has(podContext(pod), field) ? [] : containersOf(pod).filter((container) => !has(contextOf(container), field))
  return explicit(pod, minor) ?? (silent.length === 0 ? undefined : [what, `pod or ${named('container', silent)} must set securityContext.${demand}`])
}

/** What only Linux has is not asked of Pods for Windows, which no Node here starts. */
const unlessWindows = (check: Check): Check => (pod, minor) => (minor >= 25 && stringIn(pod, 'spec', 'os', 'name') === 'windows' ? undefined : check(pod, minor))

/** Root in a user namespace is nobody on the machine. */
const unlessOwnUsers = (check: Check): Check => (pod, minor) => (minor >= 35 && valueIn(pod, 'spec', 'hostUsers') === false ? undefined : check(pod, minor))

const confining = ['RuntimeDefault', 'Localhost']
const isUnconfined = (field: string) => (context: JsonObject): boolean => has(context, field) && !confining.includes(stringIn(context, field, 'type'))
const isConfiningAnnotation = (text: string): boolean => text === 'runtime/default' || text.startsWith('localhost/')

/** Annotations that `isForbidden`, as `key="value"`. */
function annotationsOf(pod: JsonObject, isForbidden: (key: string, text: string) => boolean): readonly string[] {
  const all = Object.entries(objectIn(pod, 'metadata', 'annotations'))
  return all.filter(([key, text]) => isForbidden(key, String(text))).map(([key, text]) => `${key}=${JSON.stringify(text)}`).sort()
}

const appArmor: Check = (pod) => {
  const { who, contexts } = setters(pod, isUnconfined('appArmorProfile'))
  const annotations = annotationsOf(pod, (key, text) => key.startsWith('container.apparmor.security.beta.kubernetes.io/') && text !== '' && !isConfiningAnnotation(text))
  const values = [...distinct(contexts.map((context) => stringIn(context, 'appArmorProfile', 'type'))), ...annotations]
  const all = annotations.length === 0 ? who : [...who, plural('annotation', annotations)]
  return all.length === 0 ? undefined : [plural('forbidden AppArmor profile', values), `${all.join(' and ')} must not set AppArmor profile type to ${quoted(values)}`]
}

/** Those that the baseline level allows adding. */
export const defaultCapabilities = [
  'AUDIT_WRITE', 'CHOWN', 'DAC_OVERRIDE', 'FOWNER', 'FSETID', 'KILL', 'MKNOD', 'NET_BIND_SERVICE', 'SETFCAP', 'SETGID', 'SETPCAP', 'SETUID', 'SYS_CHROOT',
]

/** Who adds other capabilities than these. */
function adding(pod: JsonObject, allowed: readonly string[]): string | undefined {
  const { bad, values } = offenders(pod, (container) => stringsIn(contextOf(container), 'capabilities', 'add').filter((one) => !allowed.includes(one)))
  return bad.length === 0 ? undefined : `${named('container', bad)} must not include ${quoted(values)} in securityContext.capabilities.add`
}

const capabilities: Check = (pod) => {
  const who = adding(pod, defaultCapabilities)
  return who === undefined ? undefined : ['non-default capabilities', who]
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
  const portsOf = (container: JsonObject): readonly number[] => objectsIn(container, 'ports').map((port) => numberIn(port, 'hostPort') ?? 0)
  const { bad, values } = offenders(pod, (container) => portsOf(container).filter((port) => port !== 0).map(String))
  return bad.length === 0 ? undefined : ['hostPort', `${named('container', bad)} ${uses(bad)} ${plural('hostPort', values)} ${values.join(', ')}`]
}

const handlers = [['livenessProbe'], ['readinessProbe'], ['startupProbe'], ['lifecycle', 'postStart'], ['lifecycle', 'preStop']]

/** With a host, the kubelet would call what the Pod itself may not reach. */
const probedHosts: Check = (pod) => {
  const hostsOf = (container: JsonObject): readonly string[] =>
    handlers.flatMap((handler) => ['httpGet', 'tcpSocket'].map((action) => stringIn(container, ...handler, action, 'host'))).filter((host) => host !== '')
  const { bad, values } = offenders(pod, hostsOf)
  const names = distinct(bad.map((container) => stringIn(container, 'name')))
  const what = 'probe or lifecycle host'
  return bad.length === 0 ? undefined : [what, `${plural('container', names)} ${quoted(names)} ${uses(names)} ${plural(what, values)} ${quoted(values)}`]
}

const procMount: Check = (pod) => {
  const typeOf = (container: JsonObject): string => String(contextOf(container).procMount ?? 'Default')
  const { bad, values } = offenders(pod, (container) => [typeOf(container)].filter((type) => type !== 'Default'))
  return bad.length === 0 ? undefined : ['procMount', `${named('container', bad)} must not set securityContext.procMount to ${quoted(values)}`]
}

const seLinux: Check = (pod, minor) => {
  const allowed = ['', 'container_t', 'container_init_t', 'container_kvm_t', ...(minor >= 31 ? ['container_engine_t'] : [])]
  const option = (context: JsonObject, name: string): string => stringIn(context, 'seLinuxOptions', name)
  const { who, contexts } = setters(pod, (context) => !allowed.includes(option(context, 'type')) || option(context, 'user') + option(context, 'role') !== '')
  const types = distinct(contexts.map((context) => option(context, 'type')).filter((type) => !allowed.includes(type)))
  const faults = [
    ...(types.length === 0 ? [] : [`${plural('type', types)} ${quoted(types)}`]),
    ...['user', 'role'].filter((name) => contexts.some((context) => option(context, name) !== '')).map((name) => `${name} may not be set`),
  ]
  return who.length === 0 ? undefined : ['seLinuxOptions', `${who.join(' and ')} set forbidden securityContext.seLinuxOptions: ${faults.join('; ')}`]
}

const seccompField: Check = (pod) => {
  const { who, contexts } = setters(pod, isUnconfined('seccompProfile'))
  const types = distinct(contexts.map((context) => stringIn(context, 'seccompProfile', 'type')))
  return who.length === 0 ? undefined : ['seccompProfile', `${who.join(' and ')} must not set securityContext.seccompProfile.type to ${quoted(types)}`]
}

/** Releases before 1.19 had no field, and judged annotations. */
const seccomp: Check = (pod, minor) => {
  if (minor >= 19) return seccompField(pod, minor)
  const keys = ['seccomp.security.alpha.kubernetes.io/pod', ...containersOf(pod).map((one) => `container.seccomp.security.alpha.kubernetes.io/${stringIn(one, 'name')}`)]
  const bad = annotationsOf(pod, (key, text) => keys.includes(key) && text !== 'docker/default' && !isConfiningAnnotation(text))
  return bad.length === 0 ? undefined : ['seccompProfile', `forbidden ${plural('annotation', bad)} ${bad.join(', ')}`]
}

/** Any file of the machine would do, also one that the Pod has written itself. Only a template that an earlier release stored can have such a path. */
function isForeignSeccomp(context: JsonObject): boolean {
  const path = stringIn(context, 'seccompProfile', 'localhostProfile')
  return path.startsWith('/') || path.split('/').includes('..')
}

/** Kernel settings with which a Pod harms nobody else, by the release that has allowed them. */
const sysctlsSince: readonly (readonly [minor: number, names: readonly string[]])[] = [
  [0, ['kernel.shm_rmid_forced', 'net.ipv4.ip_local_port_range', 'net.ipv4.ip_unprivileged_port_start', 'net.ipv4.tcp_syncookies', 'net.ipv4.ping_group_range']],
  [27, ['net.ipv4.ip_local_reserved_ports']],
  [29, ['net.ipv4.tcp_keepalive_time', 'net.ipv4.tcp_fin_timeout', 'net.ipv4.tcp_keepalive_intvl', 'net.ipv4.tcp_keepalive_probes']],
  [32, ['net.ipv4.tcp_rmem', 'net.ipv4.tcp_wmem']],
]

/** All of them. */
export const safeSysctls = sysctlsSince.flatMap(([, names]) => names)

const sysctls: Check = (pod, minor) => {
  const isSafe = (name: string): boolean => sysctlsSince.some(([since, names]) => since <= minor && names.includes(name))
  const bad = objectsIn(podContext(pod), 'sysctls').map((one) => stringIn(one, 'name')).filter((name) => !isSafe(name))
  return bad.length === 0 ? undefined : ['forbidden sysctls', bad.join(', ')]
}

const restrictedCapabilities: Check = (pod) => {
  const undropped = containersOf(pod).filter((container) => !stringsIn(contextOf(container), 'capabilities', 'drop').includes('ALL'))
  const keeping = undropped.length === 0 ? undefined : `${named('container', undropped)} must set securityContext.capabilities.drop=["ALL"]`
  const who = [keeping, adding(pod, ['NET_BIND_SERVICE'])].filter((part) => part !== undefined)
  return who.length === 0 ? undefined : ['unrestricted capabilities', who.join('; ')]
}

const plainVolumes = ['configMap', 'csi', 'downwardAPI', 'emptyDir', 'ephemeral', 'image', 'persistentVolumeClaim', 'projected', 'secret']

const restrictedVolumes: Check = (pod) => {
  const kindsOf = (volume: JsonObject): readonly string[] => Object.keys(volume).filter((field) => field !== 'name' && !plainVolumes.includes(field))
  const bad = objectsIn(pod, 'spec', 'volumes').filter((volume) => kindsOf(volume).length > 0)
  const kinds = distinct(bad.flatMap(kindsOf))
  return bad.length === 0 ? undefined : ['restricted volume types', `${named('volume', bad)} ${uses(bad)} ${plural('restricted volume type', kinds)} ${quoted(kinds)}`]
}

const privileged = ofContainers('privileged', (context) => isTrue(context, 'privileged'), 'must not set securityContext.privileged=true')
const seccompFile = ofAll('seccompProfile', isForeignSeccomp, "must set securityContext.seccompProfile.localhostProfile to a relative path without '..'")
const hostProcess = ofAll('hostProcess', (context) => isTrue(context, 'windowsOptions', 'hostProcess'), 'must not set securityContext.windowsOptions.hostProcess=true')
const escalation = ofContainers('allowPrivilegeEscalation != false', (context) => context.allowPrivilegeEscalation !== false, 'must set securityContext.allowPrivilegeEscalation=false')
const asksForRoot = ofAll('runAsNonRoot != true', (context) => context.runAsNonRoot === false, 'must not set securityContext.runAsNonRoot=false')
const nonRoot = inherited('runAsNonRoot != true', 'runAsNonRoot', asksForRoot, 'runAsNonRoot=true')
const rootUser = ofAll('runAsUser=0', (context) => context.runAsUser === 0, 'must not set runAsUser=0')
const confined = inherited('seccompProfile', 'seccompProfile', seccompField, 'seccompProfile.type to "RuntimeDefault" or "Localhost"')

interface Rule {
  readonly level: SecurityLevel
  readonly check: Check
  /** The minor release that brought it. */
  readonly since?: number
  /** A stricter rule takes the place of the milder one with the same subject. */
  readonly subject?: string
}

/** In the order in which the reference reports them. */
const rules: readonly Rule[] = [
  { level: 'baseline', check: appArmor },
  { level: 'baseline', check: capabilities, subject: 'capabilities' },
  { level: 'baseline', check: hostNamespaces },
  { level: 'baseline', check: hostPathVolumes, subject: 'volumes' },
  { level: 'baseline', check: hostPorts },
  { level: 'baseline', check: probedHosts, since: 34 },
  { level: 'baseline', check: privileged },
  { level: 'baseline', check: unlessOwnUsers(procMount), subject: 'procMount' },
  { level: 'baseline', check: seLinux },
  { level: 'baseline', check: seccomp, subject: 'seccomp' },
  { level: 'baseline', check: seccompFile },
  { level: 'baseline', check: sysctls },
  { level: 'baseline', check: hostProcess },
  { level: 'restricted', check: unlessWindows(escalation), since: 8 },
  { level: 'restricted', check: unlessWindows(restrictedCapabilities), since: 22, subject: 'capabilities' },
  { level: 'restricted', check: procMount, since: 35, subject: 'procMount' },
  { level: 'restricted', check: restrictedVolumes, subject: 'volumes' },
  { level: 'restricted', check: unlessOwnUsers(nonRoot) },
  { level: 'restricted', check: unlessOwnUsers(rootUser), since: 23 },
  { level: 'restricted', check: unlessWindows(confined), since: 19, subject: 'seccomp' },
]

/** What a Pod, or a template of Pods, asks for that the level forbids in that minor release of Kubernetes. */
export function violationsOf(pod: JsonObject, level: SecurityLevel, minor: number): readonly Violation[] {
  const holding = rules.filter((rule) => (rule.since ?? 0) <= minor && securityLevels.indexOf(rule.level) <= securityLevels.indexOf(level))
  const isReplaced = (rule: Rule): boolean => rule.subject !== undefined && holding.findLast(({ subject }) => subject === rule.subject) !== rule
  return holding.filter((rule) => !isReplaced(rule)).map(({ check }) => check(pod, minor)).filter((found) => found !== undefined)
}

/** The same in one text, by the newest release unless one is named; empty if the Pod keeps to the level. */
export function securityViolations(pod: JsonObject, level: SecurityLevel, minor = Infinity): string {
  return violationsOf(pod, level, minor).map(([what, who]) => `${what} (${who})`).join(', ')
}
