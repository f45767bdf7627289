// Finds the edge processes of a machine of `shoal up`, by their ids on this host.
import { edgeTitle } from '../../../node/edge/files.ts'
import { childrenOf, commandLine } from '../../../node/platform/process-table.ts'

/** All that run below the machine's first process: the current one, and those that drain. */
export function edgePids(parentPid: number): readonly number[] {
  const edges = childrenOf(parentPid).filter((pid) => commandLine(pid)[0] === edgeTitle)
  return [...edges, ...edges.flatMap(edgePids)]
}
