// The options of a cluster's network, as a daemon meets them: from its own settings, from the command that founds, and
// beside a cluster that has its network already. Pure.
import type { ClusterNetwork } from '../../base/cluster-network.ts'
import type { NetworkOptions } from '../../objects/cluster-ranges.ts'
import { networkOptions } from '../options.ts'

const keys = ['overlay', 'podRange', 'serviceRange', 'nodePorts', 'tunnelRange'] as const

/** The options that `shoal init` was given. */
export type GivenNetwork = { readonly [Key in (typeof keys)[number]]: string | undefined }

/** The daemon's own options, but for those that were given. */
export function withGiven(own: NetworkOptions, given: GivenNetwork | undefined): NetworkOptions {
  const text = (key: keyof GivenNetwork): string => given?.[key] ?? own[key]
  return {
    overlay: text('overlay'),
    podRange: text('podRange'),
    serviceRange: text('serviceRange'),
    nodePorts: text('nodePorts'),
    tunnelRange: text('tunnelRange'),
  }
}

/** Options that were given and say something else than the cluster has. */
export function unheeded(
  options: NetworkOptions,
  { overlay, pods, services, nodePorts, tunnel }: ClusterNetwork,
): readonly { readonly name: string; readonly given: string; readonly actual: string }[] {
  const actual: NetworkOptions = {
    overlay,
    podRange: pods,
    serviceRange: services,
    nodePorts: `${nodePorts.first}-${nodePorts.last}`,
    tunnelRange: tunnel ?? 'none',
  }
  return keys
    .map((key) => ({
      name: networkOptions[key].name,
      given: options[key].replaceAll(/\s/g, '').toLowerCase(),
      actual: actual[key],
    }))
    .filter(({ given, actual: has }) => given !== '' && given !== has)
}
