// Where the kinds that make Pods have their template, for the plug-ins that look at Pods and at templates alike.
import type { ResourceNames } from '../../../resources/types.ts'

const inSpec = ['spec', 'template']

const paths: ReadonlyMap<string, readonly string[]> = new Map([
  ['/pods', []],
  ['/podtemplates', ['template']],
  ['/replicationcontrollers', inSpec],
  ['apps/daemonsets', inSpec],
  ['apps/deployments', inSpec],
  ['apps/replicasets', inSpec],
  ['apps/statefulsets', inSpec],
  ['batch/jobs', inSpec],
  ['batch/cronjobs', ['spec', 'jobTemplate', ...inSpec]],
])

/** The path to the template; empty for Pods themselves, undefined for kinds that have none. */
export const podPathOf = ({ group, resource }: ResourceNames): readonly string[] | undefined =>
  paths.get(`${group}/${resource}`)
