// Which part of a volume a container mounts: `subPath` as it is written, or `subPathExpr` with the container's
// variables (Kubernetes documentation, Volumes, Using subPath). Pure; that no link leads out of the volume is seen to
// when the part is mounted.
import type { VolumeMount } from '../../objects/generated/core-v1.ts'
import { containerConfigFailed } from '../errors.ts'
import { expand } from './expansion.ts'

/** The path below the volume, empty for all of it. Throws containerConfigFailed. */
export function subPathOf(
  { subPath = '', subPathExpr = '' }: VolumeMount,
  variables: ReadonlyMap<string, string>,
): string {
  const path = subPathExpr === '' ? subPath : expanded(subPathExpr, variables)
  if (path.startsWith('/'))
    throw containerConfigFailed.make({ reason: `error SubPath \`${path}\` must not be an absolute path` })
  if (path.split('/').includes('..'))
    throw containerConfigFailed.make({ reason: `unable to provision SubPath \`${path}\`: must not contain '..'` })
  return path
}

function expanded(expression: string, variables: ReadonlyMap<string, string>): string {
  const missing = new Set<string>()
  const path = expand(expression, (name) => {
    const value = variables.get(name) ?? ''
    if (value === '') missing.add(name)
    return value
  })
  // A folder named after the bare expression would be shared by all who make the same mistake.
  if (missing.size > 0)
    throw containerConfigFailed.make({ reason: `missing value for ${[...missing].sort().join(', ')}` })
  return path
}
