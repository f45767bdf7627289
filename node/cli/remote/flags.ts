// The flags that say which cluster or daemon a command speaks to.
import type { Flags } from '../verb.ts'

/** Of verbs that speak to the API as a user: which cluster. */
export const clusterFlags = [
  ['--kubeconfig <file>', 'the kubeconfig to use (default: KUBECONFIG, that of `shoal up`, or ~/.kube/config)'],
  ['--context <name>', 'the kubeconfig context to use (default: the current context)'],
  ['--server <url>', "connect to this API server instead of the kubeconfig's"],
] as const

/** Flags of verbs that speak only to a daemon on this machine. */
export const socketFlags = [
  [
    '--data-dir <folder>',
    'the data directory of the daemon to use (default: that of `shoal up` if it is running, otherwise /var/lib/shoal)',
  ],
  ['--home <folder>', 'the folder of the local cluster from `shoal up`'],
  ['--peer <n>', 'the node of `shoal up` to use (default: the first that responds)'],
] as const

/** The same with those that name a kubeconfig, for verbs that have their own --server. */
export const kubeconfigFlags = [
  [
    '--kubeconfig <file>',
    'the kubeconfig to use (default if this machine is not a node: KUBECONFIG or ~/.kube/config)',
  ],
  ['--context <name>', 'the kubeconfig context to use (default: the current context)'],
  ...socketFlags,
] as const

/** Flags of verbs that work from anywhere. */
export const targetFlags = [
  ['--server <url>', "connect to this API server instead of the kubeconfig's"],
  ...kubeconfigFlags,
] as const
/** Their values. */
export type TargetFlags = Flags<typeof targetFlags>
