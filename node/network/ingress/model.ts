// Makes the route table out of Ingresses, Services, endpoints and Secrets. Pure. Endpoints are those that the Service proxy
// would choose, so what is suspected leaves both at once. Of two Ingresses that want the same the older one has it; where they are of two
// namespaces, the one that had the host first keeps it.
import type { Secret, Service } from '../../objects/generated/core-v1.ts'
import type { Ingress, IngressBackend, IngressClass } from '../../objects/generated/networking-v1.ts'
import { HostClaims } from '../../objects/hosts/claims.ts'
import { claimsOfIngresses } from '../../objects/hosts/ingress-claims.ts'
import { answerTimeoutAnnotation, classOf, isOwnIngress, ownIngressController, portOf, usualTimeoutAnnotation } from '../../objects/services/ingress-class.ts'
import type { ServingInput } from '../proxy/model.ts'
import { pairOf, targetOf } from './named.ts'
import type { Route, RouteTable, ServedCertificate } from './routing.ts'
import type { Target } from './types.ts'

export interface IngressInput extends ServingInput {
  readonly ingresses: readonly Ingress[]
  readonly classes: readonly IngressClass[]
  /** By `namespace/name`. */
  readonly service: (key: string) => Service | undefined
  readonly secret: (key: string) => Secret | undefined
  /** Who has which host; undefined: only Ingresses claim any. */
  readonly claims?: HostClaims
}

const order = (ingress: Ingress): string => `${ingress.metadata.creationTimestamp ?? ''}/${ingress.metadata.namespace ?? ''}/${ingress.metadata.name ?? ''}`

/** The time in milliseconds; undefined if nothing ends an answer. Text that is no time says nothing. */
function answerMsOf(ingress: Ingress, classes: readonly IngressClass[]): number | undefined {
  const own = classes.find((one) => one.spec?.controller === ownIngressController && [undefined, one.metadata.name].includes(classOf(ingress)))
  const { annotations = {} } = ingress.metadata
  const stated = [annotations[answerTimeoutAnnotation], annotations[usualTimeoutAnnotation], own?.metadata.annotations?.[answerTimeoutAnnotation]]
    .find((text) => /^\d{1,6}s?$/.test(text ?? ''))
  const seconds = Number.parseInt(stated ?? '0', 10)
  return seconds === 0 ? undefined : seconds * 1_000
}

function backendsOf(namespace: string, backend: IngressBackend, input: IngressInput): Target {
  const key = `${namespace}/${backend.service?.name ?? ''}`
  const service = input.service(key)
  const port = service === undefined || backend.service === undefined ? undefined : portOf(service, backend.service)
  return service === undefined || port === undefined ? { service: key, isHttp2: false, backends: [] } : targetOf(service, port, input)
}

function routesOf(ingress: Ingress, input: IngressInput): readonly Route[] {
  const namespace = ingress.metadata.namespace ?? ''
  const rules = ingress.spec?.rules ?? []
  const routes: Route[] = []
  for (const rule of rules) {
    for (const path of rule.http?.paths ?? []) {
      routes.push({
        host: (rule.host ?? '').toLowerCase(), path: path.path === undefined || path.path === '' ? '/' : path.path,
        match: path.pathType === 'Exact' ? 'exact' : 'prefix', isDefault: false, ...backendsOf(namespace, path.backend, input),
      })
    }
  }
  const fallback = ingress.spec?.defaultBackend
  if (fallback === undefined) return routes
  const target = backendsOf(namespace, fallback, input)
  const hosts = new Set([...rules.map((rule) => (rule.host ?? '').toLowerCase()), ''])
  return [...routes, ...[...hosts].map((host): Route => ({ host, path: '/', match: 'prefix', isDefault: true, ...target }))]
}

function certificatesOf(ingress: Ingress, input: IngressInput): readonly ServedCertificate[] {
  const every = (ingress.spec?.rules ?? []).flatMap((rule) => (rule.host === undefined || rule.host === '' ? [] : [rule.host]))
  return (ingress.spec?.tls ?? []).flatMap((tls) => {
    const secret = input.secret(`${ingress.metadata.namespace ?? ''}/${tls.secretName ?? ''}`)
    const hosts = (tls.hosts === undefined || tls.hosts.length === 0 ? every : tls.hosts).map((host) => host.toLowerCase())
    const { certificate, key } = pairOf(secret)
    return certificate === '' || key === '' ? [] : [{ hosts, ingress: `${ingress.metadata.namespace ?? ''}/${ingress.metadata.name ?? ''}`, secret: tls.secretName ?? '', certificate, key }]
  })
}

/** The table that should be in force now. */
export function routeTable(input: IngressInput): RouteTable {
  const own = input.ingresses
    .filter((ingress) => ingress.metadata.deletionTimestamp === undefined && isOwnIngress(ingress, input.classes))
    .sort((a, b) => (order(a) < order(b) ? -1 : 1))
  const { claims = new HostClaims(claimsOfIngresses(own, input.classes)) } = input
  const routes = own.flatMap((ingress) => {
    const answerMs = answerMsOf(ingress, input.classes)
    const namespace = ingress.metadata.namespace ?? ''
    return routesOf(ingress, input).filter((route) => claims.keeperOf({ ...route, port: 0, namespace }) === undefined).map((route) => (answerMs === undefined ? route : { ...route, answerMs }))
  })
  return { routes, certificates: own.flatMap((ingress) => certificatesOf(ingress, input)) }
}
