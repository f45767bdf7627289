// The merge patches that stop and start each kind of workload. A Deployment is scaled to zero, a DaemonSet selects a
// label that no Node has, and a CronJob is suspended. Pure.
import type { JsonObject } from '../../objects/json.ts'
import { stoppedKey } from '../../objects/pods/projects.ts'
import type { ProjectObject } from '../convert/types.ts'

/** The replicas of a Deployment that sets them. */
export const replicasOf = (object: ProjectObject): number | undefined =>
  object.kind === 'Deployment' ? object.spec?.replicas : undefined

/** Whether `shoal stop` has stopped it, and nobody has started it by other means. */
export function isStopped(object: ProjectObject): boolean {
  if (object.kind === 'DaemonSet') return object.spec?.template.spec?.nodeSelector?.[stoppedKey] !== undefined
  if (object.metadata.annotations?.[stoppedKey] === undefined) return false
  return object.kind === 'CronJob' ? object.spec?.suspend === true : replicasOf(object) === 0
}

const marked = (value: string | null, spec: JsonObject): JsonObject => ({
  metadata: { annotations: { [stoppedKey]: value } },
  spec,
})
const selecting = (value: string | null): JsonObject => ({
  template: { spec: { nodeSelector: { [stoppedKey]: value } } },
})

/** For a workload that runs. */
export function stopPatch(object: ProjectObject): JsonObject {
  if (object.kind === 'Deployment') return marked(String(replicasOf(object) ?? 1), { replicas: 0 })
  return marked('true', object.kind === 'CronJob' ? { suspend: true } : selecting('true'))
}

/** A Deployment gets `replicas`, or else as many as it had. */
export function startPatch(object: ProjectObject, replicas?: number): JsonObject {
  if (object.kind !== 'Deployment')
    return marked(null, object.kind === 'CronJob' ? { suspend: false } : selecting(null))
  return marked(null, { replicas: replicas ?? (Number(object.metadata.annotations?.[stoppedKey]) || 1) })
}
