// Explanations in the terms of a compose file: services, containers, volumes and projects. Controllers, the scheduler
// and `shoal why` write one text for all readers, in Kubernetes' terms, and that is what events and --json have. The
// command rewords it for objects that `shoal deploy` made. Pure.
import type { FindingCode } from '../base/findings/codes.ts'
import type { ObjectMeta } from '../objects/generated/meta-v1.ts'
import { isOfProject, oneOffLabel } from '../objects/pods/projects.ts'
import type { Cause } from '../objects/pods/why.ts'

/** Whether `shoal deploy` or `shoal run` made the object. */
export const isDeployed = (object: { readonly metadata: ObjectMeta }): boolean =>
  isOfProject(object) || object.metadata.labels?.[oneOffLabel] !== undefined

const kindWords: Readonly<Record<string, string>> = {
  Namespace: 'Project',
  Deployment: 'Service',
  DaemonSet: 'Service',
  CronJob: 'Service',
  Pod: 'Container',
  PersistentVolumeClaim: 'Volume',
  PersistentVolume: 'Stored volume',
  Service: 'Address',
}

/** What an object of this kind is to a project. */
export const kindInProject = (kind: string): string => kindWords[kind] ?? kind

/**
 * Applied in this order. Names of objects are in lower case, and a service may be called `claims`. So a word in lower
 * case is only replaced after an article or a pronoun.
 */
const terms: readonly (readonly [RegExp, string])[] = [
  [/\bNo Pod has the labels .*/, 'No container runs behind it'],
  [/\.? preemption: .*/, ''],
  [/\bPod's node affinity\/selector\b/, 'deploy.placement.constraints'],
  [/\bpods? $/, 'container '],
  [/\bToo many pods\b/, 'Too many containers'],
  [/\bresources\.requests\b/g, 'deploy.resources.reservations'],
  [/(?<!deploy\.)\bresources\.limits\b/g, 'deploy.resources.limits'],
  [/\b(its )?nodeSelector or affinity\b/g, 'deploy.placement.constraints'],
  [/\bkubernetes\.io\/hostname In /g, 'node.hostname == '],
  [/ imagePullSecrets, or|, or give the Pod imagePullSecrets/g, ''],
  [/\binitialDelaySeconds, failureThreshold, a startupProbe\b/, 'start_period or retries of its healthcheck'],
  [/\b(readiness|liveness|startup)Probe\b/g, 'healthcheck'],
  [/\bthe Pod, or its template\b/, 'the service'],
  [/\bvolume of (the|its) claim\b/g, 'volume'],
  [/\b([Tt]he|[Ii]ts|[Aa]|[Tt]hat|[Tt]hese|[Nn]o)( volume)? claim(s?)\b/g, '$1 volume$3'],
  [/\b([Tt]he|[Tt]his) namespace\b/g, '$1 project'],
  [/\bthe Service\b/g, 'the service'],
  [/(?<=^|\. )Pod(s?)\b/g, 'Container$1'],
  [/\bPod(s?)\b/g, 'container$1'],
  [/(?<=[^.] )Node(s?)\b/g, 'node$1'],
  [/(?<=[^.] )Ready\b/g, 'ready'],
]

/** Commands, and the words of programs, which are not ours to change. */
const quoted = /(`[^`]*`|"[^"]*")/

const reworded = (text: string): string => terms.reduce((done, [term, word]) => done.replace(term, word), text)

/** A line in the terms of a compose file. */
export function inProjectTerms(line: string): string {
  const parts = line.split(quoted)
  return parts.map((part, index) => (index % 2 === 1 ? part : reworded(part))).join('')
}

/** A line about this object, in the terms of whoever made it. */
export const inTermsOf = (object: { readonly metadata: ObjectMeta }, line: string): string =>
  isDeployed(object) ? inProjectTerms(line) : line

/** Where Kubernetes' remedy would work against `shoal deploy`, or needs kubectl. */
const remedies: Partial<Readonly<Record<FindingCode, string>>> = {
  'rollout-stalled': 'Fix the cause and deploy again, or run `shoal rollback`.',
  'job-failed': 'Fix the cause, and run it again with `shoal deploy` or `shoal run`.',
  'pod-failed': 'A long-running service gets a new container as soon as a node can take it.',
  'claim-missing': '`shoal undo` brings a deleted volume back with its data. `shoal deploy` creates it empty.',
}

/** A node's shortage keeps containers off it by a taint. A compose file cannot tolerate that, and should not. */
const shortageTaint = /the taint node\.kubernetes\.io\/(disk|memory|pid)-pressure, which it does not tolerate/
const shortages: Readonly<Record<string, string>> = {
  disk: 'a disk that is nearly full',
  memory: 'too little free memory',
  pid: 'too many processes',
}

/** The same for a cause of `shoal why`. */
export function causeInProject<Found extends Cause>(found: Found): Found {
  const { code, cause, remedy, figures = [] } = found
  const shortage = shortages[shortageTaint.exec(cause)?.[1] ?? '']
  if (shortage !== undefined)
    return {
      ...found,
      cause: inProjectTerms(cause.replace(shortageTaint, shortage)),
      remedy: '`shoal why` without a name says which node, and what to do.',
    }
  return {
    ...found,
    cause: inProjectTerms(cause),
    remedy: remedy === '' ? '' : (remedies[code] ?? inProjectTerms(remedy)),
    figures: figures.map(inProjectTerms),
  }
}
