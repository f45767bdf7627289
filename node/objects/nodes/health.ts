// What a Node says when it does not complete its work, and what that means to people. The node health controller writes
// the condition and the taint, from another node if need be. Pure.
import { type HealthCause, healthCauses } from '../../../protocol/health/types.ts'
import { about, broken, type Observation, warning } from '../../base/findings/finding.ts'
import type { Node } from '../generated/core-v1.ts'

/** The condition. It is True or absent, and its reason names the cause. */
export const unhealthyType = 'Unhealthy'

/** With the effect NoSchedule, while other nodes have taken the Node's duties. */
export const taintUnhealthy = 'shoal.dev/unhealthy'

/** The topic of the finding: a node has one such problem, however its cause changes. */
const healthTopic = 'health'

/** What is wrong with a node, and whether others have taken its duties. */
export interface Unhealth {
  readonly cause: HealthCause
  readonly isExcluded: boolean
}

const restartShoal = '`systemctl restart shoal`; Pods keep running.'

const words: { readonly [cause in HealthCause]: { readonly fault: string; readonly remedy: string } } = {
  slowDisk: {
    fault: 'its data disk is slow or hangs',
    remedy: 'Check the disk with `dmesg` and `iostat -x 1` on that node, and replace it if it is failing.',
  },
  diskErrors: {
    fault: 'its data disk is read-only, has no inodes left, or returns I/O errors',
    remedy: 'Check `dmesg` and `df -i` on that node. Delete files, or repair the file system and reboot.',
  },
  runtime: {
    fault: 'its container runtime does not respond',
    remedy:
      '`shoal doctor` tells whether an update has broken containerd. If not, run ' +
      '`systemctl restart shoal-containerd` on that node. Containers keep running.',
  },
  descriptors: {
    fault: 'its daemon has run out of file descriptors',
    remedy: `Raise the limit of open files (LimitNOFILE, fs.file-max) on that node, and run ${restartShoal}`,
  },
  firewall: {
    fault: 'nft hangs, so its firewall rules cannot be changed',
    remedy: 'Try `nft list tables` and check `dmesg` on that node. Reboot it if nft hangs in the kernel.',
  },
  stalled: {
    fault: 'a thread or control loop of its daemon is stalled',
    remedy: `Look for a mount that hangs on that node. If there is none, run ${restartShoal}`,
  },
  replication: {
    fault: 'its network loses packets, or replication to it is too slow',
    remedy: 'Check its network connection for packet loss and a small MTU, and check its disk.',
  },
  smallMtu: {
    fault: 'its network drops large packets',
    remedy: 'Compare the MTU of its network interface (`ip link`) with that of its bridge, switch or VLAN.',
  },
  leaderLink: {
    fault: 'it reaches the leader only through another node',
    remedy: 'Check the firewalls and the connection between the two. `shoal status` names the leader.',
  },
  forked: {
    fault: "its history has forked from the leader's",
    remedy: '`shoal why` shows what differs. Choose the side to keep with `shoal recover --keep NODE`.',
  },
  noLease: {
    fault: 'it gets no lease from the leader',
    remedy: 'Run `shoal doctor` on that node, and check its connection to the leader.',
  },
}

/** The reason of the condition: `slowDisk` is `SlowDisk`. */
export const reasonOf = (cause: HealthCause): string => `${cause.charAt(0).toUpperCase()}${cause.slice(1)}`

/** The message of the condition. */
export const faultOf = (cause: HealthCause): string => words[cause].fault

/** Whether the Node has the taint. */
export const isExcludedNode = ({ spec }: Node): boolean =>
  spec?.taints?.some(({ key }) => key === taintUnhealthy) === true

/** Undefined for a Node that is healthy. */
export function unhealthOf(node: Node): Unhealth | undefined {
  const condition = node.status?.conditions?.find(({ type, status }) => type === unhealthyType && status === 'True')
  if (condition === undefined) return undefined
  const cause = healthCauses.find((one) => reasonOf(one) === condition.reason)
  return cause && { cause, isExcluded: isExcludedNode(node) }
}

/** The finding. `subject` begins its sentence, as `It` or the node's name. */
export function unhealthFinding(subject: string, { cause, isExcluded }: Unhealth): Observation {
  const { fault, remedy } = words[cause]
  const effect = isExcluded ? '. Other nodes have taken its duties, and it gets no new Pods' : ''
  // Such a node still does all its work.
  const isOnlySlow = !isExcluded && ['slowDisk', 'replication', 'leaderLink', 'smallMtu'].includes(cause)
  const found = isOnlySlow ? warning : broken
  return about(healthTopic, found('node-unhealthy', `${subject} is unhealthy: ${fault}${effect}`, remedy))
}
