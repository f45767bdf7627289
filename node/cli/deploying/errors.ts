// Why `shoal deploy` finds no place in the cluster.
import { defineError } from '../../base/errors.ts'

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
