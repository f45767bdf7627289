// The flags that say which cluster or daemon a command speaks to.
import type { Flags } from '../verb.ts'

/** Of verbs that speak to the API as a user: which cluster. */
export const clusterFlags = [
  ['--kubeconfig <file>', 'as kubectl takes it (default: KUBECONFIG, the cluster of `shoal up`, or ~/.kube/config)'],
  ['--context <name>', 'of the kubeconfig (default: its current one)'],
  ['--server <url>', "another peer's API, in place of the kubeconfig's"],
] as const

/** Flags of verbs that speak only to a daemon on this machine. */
export const socketFlags = [
  ['--data-dir <folder>', 'of the daemon to ask (default: that of `shoal up` when it runs, else /var/lib/shoal)'],
  ['--home <folder>', 'of `shoal up`'],
  ['--peer <n>', 'which peer of `shoal up` to ask (default: the first that answers)'],
] as const

/** The same with those that name a kubeconfig, for verbs that have their own --server. */
export const kubeconfigFlags = [
  [
    '--kubeconfig <file>',
    'use the cluster of this kubeconfig (default if this machine is not a peer: KUBECONFIG, or ~/.kube/config)',
  ],
  ['--context <name>', 'of the kubeconfig (default: its current one)'],
  ...socketFlags,
] as const

/** Flags of verbs that work from anywhere. */
export const targetFlags = [
  ['--server <url>', "another peer's API, in place of the kubeconfig's"],
  ...kubeconfigFlags,
] as const
/** Their values. */
export type TargetFlags = Flags<typeof targetFlags>
