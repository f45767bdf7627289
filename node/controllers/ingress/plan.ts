// What an Ingress should say of itself: the addresses at which it is reached, and what in it leads nowhere. Pure.
import type { Node, Secret, Service } from '../../objects/generated/core-v1.ts'
import type { Ingress, IngressBackend, IngressClass, IngressLoadBalancerIngress } from '../../objects/generated/networking-v1.ts'
import type { HostClaims } from '../../objects/hosts/claims.ts'
import { claimsOfIngress, sharedHostsAnnotation } from '../../objects/hosts/ingress-claims.ts'
import { takenText } from '../../objects/hosts/route-claims.ts'
import { readyAddresses } from '../../objects/node-address.ts'
import { classOf, ownIngressClass, portOf, usualTimeoutAnnotation } from '../../objects/services/ingress-class.ts'

/** Something that a person must put right. */
export interface IngressFault {
  readonly reason: string
  readonly message: string
}

/** Every Ready peer answers, each at its own address. */
export const ingressAddresses = (nodes: readonly Node[]): readonly IngressLoadBalancerIngress[] => readyAddresses(nodes).map((ip) => ({ ip }))

/** All backends that an Ingress names. */
export function backendsOf(ingress: Ingress): readonly IngressBackend[] {
  const { rules, defaultBackend } = ingress.spec ?? {}
  return [...(rules ?? []).flatMap((rule) => (rule.http?.paths ?? []).map((path) => path.backend)), ...(defaultBackend === undefined ? [] : [defaultBackend])]
}

/** What is wrong with an Ingress of a class that is not the cluster's own: many examples name one that has to be installed first. */
export function classFaults(ingress: Ingress, classes: readonly IngressClass[]): readonly IngressFault[] {
  const name = classOf(ingress)
  if (name === undefined || classes.some((one) => one.metadata.name === name)) return []
  return [{ reason: 'ClassNotFound', message: `There is no IngressClass ${name}: nobody serves this Ingress. Set spec.ingressClassName to ${ownIngressClass}, or leave it out.` }]
}

/** The hosts of which another namespace serves what the Ingress wants, each once. */
export function takenHosts(ingress: Ingress, claims: HostClaims): readonly IngressFault[] {
  const faults = new Map<string, IngressFault>()
  for (const claim of claimsOfIngress(ingress, [])) {
    const keeper = faults.has(claim.host) ? undefined : claims.keeperOf(claim)
    if (keeper === undefined) continue
    const message = `${takenText(claim, keeper)} This Ingress gets no requests for ${claim.path} of it. Choose another host, or have ${keeper.namespace} share it by the annotation ${sharedHostsAnnotation}: ${claim.namespace}.`
    faults.set(claim.host, { reason: 'HostTaken', message })
  }
  return [...faults.values()]
}

const looksLikePem = (data: string | undefined, what: RegExp): boolean => what.test(data ?? '')
// "-----BEGIN " in base64, as every PEM file begins; what is inside is found out by the peers, which say so in their logs.
const pemBegin = /^LS0tLS1CRUdJTi/

/** Annotations for one proxy: `nginx.ingress.kubernetes.io/rewrite-target`. */
const ofOtherProxies = /^[a-z-]+\.ingress\.kubernetes\.io\//

/** What leads nowhere or has no effect, each thing once, in a steady order. Services and Secrets by name, of the Ingress' namespace. */
export function ingressFaults(ingress: Ingress, service: (name: string) => Service | undefined, secret: (name: string) => Secret | undefined): readonly IngressFault[] {
  const faults = new Map<string, IngressFault>()
  const add = (reason: string, message: string): void => void faults.set(message, { reason, message })
  const ignored = Object.keys(ingress.metadata.annotations ?? {}).filter((key) => ofOtherProxies.test(key) && key !== usualTimeoutAnnotation).sort()
  if (ignored.length > 0) add('AnnotationsIgnored', `These annotations are for another Ingress proxy and have no effect here: ${ignored.join(', ')}. Requests reach the Service with host and path as they came.`)
  for (const backend of backendsOf(ingress)) {
    if (backend.service === undefined) {
      add('BackendNotSupported', 'A backend is a resource and not a Service. Name a Service instead.')
      continue
    }
    const { name } = backend.service
    const found = service(name)
    const port = backend.service.port?.name || backend.service.port?.number
    if (found === undefined) add('ServiceNotFound', `There is no Service ${name} in its namespace: requests for it are answered 503. Make it, or correct the name.`)
    else if (portOf(found, backend.service) === undefined) add('ServicePortNotFound', `The Service ${name} has no port ${port}: requests for it are answered 503. Correct the port.`)
  }
  for (const { secretName } of ingress.spec?.tls ?? []) {
    if (secretName === undefined || secretName === '') continue
    const data = secret(secretName)?.data
    if (data === undefined) add('SecretNotFound', `There is no Secret ${secretName} in its namespace: its hosts have no certificate. Make it with kubectl create secret tls.`)
    else if (!looksLikePem(data['tls.crt'], pemBegin) || !looksLikePem(data['tls.key'], pemBegin)) add('CertificateBroken', `The Secret ${secretName} has no PEM certificate and key under tls.crt and tls.key: its hosts have no certificate. Make it with kubectl create secret tls.`)
  }
  return [...faults.values()]
}
