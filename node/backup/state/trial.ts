// Restores a backup on trial: decrypts its objects, volumes and images from the backup location, and discards them.
// It takes the keys of volumes and images from the backup, as a new cluster would, and writes nothing.
import { addAbortSignal } from 'node:stream'
import { messageOf, ShoalError } from '../../base/errors.ts'
import { type Sample, sampleCount, type TrialOutcome } from '../../copies/api.ts'
import { openSealed } from '../../peer/keys/secrets-at-rest.ts'
import { backupDamaged } from '../errors.ts'
import { imageTitle } from '../file/images.ts'
import { readBackup } from '../file/reader.ts'
import type { Backup } from '../file/types.ts'
import { SealedBlobs } from '../images/blobs.ts'
import type { Place } from '../places/types.ts'
import { passwordOf } from '../restic/passwords.ts'
import { isNodeTie } from '../volumes/sources.ts'
import { isForData } from './restoring-data.ts'

/** Restores the snapshot of one volume on trial. Resolves with whether it read all of it. */
export type TrySnapshot = (
  snapshot: { readonly repository: string; readonly id: string; readonly password: string },
  order: Pick<TrialOrder, 'place' | 'sample' | 'signal'>,
) => Promise<boolean>

/** The backup to try, and what opens it. */
export interface TrialOrder {
  readonly place: Place
  readonly name: string
  readonly passphrase: string | undefined
  /** The cluster's keys for Secrets, which a backup without a passphrase needs. */
  readonly dataKeys: readonly Buffer[]
  readonly sample: Sample
  readonly signal: AbortSignal
  readonly trySnapshot: TrySnapshot
  /** Awaited between frames, so that the daemon keeps serving. */
  readonly rest: () => Promise<void>
  /** Receives the namespaces whose data the trial reads. */
  readonly projects?: Set<string>
}

/** A piece of a backup. `read` resolves with whether it read all of it. */
interface Piece {
  readonly title: string
  readonly read: () => Promise<boolean>
}

/** Parses every object, and keeps only the Secrets of the schedule and the volumes in memory. */
async function readFile({ place, name, passphrase, signal, rest }: TrialOrder): Promise<Backup> {
  const content = addAbortSignal(signal, await place.open(name))
  try {
    return await readBackup(content, passphrase, { keeps: isForData, rest })
  } finally {
    content.destroy()
  }
}

const secretsOpen = ({ entries }: Backup, { dataKeys }: TrialOrder): boolean =>
  entries.every(
    ({ key, encrypted }) =>
      encrypted === undefined || dataKeys.some((dataKey) => openSealed(key, encrypted, dataKey) !== undefined),
  )

function* volumePieces(backup: Backup, order: TrialOrder): Generator<Piece> {
  for (const { claim, copy } of backup.volumes) {
    if (copy === undefined) continue
    if (!isNodeTie({ claim })) order.projects?.add(claim.slice(0, claim.indexOf('/')))
    yield {
      title: `the volume ${claim}`,
      read: () => order.trySnapshot({ ...copy, password: passwordOf(copy.repository, backup) }, order),
    }
  }
}

/** One piece for each blob. Of those outside the sample, only the beginning and the end are read. */
async function imagePieces({ head, images }: Backup, { place, sample, signal }: TrialOrder): Promise<readonly Piece[]> {
  if (images?.key === undefined) return []
  const blobs = new SealedBlobs(place, head.cluster, Buffer.from(images.key, 'base64'))
  const sizes = await blobs.sizes()
  const named = images.list.flatMap(({ name, content }) =>
    content === undefined ? [] : [...content.documents, ...content.layers].map((blob) => ({ name, blob })),
  )
  const byFile = new Map(named.map((one) => [blobs.fileOf(one.blob), one]))
  const totalBytes = byFile.keys().reduce((sum, file) => sum + (sizes.get(file) ?? 0), 0)
  const count = sampleCount(totalBytes, sample)
  return [...byFile].map(([file, { name, blob }]) => ({
    title: `the image ${imageTitle(name)}`,
    read: async () => {
      const sizeBytes = sizes.get(file) ?? 0
      if (!(await blobs.isComplete(blob, sizeBytes)))
        throw backupDamaged.make({ found: `${file} is missing, changed or truncated` })
      const isInSample = Number.parseInt(file.slice(-2), 16) % count === sample.turn % count
      if (isInSample) for await (const _chunk of blobs.read(blob, sizeBytes)) signal.throwIfAborted()
      return isInSample
    },
  }))
}

const isDamage = (error: unknown): boolean =>
  (error instanceof ShoalError && error.code === 'SHOAL_COPY_DAMAGED') || backupDamaged.is(error)

/** Runs the trial up to the first piece that fails, which the reason names. */
export async function restoreOnTrial(order: TrialOrder): Promise<TrialOutcome> {
  let title = order.name
  try {
    const backup = await readFile(order)
    if (!secretsOpen(backup, order)) return { reason: `${title}: the cluster no longer has the key of its Secrets` }
    let isSample = false
    for (const piece of [...(await imagePieces(backup, order)), ...volumePieces(backup, order)]) {
      title = `${piece.title} in ${order.name}`
      if (!(await piece.read())) isSample = true
    }
    return { isSample }
  } catch (error) {
    return { reason: `${title}: ${messageOf(error)}`, isDamage: isDamage(error) }
  }
}
