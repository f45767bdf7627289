// Tells whoever writes an Ingress or an IngressClass which annotations are not honoured, and whether routes answer 503
// for them; whoever writes a Service, if no Ingress may follow its external name; and whoever writes a NetworkPolicy,
// if it is for another proxy. It refuses nothing: a Secret may come later, and a chart must stay installable while its
// values are put right.
import { proxyImages } from '../../objects/foreign/kinds.ts'
import type { Namespace, Node, Secret, Service } from '../../objects/generated/core-v1.ts'
import type { Ingress, IngressClass, NetworkPolicy } from '../../objects/generated/networking-v1.ts'
import { externalNameOf, externalNameRefusal } from '../model/ingress/destinations.ts'
import { closedBackends } from '../model/ingress/faults.ts'
import { labelsAdmittedInstead, proxyRemedy } from '../model/ingress/network-policies.ts'
import { objectionsTo, objectionText } from '../model/ingress/objections.ts'
import { patternFaults } from '../model/ingress/pattern-faults.ts'
import type { JsonObject } from '../../objects/json.ts'
import {
  alsoServesAnnotation,
  classOf,
  isOwnIngress,
  ownIngressController,
} from '../../objects/services/ingress-class.ts'
import { isInstalled, warnAbout } from '../../apiserver/admission/foreign-settings.ts'
import { splitKey } from '../../client/object-cache.ts'
import type { AdmissionPlugin, AdmissionWorld } from '../../apiserver/admission/types.ts'

const group = 'networking.k8s.io'

/** What admission sees was decoded by the field table of its kind, and so has the fields of its type. */
const asTyped = <T>(object: JsonObject): T => object as T

function find<T>(world: AdmissionWorld, resource: string, namespace: string, name: string): T | undefined {
  const found = world.find('', resource, namespace, name)
  return found && asTyped<T>(found)
}

async function ofOwn(
  ingress: Ingress,
  classes: readonly IngressClass[],
  world: AdmissionWorld,
): Promise<readonly string[]> {
  const secret = (name: string) => find<Secret>(world, 'secrets', ingress.metadata.namespace ?? '', name)
  const service = (key: string) => find<Service>(world, 'services', splitKey(key).namespace ?? '', splitKey(key).name)
  const namespace = (name: string) => find<Namespace>(world, 'namespaces', '', name)
  const faults = [
    ...closedBackends(ingress, { classes, service, namespace }),
    ...(await patternFaults(ingress, classes)),
  ]
  return [...objectionsTo(ingress, { classes, secret }).map(objectionText), ...faults.map(({ message }) => message)]
}

/** A class often comes along with exported Ingresses, and without its controller. */
function lacksController({ spec }: IngressClass, world: AdmissionWorld): boolean {
  const image = proxyImages.get(spec?.controller ?? '')
  return image !== undefined && !isInstalled(image, world)
}

async function ofIngress(ingress: Ingress, world: AdmissionWorld): Promise<readonly string[]> {
  const classes = [...world.all(group, 'ingressclasses')].map((one) => asTyped<IngressClass>(one))
  if (isOwnIngress(ingress, classes)) return ofOwn(ingress, classes, world)
  const name = classOf(ingress)
  if (name === undefined || classes.some((one) => one.metadata.name === name && !lacksController(one, world))) return []
  const unserved = `No controller serves its class ${name}. To have Shoal serve it: shoal ingress --also-serve ${name}`
  // One dry run should list all differences, so also those that would show once Shoal serves the class.
  const adopting: IngressClass = {
    metadata: { annotations: { [alsoServesAnnotation]: name } },
    spec: { controller: ownIngressController },
  }
  const later = await ofOwn(ingress, [adopting], world)
  return [unserved, ...later.map((text) => `Once Shoal serves it: ${text}`)]
}

function ofService(service: Service, world: AdmissionWorld): readonly string[] {
  const host = externalNameOf(service)
  if (host === undefined) return []
  const refusal = externalNameRefusal(host, find<Namespace>(world, 'namespaces', '', service.metadata.namespace ?? ''))
  return refusal === undefined ? [] : [refusal]
}

/** Its annotations hold for all Ingresses of the class, so they are judged as those of one that has no others. */
function ofClass(own: IngressClass): readonly string[] {
  if (own.spec?.controller !== ownIngressController) return []
  const bare: Ingress = { metadata: {}, spec: { ingressClassName: own.metadata.name ?? '' } }
  return objectionsTo(bare, { classes: [own] }).map(
    (objection) => `For every Ingress of this class: ${objectionText(objection)}`,
  )
}

/** The Pods and namespaces of a proxy are labelled with the name that its images have. */
function ofPolicy({ spec }: NetworkPolicy, world: AdmissionWorld): readonly string[] {
  if (spec?.policyTypes?.includes('Ingress') !== true) return []
  const nodes = [...world.all('', 'nodes')].map((one) => asTyped<Node>(one))
  const admitted = labelsAdmittedInstead(spec.ingress ?? [], nodes)
  return [...proxyImages.values()].flatMap((image) => {
    const name = admitted.find((value) => image.test(value))
    if (name === undefined || isInstalled(image, world)) return []
    const effect = "Shoal's proxy is not admitted, so sites answer 502 through every node but their Pod's own"
    return [`It admits the Pods of ${name}, which is not installed. ${effect}. ${proxyRemedy("the Pods' port")}`]
  })
}

export const ingressWarnings: AdmissionPlugin = {
  name: 'IngressWarnings',
  handles: ({ operation, definition, subresource }) =>
    (operation === 'create' || operation === 'update') &&
    subresource === '' &&
    ['/services', `${group}/ingresses`, `${group}/ingressclasses`, `${group}/networkpolicies`].includes(
      `${definition.group}/${definition.resource}`,
    ),
  admit: async (request, world) => {
    const { definition, object } = request
    if (definition.resource === 'services') warnAbout(request, ofService(asTyped<Service>(object), world))
    else if (definition.resource === 'ingresses') warnAbout(request, await ofIngress(asTyped<Ingress>(object), world))
    else if (definition.resource === 'networkpolicies')
      warnAbout(request, ofPolicy(asTyped<NetworkPolicy>(object), world))
    else warnAbout(request, ofClass(asTyped<IngressClass>(object)))
    return object
  },
}
