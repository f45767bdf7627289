// Finds the place that people name for their backups. What a place does is in types.ts.
import { isAbsolute } from 'node:path'
import { badPlace } from '../errors.ts'
import { bucketAccess, type Environment } from './access.ts'
import { BucketPlace } from './bucket.ts'
import { FolderPlace } from './folder.ts'
import type { Place } from './types.ts'

/** Whether it names a bucket and not a file or folder. */
export const isBucket = (address: string): boolean => address.startsWith('s3:')

/** In front of the host and path of a folder on the machine of a command. */
export const clientScheme = 'client://'

/**
 * The place that people name: an absolute path of a folder, or `s3://bucket/prefix`, with `?endpoint=` and `?region=`
 * for servers other than Amazon's. Access to a bucket comes from the environment. Throws SHOAL_BAD_BACKUP_PLACE,
 * SHOAL_NO_BUCKET_ACCESS.
 */
export async function openPlace(address: string, environment: Environment): Promise<Place> {
  if (isBucket(address)) return new BucketPlace(address, await bucketAccess(address, environment))
  if (address.startsWith(clientScheme)) return (await import('./client/client-place.ts')).connectedFolder(address)
  if (!isAbsolute(address))
    throw badPlace.make({ address, expected: 'the absolute path of a folder, or s3://BUCKET/PREFIX' })
  return new FolderPlace(address)
}
