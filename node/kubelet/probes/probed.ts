// Which containers of a Pod are probed, and how. Pure.
import { readyAfterMsOf } from '../../objects/docker/annotations.ts'
import { settingsOf } from '../../objects/docker/shared-network.ts'
import type { Container, Pod, Probe } from '../../objects/generated/core-v1.ts'
import { isPodReady } from '../../objects/pods/lifecycle.ts'
import type { RuntimeContainerStatus } from '../runtime/types.ts'
import { hasLiteralProbes } from '../spec/container-notes.ts'
import { expand } from '../spec/expansion.ts'
import { containersOf, reportOf } from '../view.ts'
import type { Probed } from './prober.ts'

/**
 * As in Kubernetes, commands of probes know only the values that stand in `env` itself: one that comes from elsewhere
 * is empty.
 */
function withExpandedProbes(container: Container): Container {
  const lookup = (wanted: string): string | undefined => {
    const variable = container.env?.findLast(({ name }) => name === wanted)
    return variable === undefined ? undefined : (variable.value ?? '')
  }
  const expanded = (probe: Probe | undefined): Probe | undefined =>
    probe?.exec === undefined
      ? probe
      : { ...probe, exec: { command: probe.exec.command?.map((text) => expand(text, lookup)) } }
  const { startupProbe, readinessProbe, livenessProbe } = container
  return {
    ...container,
    startupProbe: expanded(startupProbe),
    readinessProbe: expanded(readinessProbe),
    livenessProbe: expanded(livenessProbe),
  }
}

/**
 * What an earlier daemon has said of this very container. Whoever called the Pod unready since then has the last word.
 */
function verdictsOf(pod: Pod, containerId: string): Pick<Probed, 'hasStarted' | 'wasReady'> {
  const told = reportOf(pod, containerId)
  return { hasStarted: told?.started === true, wasReady: told?.ready === true && isPodReady(pod) }
}

/** The containers that run in the sandbox, by id. */
export function probedContainers(
  pod: Pod,
  containers: readonly RuntimeContainerStatus[],
  sandboxId: string | undefined,
): ReadonlyMap<string, Probed> {
  const specs = new Map(containersOf(pod).map(({ container }) => [container.name, container]))
  const probed = new Map<string, Probed>()
  for (const each of containers) {
    const spec = specs.get(each.name)
    if (spec === undefined || each.state !== 'running' || each.sandboxId !== sandboxId) continue
    const container = hasLiteralProbes(each.annotations) ? spec : withExpandedProbes(spec)
    const readyAfterMs = readyAfterMsOf(settingsOf(pod, 'containers', each.name))
    probed.set(each.id, { container, startedMs: each.startedMs, readyAfterMs, ...verdictsOf(pod, each.id) })
  }
  return probed
}
