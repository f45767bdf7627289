// What `shoal doctor` says of programs that are missing, broken or too old, and its list of their versions. Pure.
import type { DoctorReport } from '../../base/control.ts'
import { about, onNodes, type ReportedFinding, warning } from '../../base/findings/finding.ts'
import type { Node } from '../../objects/generated/core-v1.ts'
import { faultOf } from '../../objects/nodes/health.ts'
import { type Package, packages } from './catalog.ts'
import { installAnother, restartOf } from './restarts.ts'
import { isOlder, unnumbered } from './versions.ts'

type Machines = NonNullable<DoctorReport['programs']>

/** Further machines are only counted. */
const maxNamed = 3

/** `a, b, c and 4 more`. */
export function someNames(names: readonly string[]): string {
  const named = names.slice(0, maxNamed).join(', ')
  return names.length > maxNamed ? `${named} and ${names.length - maxNamed} more` : named
}

function problemOf({ name, minimum = '0', isOptional }: Package, version: string | undefined): string | undefined {
  if (version === undefined) return isOptional === true ? undefined : `${name} is missing or incomplete`
  if (version === unnumbered.busyBox) return `${name} is replaced by BusyBox`
  // A process that was started from an earlier file may still be running.
  if (version === unnumbered.failing)
    return isOptional === true ? undefined : `the installed file of ${name} cannot be run`
  return isOlder(version, minimum) ? `${name} ${version} is older than ${minimum}` : undefined
}

const byVersion = (
  machines: Machines,
  { name }: Package,
): readonly (readonly [string | undefined, readonly string[]])[] =>
  [...Map.groupBy(machines, ({ versions }) => versions[name])].map(([version, some]) => [
    version,
    some.map(({ machine }) => machine),
  ])

/** One warning for each problem, with the machines that have it. */
export const programFindings = (machines: Machines): readonly ReportedFinding[] =>
  packages.flatMap((one) =>
    byVersion(machines, one).flatMap(([version, names]) => {
      const problem = problemOf(one, version)
      if (problem === undefined) return []
      const remedy =
        version === unnumbered.failing
          ? `Reinstall it there: apt install --reinstall ${one.name}`
          : `Install or upgrade it there: apt install ${one.name}`
      const cause = `${someNames(names)}: ${problem}, and is needed for ${one.neededFor}`
      return [onNodes(names, about(one.name, warning('program-unusable', cause, remedy)))]
    }),
  )

/** Explains a runtime that does not respond since Shoal restarted it. Another restart would not help. */
export function explainedByRestart(found: ReportedFinding, nodes: readonly Node[]): ReportedFinding {
  const fault = faultOf('runtime')
  if (found.code !== 'node-unhealthy' || !found.cause.includes(fault)) return found
  const name = found.subjects[0]?.name ?? ''
  const restart = restartOf(nodes.find(({ metadata }) => metadata.name === name))
  if (restart?.program !== 'containerd' || !['restarting', 'failed'].includes(restart.stage)) return found
  const replaced = 'containerd or one of its libraries was replaced on disk, and it has not worked since'
  const cause = found.cause.replace(fault, `${fault}. ${replaced}`)
  return onNodes([name], { ...found, cause, remedy: installAnother })
}

/** Each package that some machine has, with its versions. Machines are named where they differ. */
export const versionPhrases = (machines: Machines): readonly string[] =>
  packages.flatMap((one) => {
    const groups = byVersion(machines, one)
    if (groups.every(([version]) => version === undefined)) return []
    const versions = groups.map(([version = 'missing', names]) =>
      groups.length > 1 ? `${version} (${someNames(names)})` : version,
    )
    return [`${one.name} ${versions.join(' / ')}`]
  })
