// Takes a backup of what this peer has of the state: all objects, as they were at one revision. It needs nobody, so it
// works without a majority. The rows are found in portions, between which the daemon serves others; they never change,
// so they can be written at leisure.
import { lowMemoryKeysLevel } from '../../../protocol/base/levels.ts'
import type { ClusterImages, OpenImages } from '../../images/model/contents.ts'
import { type BackupImages, imageLacksOf } from '../file/images.ts'
import { NamedImages } from '../images/named.ts'
import { checkPassphrase, lowMemoryCost } from '../file/sealing.ts'
import type { BackupEntry, BackupHead, BackupKeys, BackupVolume } from '../file/types.ts'
import { writeBackup } from '../file/writer.ts'
import { type Clock, timestamp } from '../../base/clock.ts'
import { isMachineVolume } from '../../objects/volumes/host-folders.ts'
import { recordBackup, rollbackTimes } from './history.ts'
import { transientKeys } from './transient.ts'
import { Pace } from './pace.ts'
import type { ClusterKeys } from '../../peer/keys/cluster-keys.ts'
import type { Peer } from '../../peer/peer.ts'
import { agreedLevel } from '../../peer/writes/feature-levels.ts'
import { expired } from '../../store/errors.ts'
import type { StateReader, StoredValue } from '../../store/types.ts'
import { keysElsewhere } from '../errors.ts'
import { backupAttempts, backupPace, backupPortion } from './limits.ts'
import { openSealed, secretsPrefix } from '../../peer/keys/secrets-at-rest.ts'

/** Under this lie all objects of the API. */
const objectPrefix = '/registry/'

export interface TakingParts {
  readonly store: StateReader
  readonly peer: Pick<Peer, 'identity' | 'keys' | 'peers' | 'agreed'>
  readonly clock: Clock
  /** The images that no registry has. */
  readonly images?: OpenImages | undefined
}

/** By what a file is sealed, and whether the cluster's keys go with it. */
export interface Sealed {
  readonly passphrase: string
  readonly withKeys: boolean
  /** What was saved of the volumes for this backup. */
  readonly volumes?: readonly BackupVolume[] | undefined
  readonly omitted?: readonly string[] | undefined
  /** How many volumes and host folders are not in `volumes`, although the owner has not given them up. */
  readonly leftOut?: number | undefined
  /** Saves the images that the backup's objects name. Without it they are only listed. */
  readonly saveImages?: ((images: ClusterImages, named: NamedImages) => Promise<BackupImages>) | undefined
}

export interface Taken {
  readonly head: Omit<BackupHead, 'seal'>
  readonly images?: BackupImages | undefined
  readonly content: AsyncIterable<Uint8Array>
}

/** A backup that can be read once. Throws SHOAL_KEYS_ELSEWHERE, SHOAL_BAD_PASSPHRASE. */
export async function takeBackup(parts: TakingParts, sealed?: Sealed): Promise<Taken> {
  const { store, peer, clock } = parts
  if (sealed !== undefined) checkPassphrase(sealed.passphrase)
  const keys = sealed?.withKeys === true ? keysOf(peer) : undefined
  const pace = new Pace(clock, backupPace)
  const { revision, rows } = await rowsOf(store, pace)
  const made = timestamp(clock.wallMs())
  const newest = timestamp(store.appliedTimeMs())
  const history = await recordBackup(store, peer.agreed, made)
  const rollbacks = rollbackTimes(store, clock.wallMs(), sealed?.volumes !== undefined)
  const about = {
    cluster: peer.identity.file.cluster,
    revision,
    objects: rows.length,
    made,
    newest,
    ...(history === undefined ? {} : { history }),
    ...(rollbacks.length === 0 ? {} : { rollbacks }),
    ...(sealed?.volumes === undefined ? {} : { volumes: countsOf(sealed.volumes.filter(isCounted)) }),
  }
  const data = peer.keys.dataKeys()
  const open = (row: StoredValue): Uint8Array | undefined => {
    if (sealed === undefined || data === undefined) return undefined
    return (
      openSealed(row.key, row.value, data.key) ??
      (data.earlier === undefined ? undefined : openSealed(row.key, row.value, data.earlier))
    )
  }
  // Older nodes restore backups on trial too, and one without volumes stays readable by every release.
  const mayUseLessMemory = sealed?.volumes !== undefined && agreedLevel(store) >= lowMemoryKeysLevel
  // Also on a large node, since a small one may have to open the file.
  const cost = mayUseLessMemory ? lowMemoryCost : undefined
  const sealing = sealed === undefined ? undefined : { ...sealed, keys, cost }
  const images = parts.images === undefined ? undefined : await imagesOf(await parts.images(), rows, pace, sealed)
  const leftOut = sealed?.volumes === undefined ? 0 : (sealed.leftOut ?? 0) + imageLacksOf(images).length
  const head = {
    ...about,
    ...(images === undefined ? {} : { images: countsOf(images.list) }),
    ...(leftOut === 0 ? {} : { leftOut }),
  }
  return { head, images, content: writeBackup(head, entriesOf(rows, open), sealing, () => pace.rest(), images) }
}

