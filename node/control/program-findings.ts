// Adds the machines' programs to the report of `shoal doctor`: their versions, and what follows from old ones.
import type { DoctorReport } from '../base/control.ts'
import { onNodes, type ReportedFinding, warning } from '../base/findings/finding.ts'
import { portableFormat, repositoriesOf } from '../copies/api.ts'
import type { Node, PersistentVolume } from '../objects/generated/core-v1.ts'
import { surveyLxc } from '../programs/lxc.ts'
import { explainedByRestart, programFindings, someNames } from '../programs/model/findings.ts'
import { lxcFindings, lxcLacksOf } from '../programs/model/lxc.ts'
import { restartFindings } from '../programs/model/restarts.ts'
import { hasOldRestic, versionsOf } from '../programs/model/versions.ts'
import { surveyPrograms } from '../programs/survey.ts'

const nameOf = ({ metadata }: Node): string => metadata.name ?? ''

function formatFindings(nodes: readonly Node[], volumes: readonly PersistentVolume[]): readonly ReportedFinding[] {
  const machines = nodes.filter(hasOldRestic).map(nameOf)
  const claims = volumes
    .filter((volume) => repositoriesOf(volume).some(({ format }) => format !== portableFormat))
    .map(({ spec }) => `${spec?.claimRef?.namespace}/${spec?.claimRef?.name}`)
  if (machines.length === 0 || claims.length === 0) return []
  const cause =
    `${someNames(machines)}: restic before 0.14 cannot read the copies of ${someNames([...new Set(claims)])} that ` +
    'are compressed'
  const remedy = 'Recover those on another node, or install restic 0.14 or later. New copies can be read everywhere.'
  return [onNodes(machines, warning('copy-format', cause, remedy))]
}

/** With what the Nodes report. */
export function withPrograms(
  report: DoctorReport,
  nodes: readonly Node[],
  volumes: readonly PersistentVolume[],
): DoctorReport {
  const programs = nodes.flatMap((node) => {
    const versions = versionsOf(node)
    return versions === undefined ? [] : [{ machine: nameOf(node), versions }]
  })
  const findings = [
    ...report.findings.map((found) => ('code' in found ? explainedByRestart(found, nodes) : found)),
    ...lxcFindings(nodes.map((node) => ({ machine: nameOf(node), lacks: lxcLacksOf(node) }))),
    ...programFindings(programs),
    ...restartFindings(nodes),
    ...formatFindings(nodes, volumes),
  ]
  return { ...report, findings, programs }
}

/** With this machine's own programs, for one that does not see the Nodes. A witness needs few of them. */
export async function withOwnPrograms(report: DoctorReport, machine: string, runsPods: boolean): Promise<DoctorReport> {
  const programs = [{ machine, versions: await surveyPrograms() }]
  if (!runsPods) return { ...report, programs }
  const ofLxc = lxcFindings([{ machine, lacks: (await surveyLxc())?.lacks ?? [] }])
  return { ...report, findings: [...report.findings, ...ofLxc, ...programFindings(programs)], programs }
}
