// What `shoal doctor` says of machines that are short of memory, disk space or process ids. Pure.
import type { DoctorReport } from '../base/control.ts'
import type { Node } from '../objects/generated/core-v1.ts'
import { shortagesOf } from '../objects/pods/node-shortages.ts'

/** Warnings: the peer itself works on. */
export const pressureFindings = (nodes: readonly Node[]): DoctorReport['findings'] =>
  nodes.flatMap((node) =>
    shortagesOf(node).map(({ what, remedy }) => ({
      level: 'warning' as const,
      text: `${node.metadata.name}: ${what}. ${remedy}`,
    })),
  )
