// Keeps Pods from an imported volume (node/objects/volumes/imported.ts) until its data is on this node. A database
// would otherwise initialise an empty folder: k3s's hostPath volumes have the type DirectoryOrCreate.
import type { PersistentVolume, Pod } from '../../../objects/generated/core-v1.ts'
import { allowEmptyAnnotation, importedFolderOf } from '../../../objects/volumes/imported.ts'
import { whyClosed } from '../../../objects/volumes/replacement.ts'
import { copiedAt } from '../../../objects/volumes/snapshots.ts'
import { hasContent, typeOfPath } from '../guarded-paths.ts'
import { isImportRecorded, recordImport } from '../kept/presence.ts'

function mayBeEmpty({ metadata: { name, annotations = {} }, spec }: PersistentVolume): boolean {
  // The provisioner names a volume after its claim, so this one was made in this cluster.
  const isNew = name === `pvc-${spec?.claimRef?.uid}`
  return isNew || annotations[allowEmptyAnnotation] === 'true' || annotations[copiedAt] !== undefined
}

/** Why the Pod cannot start with the volume; undefined if it can, or the volume is not imported. */
export async function whyNotImported(
  pod: Pod,
  volume: PersistentVolume,
  volumesDirectory: string,
): Promise<string | undefined> {
  const folder = importedFolderOf(volume)
  if (folder === undefined) return undefined
  const { name, uid = '' } = volume.metadata
  const closed = whyClosed(volume)
  if (closed !== undefined) return (pod.status?.phase ?? 'Pending') === 'Pending' ? `${name} ${closed}` : undefined
  const where = `the folder ${folder.path} of the imported volume ${name}`
  const bring = 'Mount its disk, or copy the data to a folder beside it and then rename that'
  if ((await typeOfPath(folder.path)) === undefined) return `${where} is missing on ${folder.node}. ${bring}`
  // An application may empty its folder later.
  if (await isImportRecorded(volumesDirectory, uid)) return undefined
  if (!mayBeEmpty(volume) && !(await hasContent(folder.path))) {
    const allow = `kubectl annotate pv ${name} ${allowEmptyAnnotation}=true`
    return `${where} is empty on ${folder.node}. ${bring}. To start without data: ${allow}`
  }
  await recordImport(volumesDirectory, uid)
  return undefined
}
