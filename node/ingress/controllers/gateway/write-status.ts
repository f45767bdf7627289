// Writes the status of an object of Gateway API, unless it says that already. It decides nothing.
import type { Client } from '../../../client/client.ts'
import { ifNotFound } from '../../../client/errors.ts'
import type { Informer } from '../../../client/informer.ts'
import type { ApiObject } from '../../../client/types.ts'
import { sameJson } from '../../../objects/pods/fnv.ts'
import { patchStatus } from '../../../controllers/writing.ts'

/** Sets these fields of the object's status. An object that was deleted, or whose kind was, needs none. */
export async function writeStatus<T extends ApiObject & { readonly status?: object | undefined }>(
  client: Client,
  informer: Informer<T>,
  object: T,
  status: object,
): Promise<void> {
  if (sameJson({ ...object.status, ...status }, object.status ?? {})) return
  await patchStatus(client, informer, object, status).catch(ifNotFound(undefined))
}
