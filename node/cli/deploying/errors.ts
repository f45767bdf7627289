// Why `shoal deploy` finds no place in the cluster.
import { defineError } from '../../base/errors.ts'

export const hostTaken = defineError<{ readonly text: string }>({
  code: 'SHOAL_HOST_TAKEN',
  message: ({ text }) => `the project would get no requests. ${text}`,
  remedy:
    'Choose another host, or first take this one from the other project: `shoal undeploy`, or deploy that with --no-host. Nothing was changed.',
})

export const projectNotNamed = defineError<{ readonly folder: string }>({
  code: 'SHOAL_PROJECT_NOT_NAMED',
  message: ({ folder }) => `no project is named, and ${folder} has neither a compose file nor a Dockerfile`,
  remedy: 'Run the command in the folder of your application, or name the project with -p.',
})
