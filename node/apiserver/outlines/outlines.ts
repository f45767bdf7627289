// What a machine without the state needs of objects that it follows for the whole cluster. An outline is smaller than
// its object, and stays the same through most of its changes, such as a Node's signs of life: those are not sent. It
// hides nothing from anybody; that is access/guest-view.ts. Pure.
import type { Node, NodeCondition, Service } from '../../objects/generated/core-v1.ts'
import type { Endpoint, EndpointSlice } from '../../objects/generated/discovery-v1.ts'
import type { ObjectMeta } from '../../objects/generated/meta-v1.ts'
import { holdsState } from '../../objects/guest-nodes.ts'
import { endpointsIn } from '../../objects/services/endpoints.ts'
import { folderReportAnnotation, folderReportOf, folderReportText } from '../../objects/volumes/deleted.ts'

/** Makes the outline from the text of an object. */
export type Outliner = (text: string) => object

/** Where Nodes are stored; the name follows. */
export const nodesPlace = '/registry/core/nodes/'

const outliners: ReadonlyMap<string, Outliner> = new Map<string, Outliner>([
  [nodesPlace, (text) => nodeOutline(JSON.parse(text))],
  ['/registry/core/services/', (text) => serviceOutline(JSON.parse(text))],
  ['/registry/discovery.k8s.io/endpointslices/', (text) => sliceOutline(JSON.parse(text))],
])

/** For the kind that is stored at this place; undefined if it has no outlines. */
export const outlinerAt = (place: string): Outliner | undefined => outliners.get(place)

/** kubectl's copy of the object as it was applied. */
const lastApplied = 'kubectl.kubernetes.io/last-applied-configuration'

function metadataOutline(metadata: ObjectMeta): ObjectMeta {
  const { name, namespace, uid, creationTimestamp, deletionTimestamp, labels } = metadata
  const kept = Object.entries(metadata.annotations ?? {}).filter(([key]) => key !== lastApplied)
  const annotations = kept.length === 0 ? undefined : Object.fromEntries(kept)
  return { name, namespace, uid, creationTimestamp, deletionTimestamp, labels, annotations }
}

const serviceOutline = (service: Service): Service => ({ ...service, metadata: metadataOutline(service.metadata) })

function sliceOutline(slice: EndpointSlice): EndpointSlice {
  const { name, namespace, uid, labels } = slice.metadata
  return { ...slice, metadata: { name, namespace, uid, labels }, endpoints: endpointsIn(slice).map(endpointOutline) }
}

/** A machine that shuts down finds its own Pods by their uids. */
const endpointOutline = ({ addresses, conditions, hints, hostname, nodeName, targetRef }: Endpoint): Endpoint => ({
  addresses,
  conditions,
  hints,
  hostname,
  nodeName,
  targetRef: targetRef?.uid === undefined ? undefined : { uid: targetRef.uid },
})

function nodeOutline(node: Node): Node {
  const { metadata, spec, status } = node
  // Images are only asked of those who hold the state.
  const images = holdsState(metadata.labels) ? status?.images?.map(({ names }) => ({ names })) : undefined
  return {
    // Stored objects begin with their metadata, and answers rely on that.
    metadata: metadataOutline({ ...metadata, annotations: withoutFolderSizes(node) }),
    spec,
    status: {
      addresses: status?.addresses,
      daemonEndpoints: status?.daemonEndpoints,
      declaredFeatures: status?.declaredFeatures,
      nodeInfo: status?.nodeInfo,
      conditions: status?.conditions?.map(conditionOutline),
      images,
    },
  }
}

/** Only trouble needs its words. */
const conditionOutline = ({ type, status, message }: NodeCondition): NodeCondition => ({
  type,
  status,
  message: type !== 'Ready' && status === 'True' ? message : undefined,
})

/** Volumes grow all the time. Other machines ask only which folders are kept, and for how long. */
function withoutFolderSizes(node: Node): ObjectMeta['annotations'] {
  const report = folderReportOf(node)
  if (report === undefined) return node.metadata.annotations
  const others = Object.entries(node.metadata.annotations ?? {}).filter(([key]) => key !== folderReportAnnotation)
  const text = folderReportText({ ...report, sizes: new Map() })
  return Object.fromEntries(text === undefined ? others : [...others, [folderReportAnnotation, text]])
}
