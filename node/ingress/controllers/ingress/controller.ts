// Writes into the status of the cluster's own Ingresses where they are reached, and tells by events what in them leads nowhere.
// It serves no request: that is every peer's network.
import { Gathering } from '../../../base/gathering.ts'
import type { WorkResult } from '../../../base/work-queue.ts'
import { referenceTo } from '../../../client/event-recorder.ts'
import { GatewayObjects } from '../../client/gateway-objects.ts'
import { together } from '../../../client/informer.ts'
import { Lookups } from '../../../client/lookups.ts'
import { keyOf } from '../../../client/object-cache.ts'
import {
  ingressClasses as classType, ingresses as ingressType, namespaces as namespaceType, nodes as nodeType,
  secrets as secretType, services as serviceType,
} from '../../../client/resource-types.ts'
import type { Ingress } from '../../../objects/generated/networking-v1.ts'
import { hostClaims } from '../../model/hosts/all-claims.ts'
import type { HostClaims } from '../../model/hosts/claims.ts'
import { externalNameOf, serviceKeyOf } from '../../model/ingress/destinations.ts'
import { closedBackends } from '../../model/ingress/faults.ts'
import { secretsOfAnnotations } from '../../model/ingress/objections.ts'
import { patternFaults } from '../../model/ingress/pattern-faults.ts'
import { sameJson } from '../../../objects/pods/fnv.ts'
import { isOwnIngress, wantsTheSame } from '../../../objects/services/ingress-class.ts'
import { type Controller, type ControllerDeps, type KeySink, settled } from '../../../controllers/controller.ts'
import { backendsOf, classFaults, ingressAddresses, type IngressFault, ingressFaults, takenHosts } from './plan.ts'

const serviceIndex = 'service'
const secretIndex = 'secret'
/** ExternalName Services, by the Service that they name. */
const aliasIndex = 'alias'

/** The controller of Ingress status and events. Keys are Ingresses. */
export function ingressController(deps: ControllerDeps): Controller {
  const ingresses = deps.informers.of(ingressType)
  const classes = deps.informers.of(classType)
  const services = deps.informers.of(serviceType)
  const secrets = deps.informers.of(secretType)
  const nodes = deps.informers.of(nodeType)
  const namespaces = deps.informers.of(namespaceType)
  const usedNamespaces = new Lookups(namespaces.cache)
  const gatewayObjects = new GatewayObjects(deps.informers)
  services.addIndex(aliasIndex, (service) => [serviceKeyOf(externalNameOf(service) ?? '') ?? []].flat())
  ingresses.addIndex(serviceIndex, (ingress) => backendsOf(ingress).map(({ service }) => `${ingress.metadata.namespace}/${service?.name}`))
  ingresses.addIndex(secretIndex, (ingress) => {
    const names = [...(ingress.spec?.tls ?? []).map(({ secretName }) => secretName), ...secretsOfAnnotations(ingress, [])]
    return names.map((name) => `${ingress.metadata.namespace}/${name}`)
  })
  const client = deps.client.resource(ingressType)
  const events = deps.events('ingress')
  /** What was told of an Ingress last, so that a change of a Node does not tell it again. */
  const told = new Map<string, string>()

  /** Who has which host; made anew after a change of what claims any. */
  let claims: HostClaims | undefined
  const claimsNow = (): HostClaims => (claims ??= hostClaims({
    ...gatewayObjects.snapshot(),
    ingresses: ingresses.cache.list(), ingressClasses: classes.cache.list(), secret: (key) => secrets.cache.get(key),
    nodePorts: deps.ranges?.nodePorts,
  }))

  const tell = (key: string, ingress: Ingress, faults: readonly IngressFault[]): void => {
    const text = JSON.stringify(faults)
    if ((told.get(key) ?? '[]') !== text) for (const { reason, message, annotations } of faults) events.event(referenceTo(ingressType, ingress), 'Warning', reason, message, annotations)
    told.set(key, text)
  }

  const reconcile = async (key: string): Promise<WorkResult> => {
    const ingress = ingresses.cache.get(key)
    if (ingress === undefined || ingress.metadata.deletionTimestamp !== undefined) {
      told.delete(key)
      return settled
    }
    if (!isOwnIngress(ingress, classes.cache.list())) {
      tell(key, ingress, classFaults(ingress, classes.cache.list()))
      return settled
    }
    const namespace = ingress.metadata.namespace ?? ''
    tell(key, ingress, [
      ...takenHosts(ingress, claimsNow(), classes.cache.list()),
      ...ingressFaults(ingress, (name) => services.cache.get(`${namespace}/${name}`), (name) => secrets.cache.get(`${namespace}/${name}`), classes.cache.list()),
      ...closedBackends(ingress, {
        classes: classes.cache.list(), service: (named) => services.cache.get(named), namespace: usedNamespaces.get,
      }),
      ...await patternFaults(ingress, classes.cache.list()),
    ])
    const addresses = ingressAddresses(nodes.cache.list())
    if (sameJson(ingress.status?.loadBalancer?.ingress ?? [], addresses)) return settled
    ingresses.assume(await client.updateStatus({ ...ingress, status: { loadBalancer: addresses.length === 0 ? {} : { ingress: addresses } } }))
    return settled
  }

  const watch = (sink: KeySink): (() => void) => {
    const { changed: all, cancel } = new Gathering(deps.clock, () => ingresses.cache.size + gatewayObjects.routeCount, () => ingresses.cache.list().forEach((ingress) => sink.add(keyOf(ingress))))
    const naming = (index: string, key: string): void => ingresses.cache.byIndex(index, key).forEach((ingress) => sink.add(keyOf(ingress)))
    /** What one has, another one may want. */
    const anew = (): void => {
      claims = undefined
      all()
    }
    return together(
      cancel,
      ingresses.onChange(({ kind, object, previous }) => {
        if (kind === 'deleted') told.delete(keyOf(object))
        // Their status changes no claim, and it is written into each of them.
        if (kind === 'updated' && wantsTheSame(previous, object)) sink.add(keyOf(object))
        else anew()
      }),
      classes.onChange(anew), gatewayObjects.follow({ changed: anew }),
      nodes.onChange(({ kind, object, previous }) => {
        if (kind === 'deleted' || !sameJson(ingressAddresses([object]), previous === undefined ? [] : ingressAddresses([previous]))) all()
      }),
      services.onChange(({ object }) => {
        const aliases = services.cache.byIndex(aliasIndex, keyOf(object))
        for (const one of [object, ...aliases]) naming(serviceIndex, keyOf(one))
      }),
      namespaces.onChange(({ object }) => {
        if (usedNamespaces.concern(keyOf(object))) all()
      }),
      secrets.onChange(({ object }) => naming(secretIndex, keyOf(object))),
    )
  }
  return { name: 'ingress', watch, reconcile }
}
