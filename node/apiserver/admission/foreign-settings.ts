// Tells whoever writes an object what in it was meant for another proxy, load balancer or k3s, and does not work here.
// It refuses nothing, so that a dry run of a whole cluster's manifests lists all differences.
import { objectIn, objectsIn, stringIn } from '../../objects/access.ts'
import { type Marked, unhonouredOn } from '../../objects/foreign/annotations.ts'
import { foreignGroup, foreignKindText, lostProtectionText } from '../../objects/foreign/kinds.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { AdmissionPlugin, AdmissionRequest, AdmissionWorld } from './types.ts'

function textsIn(object: JsonObject, field: 'annotations' | 'labels'): Record<string, string> {
  const texts = objectIn(object, 'metadata', field)
  return Object.fromEntries(Object.keys(texts).map((key) => [key, stringIn(texts, key)]))
}

const markedOf = (object: JsonObject): Marked => ({
  metadata: { annotations: textsIn(object, 'annotations'), labels: textsIn(object, 'labels') },
  spec: { type: stringIn(object, 'spec', 'type'), loadBalancerClass: stringIn(object, 'spec', 'loadBalancerClass') },
})

/** Whether a workload of the cluster has such an image. */
export function isInstalled(image: RegExp, world: AdmissionWorld): boolean {
  return ['deployments', 'daemonsets', 'statefulsets']
    .flatMap((resource) => [...world.all('apps', resource)])
    .flatMap((workload) => objectsIn(workload, 'spec', 'template', 'spec', 'containers'))
    .some((container) => image.test(stringIn(container, 'image')))
}

/** Warns with the object's name: kubectl prints none beside a warning, and drops a text that it has printed before. */
export function warnAbout({ definition, namespace, name, warn }: AdmissionRequest, texts: readonly string[]): void {
  for (const text of texts) warn(`${definition.kind} ${namespace === '' ? '' : `${namespace}/`}${name}: ${text}`)
}

/** See the head of this file. */
export const foreignSettings: AdmissionPlugin = {
  name: 'ForeignSettings',
  handles: ({ operation, subresource }) => (operation === 'create' || operation === 'update') && subresource === '',
  admit: (request, world) => {
    const { definition, object } = request
    // Without a definition kubectl sends no object of the kind, so a dry run can only warn of the definition.
    const isDefinition = definition.kind === 'CustomResourceDefinition'
    const foreign = foreignGroup(isDefinition ? stringIn(object, 'spec', 'group') : definition.group)
    if (foreign !== undefined && !isInstalled(foreign.image, world)) {
      const lost = lostProtectionText(definition.kind, request.name)
      warnAbout(request, [foreignKindText(foreign), ...(lost === undefined ? [] : [lost])])
    }
    const unhonoured = unhonouredOn(definition.kind, markedOf(object)).map(({ text }) => text)
    warnAbout(request, unhonoured)
    return object
  },
}
