// As whom a container runs and what it may do. It gets what Docker would give it; what restricts it and cannot be
// honoured is refused.
import { userIdOf } from '../../objects/docker/annotations.ts'
import { isNamespacedSysctl } from '../../objects/docker/network-settings.ts'
import type { PodSecurityContext, SecurityContext, Sysctl } from '../../objects/generated/core-v1.ts'
import type { Findings } from '../compose/findings.ts'
import type { Service } from '../compose/types.ts'
import { unlessBlank, unlessEmpty } from './names.ts'

interface Account {
  /** The official images that have it; undefined: all images. */
  readonly images?: readonly string[]
  readonly id: number
  readonly idOnAlpine?: number
}

/** Kubernetes takes users by number. These are the numbers that the Docker Official Images promise. */
const accounts = new Map<string, Account>([
  ['root', { id: 0 }],
  ['nobody', { id: 65_534 }],
  ['nogroup', { id: 65_534 }],
  ['postgres', { images: ['postgres'], id: 999, idOnAlpine: 70 }],
  ['mysql', { images: ['mysql', 'mariadb'], id: 999 }],
  ['mongodb', { images: ['mongo'], id: 999 }],
  ['redis', { images: ['redis'], id: 999 }],
  ['node', { images: ['node'], id: 1000 }],
  ['nginx', { images: ['nginx'], id: 101 }],
  ['www-data', { images: ['php', 'wordpress', 'nextcloud', 'httpd'], id: 33, idOnAlpine: 82 }],
])

function idOf(name: string, { image = '', build }: Service): number | undefined {
  if (/^\d+$/.test(name)) return userIdOf(name)
  const account = accounts.get(name)
  const [repository = '', tag = ''] = image.replace(/^(docker\.io\/)?(library\/)?/, '').split(/[:@]/)
  const isKnown = account?.images === undefined || (build === undefined && account.images.includes(repository))
  if (!isKnown) return undefined
  return (tag.includes('alpine') ? account?.idOnAlpine : undefined) ?? account?.id
}

/** The numbers of `user`; undefined if it has a name that only the image can look up. */
export function userNumbers(service: Service): Pick<SecurityContext, 'runAsUser' | 'runAsGroup'> | undefined {
  const ids = (service.user?.replace(/:$/, '').split(':') ?? []).map((name) => idOf(name, service))
  const [runAsUser, runAsGroup] = ids
  return ids.includes(undefined) || ids.length > 2 ? undefined : { runAsUser, runAsGroup }
}

function groupsOf(service: Service, findings: Findings): readonly number[] {
  return service.groupAdd.flatMap((name) => {
    const id = idOf(name, service)
    if (id === undefined)
      findings.warn(service.at('group_add'), `"${name}" is left out: Kubernetes needs the number of a group`)
    return id ?? []
  })
}

/** What one item of `security_opt` sets; undefined if it cannot be honoured. */
function optionOf(option: string): SecurityContext | undefined {
  const [, name, value = 'true'] = /^([^:=]*)(?:[:=](.*))?$/s.exec(option) ?? []
  switch (name) {
    case 'no-new-privileges':
      return value === 'false' ? {} : { allowPrivilegeEscalation: false }
    case 'seccomp':
      return value === 'unconfined' ? { seccompProfile: { type: 'Unconfined' } } : undefined
    case 'apparmor':
      if (value === 'docker-default') return {}
      return {
        appArmorProfile:
          value === 'unconfined' ? { type: 'Unconfined' } : { type: 'Localhost', localhostProfile: value },
      }
    case 'label':
      return value === 'disable' ? { seLinuxOptions: { type: 'spc_t' } } : undefined
    default:
      return undefined
  }
}

function optionsOf(service: Service, findings: Findings): SecurityContext {
  let context: SecurityContext = {}
  for (const option of service.securityOptions) {
    const set = optionOf(option)
    const loosens = option.endsWith('unconfined')
    if (set === undefined && loosens) findings.warn(service.at('security_opt'), `${option} has no effect`)
    if (set === undefined && !loosens) {
      findings.refuse(
        service.at('security_opt'),
        `${option} cannot be honoured, and the container would be less confined; remove it`,
      )
    }
    context = { ...context, ...set }
  }
  if (context.allowPrivilegeEscalation === false && service.privileged) {
    findings.refuse(
      service.at('security_opt'),
      'Kubernetes does not let no-new-privileges go together with privileged; remove one of them',
    )
  }
  return context
}

const capabilities = (names: readonly string[]): readonly string[] | undefined =>
  unlessEmpty(names.map((name) => name.toUpperCase().replace(/^CAP_/, '')))

/** The security context of the service's container. */
export function containerSecurity(service: Service, findings: Findings): SecurityContext | undefined {
  return unlessBlank({
    ...userNumbers(service),
    privileged: service.privileged || undefined,
    readOnlyRootFilesystem: service.readOnly || undefined,
    capabilities: unlessBlank({ add: capabilities(service.capAdd), drop: capabilities(service.capDrop) }),
    ...optionsOf(service, findings),
  })
}

function sysctlsOf(service: Service, opensLowPorts: boolean, findings: Findings): readonly Sysctl[] {
  const hasOwnNetwork = service.networkMode !== 'host'
  // Docker lets every user listen on low ports.
  const lowPorts = hasOwnNetwork && opensLowPorts ? { 'net.ipv4.ip_unprivileged_port_start': '0' } : {}
  return Object.entries({ ...lowPorts, ...service.sysctls }).flatMap(([name, value]) => {
    const isOwn = name.startsWith('net.') ? hasOwnNetwork : !service.hostIpc
    if (isOwn && isNamespacedSysctl(name)) return [{ name, value }]
    findings.warn(
      service.at('sysctls', name),
      'has no effect: it would change the whole node, so set it in /etc/sysctl.d there',
    )
    return []
  })
}

/** The security context of the service's Pods. With `opensLowPorts` every user may listen below port 1024. */
export function podSecurity(service: Service, opensLowPorts: boolean, findings: Findings): PodSecurityContext {
  return {
    // Docker filters system calls unless told otherwise, and Kubernetes only if told so.
    seccompProfile: { type: 'RuntimeDefault' },
    supplementalGroups: unlessEmpty(groupsOf(service, findings)),
    sysctls: unlessEmpty(sysctlsOf(service, opensLowPorts, findings)),
  }
}
