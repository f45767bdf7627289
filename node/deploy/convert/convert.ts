// Converts a project into ordinary Kubernetes objects. Pure: it reads no file and asks no cluster, so the same project
// gives the same bytes. First it decides for all services what they share (hosts, ports, names, volumes), then it
// writes each one's objects.
import { required } from '../../../protocol/base/assert.ts'
import { projectRefused } from '../compose/errors.ts'
import type { Project } from '../compose/types.ts'
import { Converting } from './converting.ts'
import { dockerNotes } from './docker/notes.ts'
import { buildsOf, imagesOf } from './images.ts'
import { objectName } from './names.ts'
import { planExposure } from './network/exposure.ts'
import { addPolicy } from './network/policies.ts'
import { addServices, planNames } from './network/services.ts'
import type { ServicePlan } from './pod.ts'
import { readinessRule, withImageHealthcheck } from './readiness.ts'
import { isJob, replacementOf } from './replacement.ts'
import { groupsOf, hostOf, togetherWith, withSharedPods } from './sidecars/groups.ts'
import { merged, startSecondsOfAll } from './sidecars/merging.ts'
import { addOneOffPolicy } from './sidecars/one-off-policy.ts'
import { planStorage } from './storage/mounts.ts'
import type { Conversion, ConvertOptions, ProjectObject, Workload } from './types.ts'
import { workloadOf } from './workload.ts'

/** Policies come before the Pods that they guard, and what Pods mount before the Pods. */
const orderOfKinds: readonly ProjectObject['kind'][] = [
  'Namespace',
  'NetworkPolicy',
  'PersistentVolumeClaim',
  'ConfigMap',
  'Secret',
  'Service',
  'Ingress',
]

/** A copy without the fields that are undefined, which YAML cannot write. */
const asJson = <T>(value: T): T => JSON.parse(JSON.stringify(value))

function plansOf(converting: Converting): readonly ServicePlan[] {
  const { project } = converting
  const exposures = planExposure(converting)
  const storages = planStorage(converting)
  return project.services.map((written) => {
    const service = withImageHealthcheck(written, converting)
    const exposure = required(exposures.get(service.name), 'the exposure of each service')
    const storage = required(storages.get(service.name), 'the storage of each service')
    const common = { service, exposure, storage, together: togetherWith(service, storages, converting) }
    if (isJob(service, exposure, converting)) return { ...common, isJob: true, stopsFirst: false, isAlone: false }
    return { ...common, isJob: false, ...replacementOf(service, exposure, storage, converting) }
  })
}

function workloadsOf(plans: readonly ServicePlan[], converting: Converting): readonly Workload[] {
  const workloads: Workload[] = []
  for (const { plans: group, dependsOn } of groupsOf(plans, converting)) {
    const [plan, ...others] = group
    const { name } = plan.service
    const restartsWith = group.flatMap(({ service }) => service.restartsWith)
    const hosts = plans
      .filter(({ service }) => restartsWith.includes(service.name))
      .map(({ service }) => hostOf(service))
    const followed = workloads.filter(({ service }) => hosts.includes(service)).map(({ object }) => object)
    const members = group.map((each) => ({ plan: each, object: workloadOf(each, followed, converting) }))
    const object = asJson(merged(members, converting))
    workloads.push({
      service: name,
      name: objectName(name),
      ...(others.length === 0 ? {} : { members: others.map(({ service }) => service.name) }),
      object,
      dependsOn,
      startSeconds: startSecondsOfAll(group),
      readinessRule: plan.isJob ? undefined : readinessRule(plan.service, plan.exposure, converting),
    })
  }
  return workloads
}

function checkNames({ project, findings }: Converting): void {
  for (const [name, [first, second]] of Map.groupBy(project.services, (service) => objectName(service.name))) {
    if (second !== undefined)
      findings.refuse(
        second.at(),
        `this service and ${first?.name} would both be called ${name} in Kubernetes; rename one`,
      )
  }
}

/**
 * The objects of a project, and what a deployment must know about them. Throws projectRefused with all that stands in
 * the way.
 */
export function convert(project: Project, options: ConvertOptions = {}): Conversion {
  const converting = new Converting(project, options)
  const { findings, namespace } = converting
  checkNames(converting)
  const plans = withSharedPods(plansOf(converting), converting)
  const lasting = plans.filter((plan) => !plan.isJob)
  const names = planNames(
    lasting.map(({ service }) => service),
    converting,
  )
  const entrances = lasting.map(({ service, exposure }) =>
    addServices(service, names.get(service.name) ?? [], exposure, converting),
  )
  for (const { service, exposure } of plans) addPolicy(service, exposure, converting)
  for (const { service } of plans) addOneOffPolicy(service, converting)
  const workloads = workloadsOf(plans, converting)
  if (findings.refusals.length > 0) throw projectRefused.make({ findings: findings.refusals })

  const home: ProjectObject = {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: namespace, labels: converting.labels() },
  }
  const others = [home, ...converting.objects].sort(
    (a, b) => orderOfKinds.indexOf(a.kind) - orderOfKinds.indexOf(b.kind),
  )
  return {
    namespace,
    project: converting.name,
    objects: [...asJson(others), ...workloads.map(({ object }) => object)],
    workloads,
    inactive: project.inactiveServices.map(({ name }) => objectName(name)),
    builds: [...buildsOf(project), ...converting.carriers.values()],
    images: imagesOf(project),
    hosts: entrances.flatMap(({ hosts }) => hosts),
    ports: entrances.flatMap(({ ports }) => ports),
    warnings: findings.warnings,
    ignoredByOlderNodes: converting.onOlderNodes.warnings,
    notes: dockerNotes(plans, converting),
  }
}
