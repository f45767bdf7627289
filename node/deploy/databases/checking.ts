// Checks a project's databases before a deployment or a rollback changes anything.
import type { ImageConfig } from '../../images/model/config.ts'
import type { ProjectObject } from '../convert/types.ts'
import { askCluster, type LookupDeps } from '../registries/resolver.ts'
import { databaseIncompatible } from './errors.ts'
import { type DatabaseFinding, databaseFindings } from './findings.ts'
import { type KnownImages, serversIn } from './servers.ts'

/** Asks the cluster for the images whose version no workload has recorded, as those that Shoal 0.3.0 deployed. */
async function lookUpImages(deps: LookupDeps, objects: readonly ProjectObject[]): Promise<KnownImages> {
  const unread = serversIn(objects, objects, new Map()).filter(({ isVersionRead }) => !isVersionRead)
  const known = new Map<string, ImageConfig>()
  for (const image of new Set(unread.map((server) => server.image))) {
    // A tag alone may stand for another image by now.
    const answer = image.includes('@') ? await askCluster(deps, { image, pull: false }) : undefined
    if (answer !== undefined && 'config' in answer && answer.config !== undefined) known.set(image, answer.config)
  }
  return known
}

/** Throws SHOAL_DATABASE_INCOMPATIBLE if a finding is certain. */
export function refuseCertainHarm(findings: readonly DatabaseFinding[]): void {
  const reasons = findings.filter(({ harm }) => harm === 'certain').flatMap(({ problem, advice }) => [problem, advice])
  if (reasons.length > 0) throw databaseIncompatible.make({ reasons })
}

/** What applying `wanted` would do to the databases, with what the cluster knows of their images. */
export async function examineDatabases(
  deps: LookupDeps,
  wanted: readonly ProjectObject[],
  live: readonly ProjectObject[],
): Promise<readonly DatabaseFinding[]> {
  return databaseFindings(wanted, live, await lookUpImages(deps, [...wanted, ...live]))
}

/** A finding as a warning for people. */
export const warningLines = ({ problem, advice }: DatabaseFinding): readonly string[] =>
  advice === '' ? [`warning: ${problem}`] : [`warning: ${problem}`, `  ${advice}`]
