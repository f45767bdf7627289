// Why `shoal deploy` finds no place in the cluster.
import { defineError } from '../../base/errors.ts'

export const projectNotNamed = defineError<{ readonly folder: string }>({
  code: 'SHOAL_PROJECT_NOT_NAMED',
  message: ({ folder }) => `no project was specified, and ${folder} has neither a compose file nor a Dockerfile`,
  remedy: "Run the command in your application's folder, or specify the project with -p.",
})
