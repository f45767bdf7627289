// The Deployment, DaemonSet, Job or CronJob that runs a service.
import type { DaemonSetSpec, DeploymentSpec } from '../../objects/generated/apps-v1.ts'
import type { JobSpec } from '../../objects/generated/batch-v1.ts'
import type { PodTemplateSpec } from '../../objects/generated/core-v1.ts'
import { restartsWithAnnotation, surgeElsewhereAnnotation } from '../../objects/pods/projects.ts'
import type { Converting } from './converting.ts'
import { networkSettingsRecord } from './docker/network-settings.ts'
import { templateOf } from './live.ts'
import { imageAnnotation } from './image-record.ts'
import { hashOf, objectName } from './names.ts'
import { annotationsOf, podTemplate, type ServicePlan } from './pod.ts'
import { startSecondsOf, wholeSeconds } from './readiness.ts'
import { cronJobSpec } from './schedule.ts'
import type { WorkloadObject } from './types.ts'

/** A new Pod must stay ready for so long before an old one stops: a program that ends at once then replaces nothing. */
const defaultMinReadySeconds = 2

/** The defaults of Kubernetes. */
const defaultProgressSeconds = 600
const defaultBackoffLimit = 6

/** How many Pods may be too many, and how many too few. A parallelism of 0 means all at once. */
function rollingOf({ service, stopsFirst }: ServicePlan): {
  readonly maxSurge: number | string
  readonly maxUnavailable: number | string
} {
  const { parallelism = 1 } = service.deploy
  const atOnce = parallelism === 0 ? '100%' : parallelism
  return stopsFirst ? { maxSurge: 0, maxUnavailable: atOnce } : { maxSurge: atOnce, maxUnavailable: 0 }
}

function daemonSetSpec(plan: ServicePlan, template: PodTemplateSpec, converting: Converting): DaemonSetSpec {
  return {
    selector: { matchLabels: converting.selector(plan.service) },
    minReadySeconds: wholeSeconds(plan.service.deploy.delaySeconds ?? defaultMinReadySeconds),
    updateStrategy: { type: 'RollingUpdate', rollingUpdate: rollingOf(plan) },
    template,
  }
}

/** The deadline for Pods that may take this long to start; undefined if the default is enough. */
export function progressDeadlineOf(startSeconds: number): number | undefined {
  const neededSeconds = wholeSeconds(startSeconds + 60)
  return neededSeconds > defaultProgressSeconds ? neededSeconds : undefined
}

function deploymentSpec(plan: ServicePlan, template: PodTemplateSpec, converting: Converting): DeploymentSpec {
  const { replicas, delaySeconds = defaultMinReadySeconds } = plan.service.deploy
  // A rolling update would start the new Pod while the old one is still ending.
  const isRecreated = plan.stopsFirst && (replicas ?? 1) <= 1
  return {
    replicas,
    selector: { matchLabels: converting.selector(plan.service) },
    minReadySeconds: wholeSeconds(delaySeconds),
    progressDeadlineSeconds: progressDeadlineOf(startSecondsOf(plan.service) + delaySeconds),
    strategy: isRecreated ? { type: 'Recreate' } : { type: 'RollingUpdate', rollingUpdate: rollingOf(plan) },
    template,
  }
}

function jobSpec({ service }: ServicePlan, template: PodTemplateSpec): JobSpec {
  const { replicas, restart = 'no', maxAttempts = defaultBackoffLimit } = service.deploy
  return { completions: replicas, parallelism: replicas, backoffLimit: restart === 'no' ? 0 : maxAttempts, template }
}

function checkKind({ service, isJob, exposure }: ServicePlan, { findings }: Converting): void {
  const { restart, maxAttempts, mode } = service.deploy
  const { site, onPeers, picked } = exposure
  if (isJob && mode === 'global') {
    findings.refuse(
      service.at('deploy', 'mode'),
      'another service waits for this one to end, and Kubernetes has no job that runs on every machine',
    )
  }
  if (isJob && site !== undefined) findings.refuse(service.at(), 'runs once and ends, so it cannot serve a host')
  if (isJob && service.deploy.maxUnhealthySeconds !== undefined)
    findings.warn(service.at('x-shoal', 'restart_unhealthy'), 'has no effect: the service runs once and ends')
  if (isJob && onPeers.length + picked.length > 0)
    findings.warn(service.at('ports'), 'are left out: the service runs once and ends')
  if (!isJob && (restart === 'no' || maxAttempts !== undefined)) {
    const origin =
      service.at('restart').line === service.at().line ? service.at('deploy', 'restart_policy') : service.at('restart')
    findings.warn(
      origin,
      'the container is started again whenever it ends; for one that is meant to end, say deploy.mode: replicated-job',
    )
  }
}

/** The template, which now changes whenever that of one of the other workloads does. */
function following(template: PodTemplateSpec, others: readonly WorkloadObject[]): PodTemplateSpec {
  if (others.length === 0) return template
  const annotations = {
    ...template.metadata?.annotations,
    [restartsWithAnnotation]: hashOf(others.map(templateOf)),
  }
  return { ...template, metadata: { ...template.metadata, annotations } }
}

/**
 * Whether a Deployment's old Pod stops first only because two cannot share a machine, as with a port of the machine.
 */
function maySurgeElsewhere({ service, storage, stopsFirst }: ServicePlan): boolean {
  const { mode, order } = service.deploy
  return stopsFirst && mode === 'replicated' && order !== 'stop-first' && !storage.keepsData && !storage.isDatabase
}

/**
 * The workload of a service, which is restarted with those that are `followed`. Adds the ConfigMaps and Secrets that
 * its Pods name.
 */
export function workloadOf(
  plan: ServicePlan,
  followed: readonly WorkloadObject[],
  converting: Converting,
): WorkloadObject {
  const { service } = plan
  checkKind(plan, converting)
  const name = objectName(service.name)
  const template = following(podTemplate(plan, converting), followed)
  const annotations = annotationsOf(service.deploy.labels, service.at('deploy', 'labels'), converting)
  const surge = maySurgeElsewhere(plan) ? { [surgeElsewhereAnnotation]: 'true' } : undefined
  const record = imageAnnotation(converting.options.imageConfigs?.get(service.name))
  const metadata = converting.metadata(name, service, {
    ...surge,
    ...record,
    ...networkSettingsRecord(service, converting),
    ...annotations,
  })
  if (service.deploy.schedule !== undefined) {
    const spec = cronJobSpec(service, service.deploy.schedule, jobSpec(plan, template), converting)
    return { apiVersion: 'batch/v1', kind: 'CronJob', metadata, spec }
  }
  if (plan.isJob) {
    const spec = jobSpec(plan, template)
    return { apiVersion: 'batch/v1', kind: 'Job', metadata: { ...metadata, name: `${name}-${hashOf(spec)}` }, spec }
  }
  if (service.deploy.mode === 'global')
    return { apiVersion: 'apps/v1', kind: 'DaemonSet', metadata, spec: daemonSetSpec(plan, template, converting) }
  return { apiVersion: 'apps/v1', kind: 'Deployment', metadata, spec: deploymentSpec(plan, template, converting) }
}
