// Why `shoal deploy` finds no place in the cluster.
import { defineError } from '../../base/errors.ts'

export const projectNotNamed = defineError<{ readonly folder: string }>({
  code: 'SHOAL_PROJECT_NOT_NAMED',
  message: ({ folder }) => `no project is named, and ${folder} has neither a compose file nor a Dockerfile`,
  remedy: 'Run the command in the folder of your application, or name the project with -p.',
})
