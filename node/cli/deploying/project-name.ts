// Finds the project that a command is about: the one of `-p`, or else the one of the current folder.
import { outlineProject, projectName } from '../../deploy/compose/project.ts'
import { namespaceOf } from '../../deploy/convert/names.ts'
import type { CliContext, FlagLists, Flags } from '../verb.ts'
import { projectNotNamed } from './errors.ts'

/** The project's namespace. The variables and files that its services need may be missing. */
export function projectNamespace({ environment }: CliContext, flags: Flags, lists: FlagLists = {}): string {
  const given = flags['project-name']
  if (typeof given === 'string') return namespaceOf(projectName(given))
  const folder = process.cwd()
  const outline = outlineProject({ folder, environment, files: lists['file'], envFiles: lists['env-file'] })
  const name = outline?.name ?? environment['COMPOSE_PROJECT_NAME'] ?? ''
  if (name === '') throw projectNotNamed.make({ folder })
  return namespaceOf(projectName(name))
}
