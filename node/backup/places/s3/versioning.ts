// Finds out whether deleting files in a bucket frees their space. With versioning it does not, unless a lifecycle rule
// removes the old versions. Every bucket of Backblaze B2 has versioning, and a new one has no such rule.
// Source: Amazon S3 API reference: GetBucketVersioning, GetBucketLifecycleConfiguration.
import type { XmlElement } from '@rgrove/parse-xml'
import { placeRefused } from '../../errors.ts'
import { childrenOf, textIn } from './answers.ts'
import type { BucketClient } from './client.ts'

/** Whether a lifecycle rule removes the old versions of all files below `prefix`. */
function expiresVersions(rule: XmlElement, prefix: string): boolean {
  const [filter] = childrenOf(rule, 'Filter')
  const isNarrower = ['And', 'Tag', 'ObjectSizeLessThan'].some((name) => childrenOf(filter, name).length > 0)
  return (
    textIn(rule, 'Status') === 'Enabled' &&
    childrenOf(rule, 'NoncurrentVersionExpiration').length > 0 &&
    !isNarrower &&
    prefix.startsWith(textIn(filter, 'Prefix') || textIn(rule, 'Prefix'))
  )
}

/** A setting of the bucket. Undefined if it has none, the server does not implement it, or the keys may not read it. */
async function setting(client: BucketClient, name: string, rootName: string): Promise<XmlElement | undefined> {
  try {
    return await client.ask({ method: 'GET', key: '', query: { [name]: '' } }, rootName)
  } catch (error) {
    if (placeRefused.is(error) && !error.details.isPassing) return undefined
    throw error
  }
}

/** Whether the bucket keeps deleted files below `prefix`, and no rule is known to remove them. */
export async function keepsDeleted(client: BucketClient, prefix: string): Promise<boolean> {
  const isVersioned =
    client.hasLeftDeleteMarker ||
    textIn(await setting(client, 'versioning', 'VersioningConfiguration'), 'Status') === 'Enabled'
  if (!isVersioned) return false
  const lifecycle = await setting(client, 'lifecycle', 'LifecycleConfiguration')
  return !childrenOf(lifecycle, 'Rule').some((rule) => expiresVersions(rule, prefix))
}
