// What can be wrong with a project that is to be deployed.
import { defineError } from '../../base/errors.ts'
import type { Finding, Place } from './types.ts'

/** A finding as one line, such as `compose.yaml:12: services.web.ulimits: has no effect`. */
export function findingText({ file, line, key, text }: Finding): string {
  const place = line === 0 ? file : `${file}:${line}`
  return [place, key, text].filter((part) => part !== '').join(': ')
}

export const noProject = defineError<{ readonly folder: string }>({
  code: 'SHOAL_NO_PROJECT',
  message: ({ folder }) => `${folder} has neither a compose file nor a Dockerfile`,
  remedy: 'Go to the folder of your application, name a compose file with -f, or name an image: `shoal deploy IMAGE`.',
})

export const invalidProject = defineError<Finding>({
  code: 'SHOAL_INVALID_PROJECT',
  message: findingText,
  remedy: 'Correct that and deploy again. Nothing was changed in the cluster.',
})

export const projectRefused = defineError<{ readonly findings: readonly Finding[] }>({
  code: 'SHOAL_PROJECT_REFUSED',
  message: ({ findings }) =>
    ['the project cannot be deployed as it is written:', ...findings.map(findingText)].join('\n  '),
  remedy:
    'Change these keys, in the file or in a second one that you add with -f; docs/compose.md says what each key becomes.',
})

/** The error for something that is written wrongly at a place. */
export function mistake({ file, line }: Place, text: string, key = ''): Error {
  return invalidProject.make({ file, line, key, text })
}
