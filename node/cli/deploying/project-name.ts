// Finds the project that a command is about: the one of `-p`, or else the one of the current folder.
import { outlineProject, projectName } from '../../deploy/compose/project.ts'
import { namespaceOf } from '../../deploy/convert/names.ts'
import type { CliContext } from '../verb.ts'
import { projectNotNamed } from './errors.ts'
import type { ProjectFlags } from './flags.ts'

/** The project's namespace. The variables and files that its services need may be missing. */
export function projectNamespace({ environment }: CliContext, flags: ProjectFlags): string {
  const given = flags.projectName
  if (given !== undefined) return namespaceOf(projectName(given))
  const folder = process.cwd()
  const outline = outlineProject({ folder, environment, files: flags.file, envFiles: flags.envFile })
  const name = outline?.name ?? environment['COMPOSE_PROJECT_NAME'] ?? ''
  if (name === '') throw projectNotNamed.make({ folder })
  return namespaceOf(projectName(name))
}
