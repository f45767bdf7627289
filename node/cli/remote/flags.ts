// The flags that say which cluster or daemon a command speaks to.
import type { Flags } from '../verb.ts'

const kubeconfigHelp =
  "the kubeconfig to use (default: KUBECONFIG, `shoal up`, this machine's daemon, or ~/.kube/config)"
const contextFlag = ['--context <name>', 'the kubeconfig context to use (default: the current context)'] as const
/** Verbs that print an address have a --server of their own, which names no cluster. */
export const serverFlag = ['--server <url>', "connect to this API server instead of the kubeconfig's"] as const
const dataDirFlag = ['--data-dir <folder>', 'use the daemon with this data directory, such as /var/lib/shoal'] as const

/** Of verbs that speak to the API as a user: which cluster. selection.ts knows those verbs by the first of these. */
export const clusterFlags = [['--kubeconfig <file>', kubeconfigHelp], contextFlag, serverFlag, dataDirFlag] as const

/** Flags of verbs that speak only to a daemon on this machine. */
export const socketFlags = [
  dataDirFlag,
  ['--home <folder>', 'the folder of the local cluster from `shoal up`'],
  ['--peer <n>', 'the node of `shoal up` to use (default: the first that responds)'],
] as const

/** The same with those that name a kubeconfig, for verbs that have their own --server. */
export const kubeconfigFlags = [['--kubeconfig <file>', kubeconfigHelp], contextFlag, ...socketFlags] as const

/** Flags of verbs that work from anywhere. */
export const targetFlags = [serverFlag, ...kubeconfigFlags] as const
/** Their values. */
export type TargetFlags = Flags<typeof targetFlags>
