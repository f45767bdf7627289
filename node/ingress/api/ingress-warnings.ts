// Tells whoever writes an Ingress or an IngressClass which annotations are not honoured, and whether routes answer 503
// for them. It refuses nothing: a Secret may come later, and a chart must stay installable while its values are put
// right.
import type { Secret } from '../../objects/generated/core-v1.ts'
import type { Ingress, IngressClass } from '../../objects/generated/networking-v1.ts'
import { objectionsTo, objectionText } from '../model/ingress/objections.ts'
import { patternFaults } from '../model/ingress/pattern-faults.ts'
import type { JsonObject } from '../../objects/json.ts'
import { isOwnIngress, ownIngressController } from '../../objects/services/ingress-class.ts'
import type { AdmissionPlugin, AdmissionWorld } from '../../apiserver/admission/types.ts'

const group = 'networking.k8s.io'

/** What admission sees was decoded by the field table of its kind, and so has the fields of its type. */
const asTyped = <T>(object: JsonObject): T => object as T

async function ofIngress(ingress: Ingress, namespace: string, world: AdmissionWorld): Promise<readonly string[]> {
  const classes = [...world.all(group, 'ingressclasses')].map((one) => asTyped<IngressClass>(one))
  if (!isOwnIngress(ingress, classes)) return []
  const secret = (name: string): Secret | undefined => {
    const found = world.find('', 'secrets', namespace, name)
    return found && asTyped<Secret>(found)
  }
  const placed = { ...ingress, metadata: { ...ingress.metadata, namespace } }
  const texts = objectionsTo(placed, { classes, secret }).map(objectionText)
  return [...texts, ...(await patternFaults(placed, classes)).map(({ message }) => message)]
}

/** Its annotations hold for all Ingresses of the class, so they are judged as those of one that has no others. */
function ofClass(own: IngressClass): readonly string[] {
  if (own.spec?.controller !== ownIngressController) return []
  const bare: Ingress = { metadata: {}, spec: { ingressClassName: own.metadata.name ?? '' } }
  return objectionsTo(bare, { classes: [own] }).map(
    (objection) => `For every Ingress of this class: ${objectionText(objection)}`,
  )
}

export const ingressWarnings: AdmissionPlugin = {
  name: 'IngressWarnings',
  handles: ({ operation, definition, subresource }) =>
    (operation === 'create' || operation === 'update') &&
    subresource === '' &&
    definition.group === group &&
    ['ingresses', 'ingressclasses'].includes(definition.resource),
  admit: async ({ definition, object, namespace, warn }, world) => {
    const texts =
      definition.resource === 'ingresses'
        ? await ofIngress(asTyped<Ingress>(object), namespace, world)
        : ofClass(asTyped<IngressClass>(object))
    for (const text of texts) warn(text)
    return object
  },
}
