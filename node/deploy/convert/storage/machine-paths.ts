// Paths of the machine that runs a Pod, and which of them can hold a service's data. Pure.
import type { OtherBacking } from './types.ts'

/** An empty claim. It lies on one machine, and so holds those Pods there that keep data in paths of the machine. */
export const machineClaim = 'machine'

/** Paths that every machine has, and in which no service keeps its data. */
const systemFolder =
  /^\/($|(proc|sys|dev|run|tmp|boot|var\/run|var\/log|(usr\/)?lib\/modules|usr\/src|usr\/share\/zoneinfo)(\/|$))/
const systemFile = /^\/etc\/(localtime|timezone|machine-id)$/

/** A path of the machine that runs the Pod. */
export function machinePath(path: string): OtherBacking {
  return {
    kind: 'other',
    source: { hostPath: { path } },
    isLasting: !systemFolder.test(path) && !systemFile.test(path),
  }
}
