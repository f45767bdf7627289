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
  remedy:
    "Run the command in your application's folder, specify a compose file with -f, or deploy an image with `shoal deploy IMAGE`.",
})

export const invalidProject = defineError<Finding>({
  code: 'SHOAL_INVALID_PROJECT',
  message: findingText,
  remedy: 'Fix the error and deploy again. Nothing was changed in the cluster.',
})

export const projectRefused = defineError<{ readonly findings: readonly Finding[] }>({
  code: 'SHOAL_PROJECT_REFUSED',
  message: ({ findings }) =>
    ['the project cannot be deployed as it is written:', ...findings.map(findingText)].join('\n  '),
  remedy:
    'Change these keys in the file, or override them in a second file with -f. docs/compose.md lists the supported keys.',
})

/** The error for something that is written wrongly at a place. */
export function mistake({ file, line }: Place, text: string, key = ''): Error {
  return invalidProject.make({ file, line, key, text })
}
