// The options of the daemon that decide how a member takes part in its cluster's network.
import type { OptionValues } from '../../base/options.ts'
import type { networkOptions, tunnelOptions } from '../options.ts'

/** The tunnel's own options, and those of other rooms that it reads. */
export interface MemberSettings extends OptionValues<typeof networkOptions & typeof tunnelOptions> {
  readonly address: string
  readonly listen: readonly string[]
  readonly zone: string
  readonly apiPort: number
  readonly kubeletPort: number
}
