// Finds what a request to the kubelet's server names: the container of a Pod with its log, or the runtime's address for a
// stream. Refusals carry the text that kubectl shows.
import { join } from 'node:path'
import type { Clock } from '../../base/clock.ts'
import type { ContainerStatus, Pod } from '../../objects/generated/core-v1.ts'
import { isRuntimeNotFound, kubeletRefused, runtimeError } from '../errors.ts'
import type { LogSource } from '../logs/reader.ts'
import { containerLogPath } from '../spec/configs.ts'
import { containersOf, identityOf } from '../view.ts'
import type { Runtime, RuntimeContainer } from '../runtime/types.ts'
import type { KubeletRequest } from './requests.ts'

/** How often a followed log asks the runtime about its container. The log ends up to this long after the container. */
const runningCheckMs = 1_000

export interface TargetDeps {
  readonly clock: Pick<Clock, 'bootMs'>
  readonly runtime: Runtime
  readonly pods: () => readonly Pod[]
  readonly logFolder: (pod: Pod) => string
}

type LogRequest = Extract<KubeletRequest, { readonly kind: 'containerLogs' }>

export class Targets {
  readonly #deps: TargetDeps

  constructor(deps: TargetDeps) {
    this.#deps = deps
  }

  /** The log that is asked for. Throws kubeletRefused. */
  async log(asked: LogRequest): Promise<LogSource> {
    const pod = this.#pod(asked.namespace, asked.pod)
    const containers = await this.#containers(pod, asked.container)
    const current = containers.find((each) => each.state !== 'created')
    // A container that ended and waits to start again is itself the previous one (its last state in the API).
    const isBetween = current?.state === 'exited' && statusOf(pod, asked.container)?.state?.waiting !== undefined
    const container = asked.previous && !isBetween ? containers.filter((each) => each !== current && each.state === 'exited')[0] : current
    if (asked.previous && container === undefined) {
      throw kubeletRefused.make({ httpStatus: 400, reason: `previous terminated container "${asked.container}" in pod "${asked.pod}" not found` })
    }
    if (container === undefined) {
      const ended = statusOf(pod, asked.container)?.state?.terminated
      // It was removed for the room that it took.
      if (ended !== undefined) throw kubeletRefused.make({ httpStatus: 400, reason: `unable to retrieve container logs for ${ended.containerID}` })
      const reason = waitingReason(pod, asked.container)
      throw kubeletRefused.make({ httpStatus: 400, reason: `container "${asked.container}" in pod "${asked.pod}" is waiting to start: ${reason}` })
    }
    return {
      path: join(this.#deps.logFolder(pod), containerLogPath(container.name, container.attempt)),
      isRunning: this.#runningCheck(container.id),
    }
  }

  /** The address of the runtime's stream. Throws kubeletRefused. */
  async stream(asked: KubeletRequest): Promise<string> {
    try {
      switch (asked.kind) {
        case 'exec': return await this.#deps.runtime.execUrl(await this.#runningContainer(asked.namespace, asked.pod, asked.container), asked.command, asked.streams)
        case 'attach': return await this.#deps.runtime.attachUrl(await this.#runningContainer(asked.namespace, asked.pod, asked.container), asked.streams)
        case 'portForward': return await this.#deps.runtime.portForwardUrl(await this.#sandbox(asked.namespace, asked.pod), asked.ports)
        default: throw kubeletRefused.make({ httpStatus: 400, reason: 'this path is not a streaming endpoint' })
      }
    } catch (error) {
      if (runtimeError.is(error)) throw kubeletRefused.make({ httpStatus: 500, reason: error.details.reason }, error)
      throw error
    }
  }

  /** The Pods that the runtime runs, whether or not the API has them. Rejects with runtimeError. */
  async runningPods(): Promise<readonly Pod[]> {
    const { runtime } = this.#deps
    const [sandboxes, containers] = await Promise.all([runtime.listSandboxes(), runtime.listContainers()])
    const running = Map.groupBy(containers.filter(({ state }) => state === 'running'), ({ sandboxId }) => sandboxId)
    return sandboxes.filter(({ id, ready }) => ready || running.has(id)).map((sandbox) => ({
      metadata: { name: sandbox.podName, namespace: sandbox.podNamespace, uid: sandbox.podUid },
      spec: { containers: (running.get(sandbox.id) ?? []).map(({ name, image }) => ({ name, image })) },
    }))
  }

  #pod(namespace: string, name: string): Pod {
    const pod = this.#deps.pods().find((each) => each.metadata.name === name && each.metadata.namespace === namespace)
    if (pod === undefined) throw kubeletRefused.make({ httpStatus: 404, reason: `pod "${name}" not found` })
    return pod
  }

  /** Containers of that name, newest first. */
  async #containers(pod: Pod, name: string): Promise<readonly RuntimeContainer[]> {
    if (!containersOf(pod).some((each) => each.container.name === name)) {
      throw kubeletRefused.make({ httpStatus: 404, reason: `container "${name}" not found in pod "${pod.metadata.name}"` })
    }
    const all = await this.#deps.runtime.listContainers(identityOf(pod).uid)
    return all.filter((each) => each.name === name).sort((a, b) => b.attempt - a.attempt || b.createdMs - a.createdMs)
  }

  async #runningContainer(namespace: string, podName: string, name: string): Promise<string> {
    const containers = await this.#containers(this.#pod(namespace, podName), name)
    const running = containers.find((each) => each.state === 'running')
    if (running === undefined) throw kubeletRefused.make({ httpStatus: 500, reason: `container not found ("${name}")` })
    return running.id
  }

  async #sandbox(namespace: string, podName: string): Promise<string> {
    const sandboxes = await this.#deps.runtime.listSandboxes(identityOf(this.#pod(namespace, podName)).uid)
    const ready = sandboxes.find((each) => each.ready)
    if (ready === undefined) throw kubeletRefused.make({ httpStatus: 500, reason: `the sandbox of pod "${podName}" is not running` })
    return ready.id
  }

  /** Caches the answer, because a follower asks each time it polls the file. */
  #runningCheck(id: string): LogSource['isRunning'] {
    const { clock } = this.#deps
    let validUntilMs = Number.NEGATIVE_INFINITY
    return async () => {
      if (clock.bootMs() < validUntilMs) return true
      const isRunning = await this.#isRunning(id)
      if (isRunning) validUntilMs = clock.bootMs() + runningCheckMs
      return isRunning
    }
  }

  async #isRunning(id: string): Promise<boolean> {
    try {
      return (await this.#deps.runtime.containerStatus(id)).state === 'running'
    } catch (error) {
      if (isRuntimeNotFound(error)) return false
      throw error
    }
  }
}

function statusOf(pod: Pod, container: string): ContainerStatus | undefined {
  const { initContainerStatuses = [], containerStatuses = [], ephemeralContainerStatuses = [] } = pod.status ?? {}
  return [...initContainerStatuses, ...containerStatuses, ...ephemeralContainerStatuses].find((each) => each.name === container)
}

function waitingReason(pod: Pod, container: string): string {
  const reason = statusOf(pod, container)?.state?.waiting?.reason ?? 'ContainerCreating'
  if (reason === 'ErrImagePull') return 'image can\'t be pulled'
  return reason === 'ImagePullBackOff' ? 'trying and failing to pull image' : reason
}
