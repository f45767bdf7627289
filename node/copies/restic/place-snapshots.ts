// Lists the snapshots of a repository in a folder or bucket, for a restore: the cluster that kept the record of them
// may be gone.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Place } from '../../backup/places/types.ts'
import { timestamp } from '../../base/clock.ts'
import { objectsIn, stringIn } from '../../objects/access.ts'
import { isSnapshotId } from '../model/record.ts'
import { jsonIn } from '../model/stored.ts'
import { placeFiles } from '../repository/place-files.ts'
import { Restic } from './restic.ts'

/** Their ids, and the instants that they are of. Rejects as `Restic` does. */
export async function listSnapshots(
  place: Place,
  repository: string,
  password: string,
): Promise<readonly { readonly id: string; readonly at: string }[]> {
  const cacheDirectory = await mkdtemp(join(tmpdir(), 'shoal-snapshots-'))
  try {
    const restic = new Restic({
      files: placeFiles(place),
      repository,
      password,
      cacheDirectory,
      signal: new AbortController().signal,
    })
    const listed = objectsIn(jsonIn(await restic.run(['snapshots', '--json'])))
    const snapshots = listed.map((snapshot) => ({
      id: stringIn(snapshot, 'id'),
      atMs: Date.parse(stringIn(snapshot, 'time')),
    }))
    return snapshots
      .filter(({ id, atMs }) => isSnapshotId(id) && !Number.isNaN(atMs))
      .map(({ id, atMs }) => ({ id, at: timestamp(atMs) }))
  } finally {
    await rm(cacheDirectory, { recursive: true, force: true })
  }
}
