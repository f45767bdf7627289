// Notices that a deployment would start a service without its data: a volume was renamed, or a mount has another
// source. A terminal asks; a script is warned, and the old data is kept. Pure.
import { mountsOf } from '../../deploy/convert/live.ts'
import { importsIn, onImportedVolumes } from '../../deploy/convert/storage/imports.ts'
import type { Conversion, ProjectObject } from '../../deploy/convert/types.ts'
import { warningLines } from '../../deploy/databases/checking.ts'
import type { DatabaseFinding } from '../../deploy/databases/findings.ts'
import { storageChanges } from '../../deploy/history/plan.ts'
import { isVolume, isWorkload, keyOf } from '../../deploy/rollout/kinds.ts'
import { type Earlier, unusedVolumes } from '../../deploy/rollout/plan.ts'
import { holdsDatabase } from '../../deploy/convert/storage/databases.ts'
import type { Concern } from './concerns.ts'

const advice =
  'The service starts without its present data, which is neither copied nor deleted. To keep using it, restore the mount: `name:` gives a renamed volume its old name, and `x-shoal.volume` copies a host folder into a volume.'

/** After `shoal undeploy`, only the claims show where the data was. */
function newDatabaseVolumes({ objects, inactive }: Conversion, live: readonly ProjectObject[]): readonly string[] {
  const unused = unusedVolumes({ wanted: objects, live, inactive })
  if (unused.length === 0 || live.some(isWorkload)) return []
  const filled = [
    ...live.filter(isVolume).map(({ metadata }) => metadata.name),
    ...importsIn(objects).map(({ claim }) => claim),
  ]
  return objects
    .flatMap(mountsOf)
    .filter(holdsDatabase)
    .flatMap(({ service, volume }) => {
      const claim = volume.persistentVolumeClaim?.claimName
      if (claim === undefined || filled.includes(claim)) return []
      return [`${service} would have the new volume ${claim}, while these are unused: ${unused.join(', ')}`]
    })
}

/** `unfinished` has the services that an interrupted deployment has already removed. */
export function dataConcerns(
  conversion: Conversion,
  live: readonly ProjectObject[],
  unfinished: readonly Earlier[] = [],
): readonly Concern[] {
  const present = new Set(live.map(keyOf))
  const removed = unfinished.flatMap(({ key, object }) => (present.has(key) ? [] : (object ?? [])))
  const imports = importsIn([...conversion.objects, ...live])
  const before = [...live, ...removed].map((object) => onImportedVolumes(object, imports))
  const changes = new Set([...storageChanges(conversion, before), ...newDatabaseVolumes(conversion, before)])
  if (changes.size === 0) return []
  const lines = [...changes].map((change) => `warning: ${change}`)
  return [{ lines: [...lines, advice], asks: 'people' }]
}

/** Where the harm is certain and the deployment was not refused, a flag has answered the question already. */
export const databaseConcern = (finding: DatabaseFinding): Concern => ({
  lines: warningLines(finding),
  asks: finding.harm === 'likely' ? 'people' : 'nobody',
})
