// What in an Ingress leads nowhere or has no effect, as its events and `shoal why` tell it. Pure.
import type { Secret, Service } from '../../../objects/generated/core-v1.ts'
import type { Ingress, IngressBackend, IngressClass } from '../../../objects/generated/networking-v1.ts'
import { classOf, ownIngressClass, portOf } from '../../../objects/services/ingress-class.ts'
import { destinationOf, type DestinationWorld } from './destinations.ts'
import { objectionsTo, objectionText } from './objections.ts'

/** Something that a person must put right. */
export interface IngressFault {
  readonly reason: string
  readonly message: string
  /** Of its event. */
  readonly annotations?: Record<string, string>
}

/** All backends that an Ingress names. */
export function backendsOf(ingress: Ingress): readonly IngressBackend[] {
  const { rules, defaultBackend } = ingress.spec ?? {}
  return [
    ...(rules ?? []).flatMap((rule) => (rule.http?.paths ?? []).map((path) => path.backend)),
    ...(defaultBackend === undefined ? [] : [defaultBackend]),
  ]
}

/** Why routes to some of its backends are closed, each reason once. */
export function closedBackends(ingress: Ingress, world: DestinationWorld): readonly IngressFault[] {
  const all = backendsOf(ingress).map(({ service }) => service && destinationOf(ingress, service, world))
  const reasons = all.flatMap((destination) => (destination?.kind === 'closed' ? [destination.why] : []))
  return [...new Set(reasons)].map((message) => ({ reason: 'RouteClosed', message }))
}

/**
 * What is wrong with an Ingress of a class that is not the cluster's own: many examples name one that has to be
 * installed first.
 */
export function classFaults(ingress: Ingress, classes: readonly IngressClass[]): readonly IngressFault[] {
  const name = classOf(ingress)
  if (name === undefined || classes.some((one) => one.metadata.name === name)) return []
  const remedy = `Set spec.ingressClassName to ${ownIngressClass}, or leave it out, or run shoal ingress --also-serve ${name}.`
  return [
    { reason: 'ClassNotFound', message: `There is no IngressClass ${name}: nobody serves this Ingress. ${remedy}` },
  ]
}

/**
 * Text may stand before a block, as OpenSSL writes it. What is inside is found out by the peers, which tell of it by an
 * event.
 */
const hasPem = (data: string | undefined): boolean => atob(data ?? '').includes('-----BEGIN ')

/** What of its annotations is not honoured. `RouteClosed` answers 503, and `AnnotationsIgnored` is served. */
function annotationFaults(
  ingress: Ingress,
  secret: (name: string) => Secret | undefined,
  classes: readonly IngressClass[],
): readonly IngressFault[] {
  return objectionsTo(ingress, { classes, secret }).map((objection) => ({
    reason: objection.closes === 'nothing' ? 'AnnotationsIgnored' : 'RouteClosed',
    message: objectionText(objection),
  }))
}

/**
 * What leads nowhere or has no effect, each thing once, in a steady order. Services and Secrets by name, of the
 * Ingress' namespace.
 */
export function ingressFaults(
  ingress: Ingress,
  service: (name: string) => Service | undefined,
  secret: (name: string) => Secret | undefined,
  classes: readonly IngressClass[] = [],
): readonly IngressFault[] {
  const faults = new Map<string, IngressFault>()
  const add = (reason: string, message: string): void => void faults.set(message, { reason, message })
  for (const { reason, message } of annotationFaults(ingress, secret, classes)) add(reason, message)
  for (const backend of backendsOf(ingress)) {
    if (backend.service === undefined) {
      add('BackendNotSupported', 'A backend is a resource and not a Service. Name a Service instead.')
      continue
    }
    const { name } = backend.service
    const found = service(name)
    const port = backend.service.port?.name || backend.service.port?.number
    if (found === undefined)
      add(
        'ServiceNotFound',
        `There is no Service ${name} in its namespace: requests for it are answered 503. Make it, or correct the name.`,
      )
    else if (portOf(found, backend.service) === undefined)
      add(
        'ServicePortNotFound',
        `The Service ${name} has no port ${port}: requests for it are answered 503. Correct the port.`,
      )
  }
  for (const { secretName } of ingress.spec?.tls ?? []) {
    if (secretName === undefined || secretName === '') continue
    const data = secret(secretName)?.data
    if (data === undefined)
      add(
        'SecretNotFound',
        `There is no Secret ${secretName} in its namespace: its hosts have no certificate. Make it with kubectl create secret tls.`,
      )
    else if (!hasPem(data['tls.crt']) || !hasPem(data['tls.key']))
      add(
        'CertificateBroken',
        `The Secret ${secretName} has no PEM certificate and key under tls.crt and tls.key: its hosts have no certificate. Make it with kubectl create secret tls.`,
      )
  }
  return [...faults.values()]
}
