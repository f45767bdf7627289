// `dns`, `host-gateway`, `ipv4_address` and the sysctls that Kubernetes calls unsafe. Shoal 0.3.0 ignored them, so a
// service that it has deployed gets them only when it restarts anyway (../../registries/postponing.ts). Pure.
import {
  dnsServersAnnotation,
  fixedAddressesAnnotation,
  hostGatewayAnnotation,
  isNamespacedSysctl,
} from '../../../objects/docker/network-settings.ts'
import { dnsSubdomain } from '../../../objects/names.ts'
import { safeSysctls } from '../../../objects/pods/security-levels.ts'
import type { Service } from '../../compose/types.ts'
import type { Converting } from '../converting.ts'
import { mentions } from '../mentions.ts'
import { objectName } from '../names.ts'
import type { Postponement } from '../types.ts'
import { getsDockerDefaults } from './defaults.ts'

/** On a workload: its Pods have all of these settings that its service asks for. */
export const networkSettingsAnnotation = 'shoal.dev/network-settings'

const explanations: Readonly<Record<Postponement, string>> = {
  unchanged: 'takes effect once the service changes or is deployed with --pull',
  olderNodes: 'needs a newer version than some nodes run; see `shoal upgrade`',
}

type Annotations = Readonly<Record<string, string>>

const postponementOf = (service: Service, converting: Converting): Postponement | undefined =>
  converting.options.postponed?.get(service.name) ?? (getsDockerDefaults(service, converting) ? undefined : 'unchanged')

/** The service without the settings that it does not get yet. Warns of each. */
export function withoutPostponed(service: Service, converting: Converting): Service {
  const reason = postponementOf(service, converting)
  if (reason === undefined) return service
  const unsafe = Object.keys(service.sysctls).filter((name) => isNamespacedSysctl(name) && !safeSysctls.includes(name))
  const origins = [
    ...(service.dnsServers.length > 0 ? [service.at('dns')] : []),
    ...(service.dnsSearch.includes('.') ? [service.at('dns_search')] : []),
    ...(service.hostGatewayNames.length > 0 ? [service.at('extra_hosts')] : []),
    ...unsafe.map((name) => service.at('sysctls', name)),
  ]
  if (!converting.awaitsImages) for (const origin of origins) converting.findings.warn(origin, explanations[reason])
  return {
    ...service,
    dnsServers: [],
    dnsSearch: service.dnsSearch.filter((domain) => domain !== '.'),
    hostGatewayNames: [],
    sysctls: Object.fromEntries(Object.entries(service.sysctls).filter(([name]) => !unsafe.includes(name))),
  }
}

/** The fixed addresses on the service's networks, as its annotation lists them. Warns of what they cannot do. */
function reachedAddresses(service: Service, converting: Converting): readonly string[] {
  const { project, findings, awaitsImages } = converting
  const postponement = postponementOf(service, converting)
  return project.services.flatMap((owner) =>
    owner.fixedAddresses.flatMap(({ origin, network, address, subnets }) => {
      if (!service.networks.includes(network)) return []
      if (postponement !== undefined) {
        if (!awaitsImages) findings.warn(origin, `for ${service.name}, this ${explanations[postponement]}`)
        return []
      }
      for (const subnet of subnets.filter((each) => mentions(service, each.split('/')[0] ?? '', project)))
        findings.warn(origin, `${service.name} names the subnet ${subnet}, but its clients have other addresses`)
      if (owner.name === (service.sidecar ?? service.name)) return [address]
      if (owner.deploy.endpointMode === 'vip') return [`${address}=${objectName(owner.name)}-ip`]
      findings.warn(origin, 'has no effect with deploy.endpoint_mode: dnsrr')
      return []
    }),
  )
}

/** The annotations of the service's Pods. */
export function networkSettingsOf(service: Service, converting: Converting): Annotations {
  const { findings } = converting
  const addresses = reachedAddresses(service, converting)
  const names = service.hostGatewayNames.flatMap((name) => {
    if (dnsSubdomain(name.toLowerCase()).length === 0) return [name.toLowerCase()]
    findings.warn(service.at('extra_hosts'), `${name} is left out: Kubernetes does not take such a name`)
    return []
  })
  const servers = service.networkMode === 'host' ? [] : service.dnsServers
  return {
    ...(servers.length === 0 ? {} : { [dnsServersAnnotation]: servers.join(',') }),
    ...(addresses.length === 0 ? {} : { [fixedAddressesAnnotation]: addresses.join(',') }),
    ...(names.length === 0 ? {} : { [hostGatewayAnnotation]: names.join(',') }),
  }
}

/** The annotation of the service's workload, in a conversion that is deployed. */
export function networkSettingsRecord(service: Service, converting: Converting): Annotations {
  const isApplied = converting.options.postponed !== undefined && postponementOf(service, converting) === undefined
  return isApplied ? { [networkSettingsAnnotation]: 'true' } : {}
}
