// What Shoal needs of an LXC container that it runs in, how a Node reports what is lacking, and what to set on the
// host. Pure. Sources: lxc.container.conf(5), pct.conf(5).
import { about, broken, type Observation, onNodes, type ReportedFinding } from '../../base/findings/finding.ts'
import { someOf } from '../../base/many.ts'
import type { Node } from '../../objects/generated/core-v1.ts'

/** On a Node in such a container: `v1,NEED,…`, with the needs that it lacks. */
export const lxcAnnotation = 'shoal.dev/lxc'
const format = 'v1'

/** In the order in which they are reported. */
export const lxcNeeds = ['nesting', 'overlay', 'apparmor', 'wireguard'] as const

/** One of them. */
export type LxcNeed = (typeof lxcNeeds)[number]

/** The container that a machine is. */
export interface LxcContainer {
  readonly isPrivileged: boolean
  readonly lacks: readonly LxcNeed[]
}

const explanations: Readonly<Record<LxcNeed, readonly [cause: string, remedy: string]>> = {
  nesting: [
    'does not allow nesting, so no Pod can start',
    'On Proxmox, enable Options > Features > Nesting (`features: nesting=1`). On plain LXC, set ' +
      '`lxc.apparmor.profile = generated` and `lxc.apparmor.allow_nesting = 1`. Then restart the container.',
  ],
  overlay: [
    'cannot mount overlayfs, so no Pod can start',
    'Add `overlay` to /etc/modules on the host, and run `modprobe overlay` there. If the container is on ZFS before ' +
      '2.2, or on overlayfs, mount an ext4 volume at /var/lib/shoal-containerd.',
  ],
  apparmor: [
    'may not load AppArmor profiles, so only privileged Pods can start',
    'Use an unprivileged container with nesting, or run `apt remove apparmor` in this one and restart it. The ' +
      "container's own profile then applies to its Pods.",
  ],
  wireguard: [
    'has neither WireGuard nor /dev/net/tun, so it has no tunnel to other nodes',
    'Add `wireguard` to /etc/modules on the host, and run `modprobe wireguard` there. Or pass the device through: ' +
      '`dev0: /dev/net/tun` on Proxmox; `lxc.mount.entry = /dev/net/tun dev/net/tun none bind,create=file` and ' +
      '`lxc.cgroup2.devices.allow = c 10:200 rwm` on plain LXC.',
  ],
}

function explain(container: string, need: LxcNeed): Observation {
  const [cause, remedy] = explanations[need]
  return about(need, broken('lxc-setting-missing', `${container} ${cause}`, remedy))
}

/** What `shoal install` says of the container. */
export function lxcLines({ isPrivileged, lacks }: LxcContainer): readonly string[] {
  const kind = `This machine is ${isPrivileged ? 'a privileged' : 'an unprivileged'} LXC container.`
  if (lacks.length === 0) return [`${kind} It has the settings that Shoal needs.`]
  const found = lacks.map((need) => explain('the LXC container', need))
  return [kind, ...found.map(({ cause, remedy }) => `warning: ${cause}. ${remedy}`)]
}

/** The text of the annotation. */
export const lxcText = ({ lacks }: LxcContainer): string => [format, ...lacks].join(',')

/** What a Node reports. A guest may write anything there. */
export function lxcLacksOf({ metadata }: Node): readonly LxcNeed[] {
  const [first, ...words] = metadata.annotations?.[lxcAnnotation]?.split(',') ?? []
  return first === format ? lxcNeeds.filter((need) => words.includes(need)) : []
}

/** One finding for each need, with the machines that lack it. */
export const lxcFindings = (
  machines: readonly { readonly machine: string; readonly lacks: readonly LxcNeed[] }[],
): readonly ReportedFinding[] =>
  lxcNeeds.flatMap((need) => {
    const names = machines.filter(({ lacks }) => lacks.includes(need)).map(({ machine }) => machine)
    return names.length === 0 ? [] : [onNodes(names, explain(`${someOf(names)}: the LXC container`, need))]
  })
