// Why `shoal deploy` finds no cluster to deploy to, or no place in it.
import { defineError } from '../../base/errors.ts'

export const noCluster = defineError<Record<string, never>>({
  code: 'SHOAL_NO_CLUSTER',
  message: () => 'there is no kubeconfig here, and no daemon on this machine answers',
  remedy:
    '`shoal add HOST` makes a cluster and fetches its kubeconfig; `shoal up` makes one on this machine; --kubeconfig names one that you have.',
})

export const clusterOutOfReach = defineError<{ readonly server: string; readonly reason: string }>({
  code: 'SHOAL_CLUSTER_OUT_OF_REACH',
  message: ({ server, reason }) => `the cluster at ${server} cannot be reached: ${reason}`,
  remedy:
    'Check that this peer runs and that its port is open to you. Any other peer does as well: name it with --server.',
})

export const hostTaken = defineError<{ readonly text: string }>({
  code: 'SHOAL_HOST_TAKEN',
  message: ({ text }) => `the project would get no requests. ${text}`,
  remedy:
    'Choose another host, or first take this one from the other project: `shoal undeploy`, or deploy that with --no-host. Nothing was changed.',
})

export const hostMoves = defineError<{
  readonly host: string
  readonly namespace: string
  readonly from: string
  readonly to: string
  readonly annotations: readonly string[]
}>({
  code: 'SHOAL_HOST_MOVES',
  message: ({ host, namespace, from, to, annotations }) =>
    `${host} would move from the Ingress ${namespace}/${from} to ${to}, without what may guard it: ${annotations.join(', ')}`,
  remedy:
    'Deploy the new service under another host first, and give its Ingress these annotations. Or remove them from the old one.',
})

export const projectNotNamed = defineError<{ readonly folder: string }>({
  code: 'SHOAL_PROJECT_NOT_NAMED',
  message: ({ folder }) => `no project is named, and ${folder} has neither a compose file nor a Dockerfile`,
  remedy: 'Run the command in the folder of your application, or name the project with -p.',
})
