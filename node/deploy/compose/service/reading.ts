// What the readers of a service's keys share: the project around the service, and where findings go.
import type { Field } from '../field.ts'
import type { Findings } from '../findings.ts'
import type { Loader } from '../loader.ts'

export interface Reading {
  /** The top of the merged files. */
  readonly root: Field
  /** The folder of the project. */
  readonly folder: string
  readonly loader: Loader
  readonly findings: Findings
}

/**
 * The entry of a top-level section, such as `volumes`, that a service names. Throws invalidProject if there is none.
 */
export function declared({ root }: Reading, section: string, name: string, user: Field): Field {
  const [, field] =
    root
      .get(section)
      .entries()
      .find(([key]) => key === name) ?? []
  if (field === undefined) throw user.mistake(`"${name}" is not among the ${section} at the top of the file`)
  return field
}
