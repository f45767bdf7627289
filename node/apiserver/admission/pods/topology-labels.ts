// Gives a Pod the zone and the region of its Node as labels, when it is bound or made with a Node, so that it can read
// them through the Downward API. Source: KEP-4742.
import { speaks } from '../../../base/releases.ts'
import { mapField, objectIn, stringIn, withFields } from '../../../objects/access.ts'
import type { AdmissionPlugin } from '../types.ts'

const copied = ['topology.kubernetes.io/zone', 'topology.kubernetes.io/region']

export const podTopologyLabels: AdmissionPlugin = {
  name: 'PodTopologyLabels',
  handles: ({ operation, definition, subresource }) =>
    definition.group === '' &&
    definition.resource === 'pods' &&
    (operation === 'create' ? subresource === '' : subresource === 'binding'),
  admit: ({ object }, world) => {
    const node = stringIn(object, 'spec', 'nodeName')
    const ofNode =
      node === '' || !speaks({ release: world.release() }, '1.36')
        ? {}
        : objectIn(world.find('', 'nodes', '', node), 'metadata', 'labels')
    const labels = Object.entries(ofNode).filter(([key]) => copied.includes(key))
    if (labels.length === 0) return object
    return mapField(object, 'metadata', (metadata) =>
      withFields(metadata, { labels: withFields(objectIn(metadata, 'labels'), Object.fromEntries(labels)) }),
    )
  },
}
