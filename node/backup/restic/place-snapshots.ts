// Lists the snapshots of a repository in a folder or bucket, and restores one on trial. Both need only the place and the
// password: the cluster that kept the record of them may be gone.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import type { Place } from '../places/types.ts'
import { timestamp } from '../../base/clock.ts'
import { objectsIn, stringIn } from '../../objects/access.ts'
import { isSnapshotId } from '../../copies/model/record.ts'
import { type Sample, sampleCount } from '../../copies/model/trial.ts'
import { placeFiles } from './place-files.ts'
import { Restic, type ResticAccess } from '../../copies/restic/restic.ts'

/** A trial that fails while its repository changes is run so often in all. */
const trialAttempts = 3

async function withRestic<T>(
  access: Omit<ResticAccess, 'cacheDirectory'>,
  use: (restic: Restic) => Promise<T>,
): Promise<T> {
  const cacheDirectory = await mkdtemp(join(tmpdir(), 'shoal-snapshots-'))
  try {
    return await use(new Restic({ ...access, cacheDirectory }))
  } finally {
    await rm(cacheDirectory, { recursive: true, force: true })
  }
}

/** Their ids, and the instants that they are of. Rejects as `Restic` does. */
export async function listSnapshots(
  place: Place,
  repository: string,
  password: string,
): Promise<readonly { readonly id: string; readonly at: string }[]> {
  const { signal } = new AbortController()
  return withRestic({ files: placeFiles(place), repository, password, signal }, async (restic) => {
    const listed = objectsIn(await restic.json(['snapshots', '--json']))
    const snapshots = listed.map((snapshot) => ({
      id: stringIn(snapshot, 'id'),
      atMs: Date.parse(stringIn(snapshot, 'time')),
    }))
    return snapshots
      .filter(({ id, atMs }) => isSnapshotId(id) && !Number.isNaN(atMs))
      .map(({ id, atMs }) => ({ id, at: timestamp(atMs) }))
  })
}

/**
 * Restores a snapshot on trial, and resolves with whether it read all of it. If not, it has also checked that the rest
 * is there, and verified a sample of the repository. Rejects as `Restic` does.
 */
export function trySnapshot(
  { repository, id, password }: { readonly repository: string; readonly id: string; readonly password: string },
  { place, sample, signal }: { readonly place: Place; readonly sample: Sample; readonly signal: AbortSignal },
): Promise<boolean> {
  const files = placeFiles(place)
  const listing = () =>
    Promise.all([files.list(repository, 'data'), files.list(repository, 'index'), files.list(repository, 'snapshots')])
  return withRestic({ files, repository, password, signal, isBackground: true }, async (restic) => {
    for (let attempt = 1; ; attempt++) {
      const before = await listing()
      const totalBytes = before.flat().reduce((sum, { size }) => sum + size, 0)
      try {
        if ((await restic.restoreOnTrial(id, sample.maxBytes)) === 'all') return true
        const count = sampleCount(totalBytes, sample)
        await restic.checkSample(sample.turn, count)
        return count === 1
      } catch (error) {
        // The volume's node takes no lock when it prunes, which moves data.
        if (attempt === trialAttempts || isDeepStrictEqual(before, await listing())) throw error
      }
    }
  })
}
