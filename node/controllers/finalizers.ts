// The write by which controllers begin and end their protection of an object.
import type { Client } from '../client/client.ts'
import type { Informer } from '../client/informer.ts'
import { keyOf } from '../client/object-cache.ts'
import type { ApiObject } from '../client/types.ts'

/**
 * Replaces the finalizers of the object at this version, and enters the result in the informer's copy: with its last
 * one a deleted object goes.
 */
export async function setFinalizers<T extends ApiObject>(
  client: Client,
  informer: Informer<T>,
  object: T,
  finalizers: readonly string[],
): Promise<void> {
  const { name = '', namespace, uid, resourceVersion, deletionTimestamp } = object.metadata
  const changed = await client
    .resource(informer.type)
    .patch(name, namespace, { metadata: { uid, resourceVersion, finalizers } })
  if (finalizers.length === 0 && deletionTimestamp !== undefined) informer.assumeDeleted(keyOf(object), uid)
  else informer.assume(changed)
}
