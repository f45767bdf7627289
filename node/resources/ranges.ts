// The ranges from which the cluster gives out values. Those of IPv4 and of node ports are settings of the cluster, which every peer has
// alike and hands to the strategies in their context.
import { earlierNetwork, type ObjectRanges } from '../base/cluster-network.ts'
import type { StrategyContext } from './types.ts'

export { serviceNetworkIpv6 } from '../objects/services/service-ranges.ts'

/** The ranges of the cluster in which a strategy decides. */
export const rangesOf = (context: StrategyContext): ObjectRanges => context.ranges ?? earlierNetwork
