// Which folders of deleted volumes go: those that somebody wants gone, those that no peer's journal reaches any more,
// and the oldest while the disk is short. Pure.
import type { Node } from '../../../objects/generated/core-v1.ts'
import { type DeletedVolume, folderReportOf, purgeKeyOf, purgeKeysOf } from '../../../objects/volumes/deleted.ts'
import { imageRemovalFromShare } from '../../limits.ts'
import { keptLeastMs, keptMost } from './limits.ts'

export interface KeptView {
  /** Oldest first. */
  readonly kept: readonly DeletedVolume[]
  /** This peer's Node. */
  readonly own: Node
  readonly nodes: readonly Node[]
  readonly nowMs: number
}

/** Where the longest journal of the cluster begins; infinite if no peer has one. */
function undoSinceMs({ nodes, nowMs }: KeptView): number {
  const beginnings = nodes.flatMap((node) => folderReportOf(node)?.journalSinceMs ?? [])
  // A journal that begins in the future was stamped by a wrong clock, and may reach anywhere.
  return Math.min(...beginnings.map((sinceMs) => (sinceMs > nowMs ? 0 : sinceMs)))
}

/** The folders that go however much room there is. */
export function unwanted(view: KeptView): readonly DeletedVolume[] {
  const { kept, own, nowMs } = view
  const purged = new Set(purgeKeysOf(own))
  const expiredBeforeMs = Math.min(undoSinceMs(view), nowMs - keptLeastMs)
  const wanted = kept.filter((one) => !purged.has(purgeKeyOf(one)) && one.deletedMs >= expiredBeforeMs)
  const staying = new Set(wanted.slice(-keptMost))
  return kept.filter((one) => !staying.has(one))
}

/** The disk under the volumes. One that does not count its inodes has 0. */
export interface DiskRoom {
  readonly bytes: number
  readonly availableBytes: number
  readonly inodes: number
  readonly freeInodes: number
}

/** Whether kept folders have to make room. It is so no later than images are removed or Pods are evicted. */
export function isShort({ bytes, availableBytes, inodes, freeInodes }: DiskRoom): boolean {
  const isFilled = (all: number, free: number): boolean => all > 0 && all - free >= all * imageRemovalFromShare
  return isFilled(bytes, availableBytes) || isFilled(inodes, freeInodes)
}