/** The images that these very rows name and no registry has; undefined if there are none. */
async function imagesOf(
  cluster: ClusterImages,
  rows: readonly StoredValue[],
  pace: Pace,
  sealed: Sealed | undefined,
): Promise<BackupImages | undefined> {
  const named = new NamedImages()
  const decoder = new TextDecoder()
  for (const [at, { key, value }] of rows.entries()) {
    if (at % backupPortion === 0) await pace.rest()
    if (!key.startsWith(secretsPrefix)) named.add(key, decoder.decode(value))
  }
  const images = (await sealed?.saveImages?.(cluster, named)) ?? {
    list: named.own(await cluster.heldHere()).map((image) => ({ ...image, lack: 'it was made without --volumes' })),
  }
  return images.list.length === 0 ? undefined : images
}

/** The empty claim that ties a project to its node counts only if the backup lacks it. */
const isCounted = ({ claim, copy, lack }: BackupVolume): boolean =>
  lack !== undefined || !isMachineVolume(claim, copy?.bytes)

function countsOf(items: readonly Pick<BackupVolume, 'lack'>[]): NonNullable<BackupHead['volumes']> {
  const lacking = items.filter(({ lack }) => lack !== undefined).length
  return { saved: items.length - lacking, lacking }
}

/** All objects at one revision. Where so much is written that history forgets it meanwhile, it begins anew. */
async function rowsOf(
  store: StateReader,
  pace: Pace,
): Promise<{ readonly revision: number; readonly rows: readonly StoredValue[] }> {
  for (let attempt = 1; ; attempt++) {
    const revision = store.revision()
    const isTransient = transientKeys(store)
    const rows: StoredValue[] = []
    try {
      let after: string | undefined
      for (let remaining = 1; remaining > 0;) {
        const part = store.rangeAt(revision, objectPrefix, {
          limit: backupPortion,
          ...(after === undefined ? {} : { after }),
        })
        rows.push(...part.items.filter(({ key }) => !isTransient(key)))
        after = part.items.at(-1)?.key
        remaining = part.remaining
        await pace.rest()
      }
      return { revision, rows }
    } catch (error) {
      if (!expired.is(error) || attempt === backupAttempts) throw error
    }
  }
}

/** In a sealed file Secrets are as people wrote them; one that nobody can open stays as it is. */
function* entriesOf(
  rows: readonly StoredValue[],
  open: (row: StoredValue) => Uint8Array | undefined,
): Generator<BackupEntry> {
  for (const row of rows) {
    const { key, revision, value } = row
    const plain = key.startsWith(secretsPrefix) ? open(row) : value
    yield { key, revision, value: plain ?? value, isEncrypted: plain === undefined }
  }
}

/** The keys by which the cluster signs and encrypts. Only voters can open them all. */
function keysOf({ keys, peers }: Pick<Peer, 'keys' | 'peers'>): BackupKeys {
  const authority = keys.authority()
  const [token] = keys.tokenVerifiers()
  const privateKey = token === undefined ? undefined : keys.tokenPrivateKey(token.keyId)
  if (authority === undefined || token === undefined || privateKey === undefined)
    throw keysElsewhere.make({ holders: namesOf(keys, peers) })
  const { key, earlier } = keys.dataKeys() ?? {}
  return {
    authority,
    token: { ...token, privateKey },
    data: [key, earlier].flatMap((one) => (one === undefined ? [] : [one.toString('base64')])),
  }
}

const namesOf = (keys: ClusterKeys, peers: Peer['peers']): readonly string[] => {
  const signers = keys.signers()
  return peers()
    .filter(({ peer }) => signers.includes(peer))
    .map(({ name }) => name)
}
