// What follows when a container ends: its rules are asked first, then its own restart policy, then that of its Pod.
// Pure.
//
// A rule may restart all containers of the Pod, from the first init container on, in the same sandbox. Each container
// carries the number of the *round* in which it was started. So no daemon has to remember such a restart: it is due for
// as long as a container of the newest round has ended by such a rule.
// Source: Kubernetes documentation, Pod Lifecycle, "Individual container restart policy and rules"; KEP-5307, KEP-5532.
import type { Container, Pod } from '../../objects/generated/core-v1.ts'
import type { RuntimeContainerStatus } from '../runtime/types.ts'
import { roundOf } from '../spec/container-notes.ts'
import { containersOf, type NamedContainer, type PodView, specOf } from '../view.ts'

/** The action of the first rule that matches. */
function actionFor({ restartPolicyRules = [] }: Container, exitCode: number): string | undefined {
  const rule = restartPolicyRules.find(
    ({ exitCodes }) =>
      exitCodes !== undefined && (exitCodes.values ?? []).includes(exitCode) === (exitCodes.operator === 'In'),
  )
  return rule?.action
}

/** The restart policy that holds for a container. */
export const restartPolicyOf = (pod: Pod, { restartPolicy }: Container): string =>
  restartPolicy ?? specOf(pod).restartPolicy ?? 'Always'

/** Whether a container that has ended so starts again. An init container that has succeeded is done. */
export function restartsAfter(pod: Pod, { kind, container }: NamedContainer, exitCode: number): boolean {
  if (kind === 'ephemeral' || (kind === 'init' && exitCode === 0)) return false
  if (actionFor(container, exitCode) !== undefined) return true
  const policy = restartPolicyOf(pod, container)
  return policy === 'Always' || (policy === 'OnFailure' && exitCode !== 0)
}

/** Whether any rule of the Pod restarts all containers. */
export const mayRestartAll = (pod: Pod): boolean =>
  containersOf(pod).some(({ container }) =>
    container.restartPolicyRules?.some(({ action }) => action === 'RestartAllContainers'),
  )

/** Whether the API takes this end of a container for its last, and refuses a status in which it waits or runs again. */
export const isFinalEnd = (pod: Pod, { kind, container }: NamedContainer, exitCode: number): boolean =>
  kind === 'ephemeral' || !(mayRestartAll(pod) || restartsAfter(pod, { kind: 'app', container }, exitCode))

/** The round in which containers start now. */
export interface Round {
  readonly number: number
  /** While none has started in it: the container whose end has called for it. */
  readonly cause?: { readonly target: NamedContainer; readonly ended: RuntimeContainerStatus }
}

/** Whether the Pod had come to its end by itself before this moment. `ends` are those of one round, newest first. */
function hadEnded(pod: Pod, ends: readonly RuntimeContainerStatus[], atMs: number): boolean {
  const exitCodeOf = (target: NamedContainer): number | undefined => {
    const ended = ends.find(({ name }) => name === target.container.name)
    return ended === undefined || ended.finishedMs >= atMs || restartsAfter(pod, target, ended.exitCode)
      ? undefined
      : ended.exitCode
  }
  const ofKind = (wanted: NamedContainer['kind']): readonly (number | undefined)[] =>
    containersOf(pod)
      .filter(({ kind }) => kind === wanted)
      .map(exitCodeOf)
  return ofKind('init').some((exitCode) => (exitCode ?? 0) !== 0) || !ofKind('app').includes(undefined)
}

/** The round that the Pod is in, or about to begin. */
export function currentRound({ pod, containers }: Pick<PodView, 'pod' | 'containers'>): Round {
  const number = Math.max(0, ...containers.map(({ annotations }) => roundOf(annotations)))
  const ends = containers.filter(({ state, annotations }) => state === 'exited' && roundOf(annotations) === number)
  for (const target of containersOf(pod)) {
    const ended = ends.find(({ name }) => name === target.container.name)
    if (ended === undefined || actionFor(target.container, ended.exitCode) !== 'RestartAllContainers') continue
    // Sidecars are stopped when their Pod is done, and that calls for nothing.
    if (target.kind === 'sidecar' && hadEnded(pod, ends, ended.finishedMs)) continue
    return { number: number + 1, cause: { target, ended } }
  }
  return { number }
}
