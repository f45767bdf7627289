// What the daemon knows of its machine beyond what the kubelet measures, as conditions of the Node: that it shuts down,
// and that the disk under its store is full. Pure.
import { timestamp } from '../../base/clock.ts'
import type { NodeCondition, NodeStatus } from '../../objects/generated/core-v1.ts'
import { isNodeReady, shutdownType, shuttingDownMessage } from '../../objects/pods/shutdown.ts'

export interface MachineState {
  readonly isShuttingDown: boolean
  /** In words; undefined while there is room. */
  readonly fullDisk: string | undefined
  readonly nowMs: number
}

const shuttingDown: readonly NodeCondition[] = [
  { type: 'Ready', status: 'False', reason: 'KubeletNotReady', message: shuttingDownMessage },
  {
    type: shutdownType,
    status: 'True',
    reason: 'NodeShutdown',
    message: 'the machine was told to reboot or to power off',
  },
]

/** The kubelet's status with these conditions in the place of its own. `old` is what the Node says now. */
export function withMachineState(
  status: NodeStatus,
  old: NodeStatus | undefined,
  { isShuttingDown, fullDisk, nowMs }: MachineState,
): NodeStatus {
  const verdicts: readonly NodeCondition[] = [
    ...(isShuttingDown ? shuttingDown : []),
    ...(fullDisk === undefined
      ? []
      : [{ type: 'DiskPressure', status: 'True', reason: 'KubeletHasDiskPressure', message: fullDisk }]),
  ]
  const now = timestamp(nowMs)
  const own = verdicts.map((verdict): NodeCondition => {
    const before = old?.conditions?.find(({ type, status: holds }) => type === verdict.type && holds === verdict.status)
    return { ...verdict, lastHeartbeatTime: now, lastTransitionTime: before?.lastTransitionTime ?? now }
  })
  // Not in the write that says Ready: for a moment others may still take the machine for gone.
  const isBack = isNodeReady({ status: old ?? {} })
  const stays = ({ type }: NodeCondition): boolean =>
    !own.some((mine) => mine.type === type) && !(type === shutdownType && isBack)
  return { ...status, conditions: [...(status.conditions ?? []).filter(stays), ...own] }
}
