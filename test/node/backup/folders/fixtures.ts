// Projects with host folders, as objects under their keys in the state.
import type { JsonObject } from '../../../../node/objects/json.ts'
import { managerLabel, projectLabel } from '../../../../node/objects/pods/projects.ts'

/** Objects by key. */
export type Objects = { readonly [key: string]: JsonObject }

/** A Deployment, whose uid is the namespace, with a Pod on each node. A path that ends in `:ro` is read-only. */
export function project(namespace: string, paths: readonly string[], nodes = ['a'], more: JsonObject = {}): Objects {
  const volumes = paths.map((path, at) => ({ name: `v${at}`, hostPath: { path: path.replace(':ro', '') } }))
  const volumeMounts = paths.map((path, at) => ({
    name: `v${at}`,
    mountPath: `/${at}`,
    readOnly: path.endsWith(':ro'),
  }))
  const spec = { volumes, containers: [{ name: 'app', volumeMounts }], ...more }
  const metadata = {
    namespace,
    name: 'app',
    uid: namespace,
    labels: { [managerLabel]: 'shoal', [projectLabel]: namespace },
  }
  const pods = nodes.map((nodeName) => [
    `/registry/core/pods/${namespace}/${nodeName}`,
    { metadata, spec: { ...spec, nodeName } },
  ])
  return {
    [`/registry/apps/deployments/${namespace}/app`]: { metadata, spec: { template: { spec } } },
    ...Object.fromEntries(pods),
  }
}

/** The part of a Pod's spec that pins it to a node. */
export function pinnedTo(node: string): JsonObject {
  const nodeSelectorTerms = [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }] }]
  return { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } } }
}
