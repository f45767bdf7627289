// Refuses a resize that the Pod's Node could never carry out: one for which it is too small, or that its kubelet does
// not know. A Node that is only full at present takes the request, and defers it. Source: KEP-1287, KEP-5328; the
// messages are the reference's.
import { isEqual, objectIn, stringIn, stringsIn } from '../../../objects/access.ts'
import type { Node, Pod, PodSpec } from '../../../objects/generated/core-v1.ts'
import { featuresToResize } from '../../../objects/pods/declared-features.ts'
import { specOutline } from '../../../objects/pods/outline.ts'
import { amountsOf, specRequests } from '../../../objects/pods/requests.ts'
import type { JsonOf } from '../../../objects/typed-json.ts'
import { forbidden } from '../../status.ts'
import { findFresh } from '../find-fresh.ts'
import type { AdmissionPlugin } from '../types.ts'

/** Of which resources the Node has less than the spec requests, in words. */
function shortages(spec: PodSpec, node: JsonOf<Node>): readonly string[] {
  const requests = specRequests(spec)
  return ['cpu', 'memory'].flatMap((name) => {
    const requested = requests.get(name) ?? 0
    const allocatable = amountsOf({ [name]: stringIn(node, 'status', 'allocatable', name) }).get(name) ?? 0
    return requested > allocatable ? [`${name}, requested: ${requested}, allocatable: ${allocatable}`] : []
  })
}

export const podResize: AdmissionPlugin = {
  name: 'PodResizeValidator',
  handles: ({ definition, subresource }) =>
    subresource === 'resize' && definition.group === '' && definition.resource === 'pods',
  admit: async ({ definition, name, object, old }, world) => {
    const [pod, stored]: readonly (JsonOf<Pod> | undefined)[] = [object, old]
    const [spec, before] = [specOutline(objectIn(pod, 'spec')), specOutline(objectIn(stored, 'spec'))]
    const nodeName = stringIn(stored, 'spec', 'nodeName')
    if (nodeName === '' || isEqual(spec, before)) return object
    const node: JsonOf<Node> | undefined = await findFresh(world, '', 'nodes', '', nodeName)
    if (node === undefined) throw forbidden(definition, name, `node "${nodeName}" not found`)
    const declared = stringsIn(node, 'status', 'declaredFeatures')
    const missing = featuresToResize(spec, before).filter((feature) => !declared.includes(feature))
    if (missing.length > 0)
      throw forbidden(
        definition,
        name,
        `pod update requires features ${missing.join(', ')} which are not available on node "${nodeName}"`,
      )
    const short = shortages(spec, node)
    if (short.length > 0)
      throw forbidden(definition, name, `node didn't have enough allocatable resources: ${short.join('; ')}`, [
        { reason: 'NodeCapacity', message: '' },
      ])
    return object
  },
}
