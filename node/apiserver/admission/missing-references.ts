// Tells whoever writes an object that it names a load balancer, StorageClass or node that this cluster lacks, as
// manifests from another cluster do. It refuses nothing.
import { objectIn, objectsIn, stringIn, stringsIn } from '../../objects/access.ts'
import { balancerImageOf, foreignClassRemedy } from '../../objects/foreign/balancers.ts'
import type { JsonObject } from '../../objects/json.ts'
import { hostnameLabel } from '../../objects/volumes/annotations.ts'
import { isDefaultClass } from '../../objects/volumes/classes.ts'
import { isInstalled, warnAbout } from './foreign-settings.ts'
import { podPathOf } from './pods/templates.ts'
import type { AdmissionPlugin, AdmissionRequest, AdmissionWorld } from './types.ts'

function ofBalancer(service: JsonObject, world: AdmissionWorld): readonly string[] {
  const name = stringIn(service, 'spec', 'loadBalancerClass')
  const image = balancerImageOf(name)
  if (image === undefined || isInstalled(image, world)) return []
  return [`No load balancer of its loadBalancerClass ${name} runs, so it gets no address. ${foreignClassRemedy}`]
}

function ofClaim(claim: JsonObject, world: AdmissionWorld): readonly string[] {
  const name = stringIn(claim, 'spec', 'storageClassName')
  if (name === '' || stringIn(claim, 'spec', 'volumeName') !== '') return []
  const classes = [...world.all('storage.k8s.io', 'storageclasses')]
  if (classes.some((one) => stringIn(one, 'metadata', 'name') === name)) return []
  // Volumes that people make need no StorageClass, and a cluster without a default class may have only those.
  if (!classes.some((one) => isDefaultClass(objectIn(one, 'metadata', 'annotations')))) return []
  if ([...world.all('', 'persistentvolumes')].some((one) => stringIn(one, 'spec', 'storageClassName') === name))
    return []
  return [
    `There is no StorageClass ${name}, so the claim stays Pending until there is. ` +
      'To use the default class, remove storageClassName.',
  ]
}

function ofPodSpec(spec: JsonObject, world: AdmissionWorld): readonly string[] {
  const required = objectIn(spec, 'affinity', 'nodeAffinity', 'requiredDuringSchedulingIgnoredDuringExecution')
  const ofAffinity = objectsIn(required, 'nodeSelectorTerms')
    .flatMap((term) => objectsIn(term, 'matchExpressions'))
    .filter((one) => stringIn(one, 'key') === hostnameLabel && stringIn(one, 'operator') === 'In')
    .flatMap((one) => stringsIn(one, 'values'))
  const named = new Set([stringIn(spec, 'nodeSelector', hostnameLabel), ...ofAffinity].filter((name) => name !== ''))
  if (named.size === 0) return []
  for (const node of world.all('', 'nodes')) named.delete(stringIn(node, 'metadata', 'labels', hostnameLabel))
  return [...named].map(
    (name) =>
      `It selects the hostname ${name}, which no Node has, so Pods may stay Pending. ` +
      'Correct the nodeSelector or the node affinity.',
  )
}

function missingIn({ definition, object, dryRun }: AdmissionRequest, world: AdmissionWorld): readonly string[] {
  const resource = `${definition.group}/${definition.resource}`
  if (resource === '/services') return ofBalancer(object, world)
  // In a real write, the class may be further down in the same file, and the node may be about to join.
  if (!dryRun) return []
  if (resource === '/persistentvolumeclaims') return ofClaim(object, world)
  const path = podPathOf(definition)
  if (path === undefined) return []
  const ofClaims = objectsIn(object, 'spec', 'volumeClaimTemplates').flatMap((claim) => ofClaim(claim, world))
  return [...ofClaims, ...ofPodSpec(objectIn(object, ...path, 'spec'), world)]
}

/** See the head of this file. */
export const missingReferences: AdmissionPlugin = {
  name: 'MissingReferences',
  handles: ({ operation, subresource }) => (operation === 'create' || operation === 'update') && subresource === '',
  admit: (request, world) => {
    warnAbout(request, missingIn(request, world))
    return request.object
  },
}
