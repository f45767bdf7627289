// Answers a restore that is about one project: as a clone beside it, or in its place.
import type { RestoreReport } from '../../base/control.ts'
import type { RestoreWish } from '../../backup/state/restore-wish.ts'
import type { RestoringParts } from '../../backup/state/restoring.ts'
import { restoreClone } from '../../backup/projects/cloning.ts'
import { replaceProject } from './replacing.ts'
import { readProject, refuseIfAny } from '../../backup/projects/saved.ts'

/** Without `as` it replaces the project's data. Throws as `readProject`, `restoreClone` and `replaceProject` do. */
export async function restoreProject(
  parts: RestoringParts,
  content: AsyncIterable<Uint8Array>,
  wish: RestoreWish,
  as: string | undefined,
): Promise<RestoreReport> {
  const { namespace = '' } = wish
  const project = await readProject(parts, content, { ...wish, namespace })
  if (wish.selector !== undefined || wish.takesKeys)
    refuseIfAny(namespace, ['--selector and --keys do not apply to a project'])
  const report = await (as === undefined
    ? replaceProject(parts, project, wish)
    : restoreClone(parts, project, { ...wish, as }))
  const isOther = project.backup.head.cluster !== parts.peer.identity.file.cluster
  return { ...report, isOther, isProject: true }
}
