// What `shoal doctor` says of machines that are short of memory, disk space or process ids. Pure.
import { onNodes, type ReportedFinding } from '../base/findings/finding.ts'
import type { Node } from '../objects/generated/core-v1.ts'
import { shortagesOf } from '../objects/pods/node-shortages.ts'

/** Warnings: the peer itself works on. */
export const pressureFindings = (nodes: readonly Node[]): readonly ReportedFinding[] =>
  nodes.flatMap((node) => {
    const { name = '' } = node.metadata
    return shortagesOf(node).map((found) =>
      onNodes([name], { ...found, severity: 'warning', cause: `${name}: ${found.cause}` }),
    )
  })
