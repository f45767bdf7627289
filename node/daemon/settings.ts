// The options of a running daemon: those of the daemon itself and of the zones that have some, joined; and its version. Each
// option is declared by its owner; none is added here.
import { gitVersionOf, newestRelease } from '../base/releases.ts'
import { apiServerOptions } from '../apiserver/options.ts'
import type { OptionValues } from '../base/options.ts'
import { daemonOptions } from '../config/options.ts'
import { kubeletOptions } from '../kubelet/options.ts'
import { peerOptions } from '../peer/options.ts'
import { siteCheckOptions } from '../sites/options.ts'
import { storeOptions } from '../store/options.ts'
import { networkOptions, tunnelOptions } from '../tunnel/options.ts'
import { rebootOptions } from '../upgrade/options.ts'

export const settingSpecs = {
  ...daemonOptions, ...networkOptions, ...tunnelOptions, ...apiServerOptions, ...kubeletOptions, ...storeOptions, ...rebootOptions, listen: peerOptions.listen, maxVoters: peerOptions.voters, zone: peerOptions.zone, featureLevel: peerOptions.featureLevel,
  holders: peerOptions.holders, holderLostSeconds: peerOptions.holderLostSeconds, ...siteCheckOptions,
}

export type Settings = OptionValues<typeof settingSpecs>

/** The settings by their flags. None is a secret; one that is must be left out here, since `/flagz` shows them. */
export function flagsOf(settings: Settings): { readonly [flag: string]: string } {
  const values = new Map(Object.entries(settings))
  return Object.fromEntries(Object.entries(settingSpecs).map(([key, { name }]) => [name, String(values.get(key))]))
}

/** The newest version of Kubernetes that this build knows; the cluster may speak an older one. */
export const version = gitVersionOf(newestRelease)
