// Whether this node takes a Pod that is bound to it. The scheduler asks the same before it binds one; a person who
// writes spec.nodeName by hand is not asked, and what two of them bind at the same time may not fit together. Pure.
// Reasons and messages are those of Kubernetes' kubelet.
import { hasDockerDefaults } from '../../objects/docker/annotations.ts'
import { isNamespacedSysctl } from '../../objects/docker/network-settings.ts'
import type { Node, Pod } from '../../objects/generated/core-v1.ts'
import { hostPorts, portsConflict } from '../../objects/pods/host-ports.ts'
import { allowsNode } from '../../objects/pods/node-match.ts'
import { amountsOf, podRequests } from '../../objects/pods/requests.ts'
import { safeSysctls } from '../../objects/pods/security-levels.ts'
import { untoleratedTaint } from '../../objects/pods/tolerations.ts'
import { sysctlName } from '../spec/configs.ts'
import { shortageMessage } from '../spec/resources.ts'
import { specOf } from '../view.ts'
import type { Refusal } from '../view.ts'

/** Where the Pod would run. */
export interface Place {
  readonly node: Node
  /** The Pods that the node has taken and that have not ended. */
  readonly others: readonly Pod[]
  /** Sysctls that are allowed besides the safe ones; those that end with `*` stand for all that begin so. */
  readonly unsafeSysctls: readonly string[]
  /** Resources that are given out one by one, by others than this. */
  readonly isServed?: (resource: string) => boolean
}

/** Why the node does not take the Pod; undefined if it does. */
export function refusalOf(pod: Pod, place: Place): Refusal | undefined {
  return forbiddenSysctl(pod, place) ?? foreignSystem(pod) ?? shortage(pod, place) ?? misplaced(pod, place)
}

function forbiddenSysctl(pod: Pod, { unsafeSysctls }: Place): Refusal | undefined {
  const { securityContext, hostNetwork, hostIPC } = specOf(pod)
  const allowed = [...safeSysctls, ...unsafeSysctls.map(sysctlName)]
  for (const { name: given } of securityContext?.sysctls ?? []) {
    const name = sysctlName(given)
    const refused = (why: string): Refusal => ({
      reason: 'SysctlForbidden',
      message: `forbidden sysctl: ${JSON.stringify(name)} ${why}`,
    })
    const isListed = allowed.some((each) => (each.endsWith('*') ? name.startsWith(each.slice(0, -1)) : name === each))
    // Pod Security admission and a project's grants have judged these like any other.
    const isAsInDocker = hasDockerDefaults(pod) && isNamespacedSysctl(name)
    if (!isListed && !isAsInDocker) return refused('not allowlisted')
    // What a Pod shares with the machine it would change for the machine.
    if (name.startsWith('net.') ? hostNetwork === true : hostIPC === true)
      return refused(`not allowed with host ${name.startsWith('net.') ? 'net' : 'ipc'} enabled`)
  }
  return undefined
}

function foreignSystem(pod: Pod): Refusal | undefined {
  const system = specOf(pod).os?.name ?? 'linux'
  return system === 'linux'
    ? undefined
    : { reason: 'PodOSNotSupported', message: "Failed to admit pod as the OS field doesn't match node OS" }
}

/** What the node does not count is no reason: others, who know of it, have seen to it. */
function shortage(pod: Pod, { node, others, isServed }: Place): Refusal | undefined {
  const capacity = amountsOf(node.status?.allocatable)
  const wanted = new Map([['pods', 1], ...podRequests(pod)])
  for (const name of new Set(['pods', 'cpu', 'memory', 'ephemeral-storage', ...wanted.keys()])) {
    const requested = wanted.get(name) ?? 0
    const most = capacity.get(name)
    if (requested === 0 || most === undefined || isServed?.(name) === true) continue
    const used =
      name === 'pods' ? others.length : others.reduce((sum, other) => sum + (podRequests(other).get(name) ?? 0), 0)
    if (requested <= most - used) continue
    return { reason: `OutOf${name}`, message: shortageMessage(name, requested, used, most) }
  }
  return undefined
}

function misplaced(pod: Pod, { node, others }: Place): Refusal | undefined {
  const failed = (reason: string, why: string): Refusal => ({ reason, message: `Predicate ${reason} failed: ${why}` })
  if (!allowsNode(pod, node)) return failed('NodeAffinity', "node(s) didn't match Pod's node affinity/selector")
  if (portsConflict(hostPorts(pod), others.flatMap(hostPorts)))
    return failed('NodePorts', "node(s) didn't have free ports for the requested pod ports")
  if (untoleratedTaint(pod, node.spec?.taints, ['NoExecute']) !== undefined)
    return failed('TaintToleration', "node(s) had taints that the pod didn't tolerate")
  return undefined
}
