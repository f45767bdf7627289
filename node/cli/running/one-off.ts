// Creates, observes and removes the Job of `shoal run`.
import { delay } from '../../base/clock.ts'
import { createClient } from '../../client/client.ts'
import { ApiError, ifNotFound } from '../../client/errors.ts'
import { jobs, pods, secrets } from '../../client/resource-types.ts'
import { keyOf } from '../../deploy/convert/contents.ts'
import { serviceNotRunning } from '../../deploy/operating/errors.ts'
import { containerStatusOf } from '../../deploy/operating/services.ts'
import { healthOf } from '../../deploy/rollout/health.ts'
import { defaultTimeoutMs, stuckMs } from '../../deploy/rollout/limits.ts'
import type { Job } from '../../objects/generated/batch-v1.ts'
import type { ContainerStateTerminated, Pod } from '../../objects/generated/core-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { controllerReference } from '../../objects/pods/owners.ts'
import { whyLines } from '../why/lines.ts'
import { fullVolumeLines } from './full-volumes.ts'
import type { ProjectConnection } from './project.ts'

const lookEveryMs = 200

async function tellOfFullVolumes({ client, namespace, say }: ProjectConnection, job: Job): Promise<void> {
  for (const line of await fullVolumeLines(client, namespace, job.spec?.template.spec)) say(line)
}

/** A Job that exists. Its waits throw the reason of the signal. */
export class OneOffRun {
  readonly name: string
  readonly #project: ProjectConnection
  readonly #job: Job
  readonly #signal: AbortSignal

  private constructor(project: ProjectConnection, job: Job, signal: AbortSignal) {
    this.name = job.metadata.name ?? ''
    this.#project = project
    this.#job = job
    this.#signal = signal
  }

  /** The variables go into a Secret that is removed with the Job. */
  static async create(
    project: ProjectConnection,
    wanted: Job,
    variables: ReadonlyMap<string, string>,
    signal: AbortSignal,
  ): Promise<OneOffRun> {
    // A creation that is repeated could run the command twice.
    const client = createClient(project.transport)
    const suspend = variables.size > 0
    const job = await client
      .resource(jobs)
      .create({ ...wanted, spec: wanted.spec && { ...wanted.spec, suspend } })
      .catch(async (error: unknown) => {
        // A cluster whose only disk is full stores nothing new.
        if (error instanceof ApiError) await tellOfFullVolumes(project, wanted)
        throw error
      })
    const run = new OneOffRun(project, job, signal)
    if (!suspend) return run
    const metadata = { ...wanted.metadata, ownerReferences: [controllerReference('batch/v1', 'Job', job.metadata)] }
    const stringData = Object.fromEntries([...variables].map(([name, value]) => [keyOf(name), value]))
    try {
      await client.resource(secrets).create({ metadata, stringData })
      await project.client.resource(jobs).patch(run.name, project.namespace, { spec: { suspend: false } })
      return run
    } catch (error) {
      await run.remove()
      throw error
    }
  }

  /** The Pod, once its container runs or has ended. Throws SHOAL_SERVICE_NOT_RUNNING with the cause. */
  async started(): Promise<Pod> {
    const { client, clock, namespace } = this.#project
    const { name } = this
    const object = {
      ...this.#job,
      apiVersion: 'batch/v1',
      kind: 'Job',
      metadata: { ...this.#job.metadata, name },
    } as const
    const beginMs = clock.bootMs()
    let unhinderedMs = beginMs
    for (;;) {
      const pod = await this.#nextLook()
      const state = pod && containerStatusOf(pod)?.state
      if (pod !== undefined && (state?.running ?? state?.terminated) !== undefined) return pod
      const nowMs = clock.bootMs()
      const isHindered =
        pod === undefined ||
        healthOf(object, { workloads: [], replicaSets: [], revisions: [], pods: [pod] }).obstacle !== undefined
      if (!isHindered) unhinderedMs = nowMs
      if (
        (pod !== undefined && isPodTerminal(pod)) ||
        nowMs - unhinderedMs > stuckMs ||
        nowMs - beginMs > defaultTimeoutMs
      )
        break
    }
    await tellOfFullVolumes(this.#project, this.#job)
    const lines = await whyLines(client, { kind: 'Job', namespace, name })
    throw serviceNotRunning.make({ service: name, reason: ['does not start', ...lines].join('\n') })
  }

  /** How the container has ended. Throws SHOAL_SERVICE_NOT_RUNNING if its Pod is gone. */
  async ended(): Promise<ContainerStateTerminated> {
    for (;;) {
      const pod = await this.#nextLook()
      const end = pod && containerStatusOf(pod)?.state?.terminated
      if (end !== undefined) return end
      if (pod === undefined || isPodTerminal(pod))
        throw serviceNotRunning.make({ service: this.name, reason: 'was stopped before it reported an exit status' })
    }
  }

  /** Its container gets the stop signal, if it still runs. */
  async remove(): Promise<void> {
    const { client, namespace } = this.#project
    await client
      .resource(jobs)
      .delete(this.name, namespace, { propagationPolicy: 'Background' })
      .catch(ifNotFound(undefined))
  }

  async #nextLook(): Promise<Pod | undefined> {
    const { client, clock, namespace } = this.#project
    await delay(clock, lookEveryMs)
    this.#signal.throwIfAborted()
    const labelSelector = `batch.kubernetes.io/controller-uid=${this.#job.metadata.uid}`
    return (await client.resource(pods).list({ namespace, labelSelector })).items[0]
  }
}
