// The registry images that deployed projects name by digest. A registry may delete these when a tag moves. Pure.
import type { Deployment } from '../../objects/generated/apps-v1.ts'
import type { CronJob } from '../../objects/generated/batch-v1.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { isOfProject } from '../../objects/pods/projects.ts'
import { completeImageName, digestName } from '../../objects/images/names.ts'
import { isUploaded } from '../../objects/images/reference.ts'

/** An image, and a Pod such as its workload makes. */
export interface PinnedImage {
  /** Complete, and without a tag. */
  readonly name: string
  readonly pod: Pod
}

/** The keys of the workloads that may need a new Pod at any time. */
export const workloadPrefixes = [
  '/registry/apps/deployments/',
  '/registry/apps/daemonsets/',
  '/registry/batch/cronjobs/',
]

/** The pinned images in the JSON of such a workload. */
export function pinnedImagesIn(text: string): readonly PinnedImage[] {
  if (!text.includes('@sha256:')) return []
  const workload: Deployment | CronJob = JSON.parse(text)
  const { metadata, spec: own } = workload
  if (own === undefined || !isOfProject(workload)) return []
  const spec = ('jobTemplate' in own ? own.jobTemplate.spec : own)?.template.spec
  if (spec === undefined) return []
  return [...spec.containers, ...(spec.initContainers ?? [])]
    .flatMap(({ image = '' }) => digestName(completeImageName(image)) ?? [])
    .filter((name) => !isUploaded(name))
    .map((name) => ({ name, pod: { metadata, spec } }))
}
