// What people have said of a machine comes back to the Node of the same name: labels and taints, by which Pods choose.
// Everything else of a Node tells of the machine that is there now. Pure.
import { isEqual, mapField, objectIn, objectsIn, stringIn, withFields } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { Outcome } from './types.ts'

/** Keys that the cluster sets by itself. A machine's role is a label that people set. */
const isOurs = (key: string): boolean =>
  /(^|\.)(kubernetes\.io|k8s\.io|shoal\.dev)\//.test(key) && !key.startsWith('node-role.kubernetes.io/')

/**
 * Plans a Node that is there. Into the cluster of the backup, what people have taken away since would be set back: that
 * is a change.
 */
export function planNode(key: string, before: JsonObject, now: JsonObject, isSameCluster: boolean): Outcome {
  const labels = objectIn(now, 'metadata', 'labels')
  const more = Object.fromEntries(
    Object.entries(objectIn(before, 'metadata', 'labels')).filter(
      ([name]) => !isOurs(name) && labels[name] === undefined,
    ),
  )
  const taints = objectsIn(now, 'spec', 'taints')
  const moreTaints = objectsIn(before, 'spec', 'taints').filter(
    (taint) => !isOurs(stringIn(taint, 'key')) && !taints.some((one) => isEqual(one, taint)),
  )
  const fields = [
    ...Object.keys(more).map((name) => `metadata.labels.${name}`),
    ...(moreTaints.length === 0 ? [] : ['spec.taints']),
  ]
  if (fields.length === 0) return { kind: 'keep' }
  const labelled = mapField(now, 'metadata', (metadata) => withFields(metadata, { labels: { ...labels, ...more } }))
  const object =
    moreTaints.length === 0
      ? labelled
      : mapField(labelled, 'spec', (spec) => withFields(spec, { taints: [...taints, ...moreTaints] }))
  const puts = [{ key, object }]
  return isSameCluster
    ? { kind: 'change', puts, fields }
    : { kind: 'make', puts, note: `gets ${fields.join(', ')} back` }
}
