// The events that tell how a resize goes, as Kubernetes words them: the stage, and the Pod's resources as JSON.
import { type EventRecorder, referenceTo } from '../../client/event-recorder.ts'
import { pods } from '../../client/resource-types.ts'
import type { Container, Pod } from '../../objects/generated/core-v1.ts'
import { specOf } from '../view.ts'

const stages = {
  Started: ['Normal', 'started'],
  Completed: ['Normal', 'completed'],
  Deferred: ['Warning', 'Deferred'],
  Infeasible: ['Warning', 'Infeasible'],
  Error: ['Warning', 'error'],
} as const

/** Tells that the resize to the size of `pod`, which that generation asked for, has come to a stage. */
export function tellResize(
  recorder: EventRecorder,
  stage: keyof typeof stages,
  pod: Pod,
  generation: number | undefined,
  error?: string,
): void {
  const { resources, initContainers, containers } = specOf(pod)
  const sizeOf = (container: Container): object => ({ name: container.name, resources: container.resources ?? {} })
  const summary = {
    resources,
    initContainers: initContainers?.map(sizeOf),
    containers: containers.map(sizeOf),
    generation,
    error,
  }
  const [type, word] = stages[stage]
  recorder.event(referenceTo(pods, pod), type, `Resize${stage}`, `Pod resize ${word}: ${JSON.stringify(summary)}`)
}
