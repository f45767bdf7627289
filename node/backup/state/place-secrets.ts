// The peers that copy or fill volumes find a folder or bucket in a Secret. The schedule has its own; a single backup
// and a restore make one for their place, which stays as long as a volume names it (tidying.ts).
import { hash } from 'node:crypto'
import type { Client } from '../../client/client.ts'
import { isAlreadyExists } from '../../client/errors.ts'
import { secrets } from '../../client/resource-types.ts'
import { copiesNamespace } from '../../copies/api.ts'
import { clientScheme, isBucket } from '../places/place.ts'

/** The address of a place as `to`, with the variables that open it. */
export type PlaceFields = { readonly [name: string]: string }

/** In front of the names of those that are not the schedule's. */
export const placeSecretPrefix = 'shoal-place-'

/** A place as a Secret. */
export interface PlaceSecret {
  /** Tells the place from others. */
  readonly id: string
  readonly name: string
  readonly fields: PlaceFields
}

/**
 * The Secret of a place that was named on this peer. A folder may be one that no other machine has, so only this one
 * serves it.
 */
export function placeSecretFor(given: PlaceFields, peer: string): PlaceSecret {
  const fields = isBucket(given['to'] ?? '') ? given : { ...given, peer }
  // The folder of a command is the same place through whichever peer it is connected.
  const owner = given['to']?.startsWith(clientScheme) === true ? undefined : fields['peer']
  const id = hash('sha256', JSON.stringify([given['to'], given['AWS_ENDPOINT_URL'], owner])).slice(0, 12)
  return { id, name: placeSecretPrefix + id, fields }
}

/** Writes a Secret of backups, in place of the one of that name: no peer finds it missing meanwhile. */
export async function saveSecret(client: Client, name: string, fields: PlaceFields): Promise<void> {
  const resource = client.resource(secrets)
  try {
    await resource.create({
      metadata: { namespace: copiesNamespace, name },
      type: 'shoal.dev/backup',
      stringData: fields,
    })
  } catch (error) {
    if (!isAlreadyExists(error)) throw error
    const data = Object.fromEntries(
      Object.entries(fields).map(([field, text]) => [field, Buffer.from(text).toString('base64')]),
    )
    await resource.update({ ...(await resource.get(name, copiesNamespace)), data })
  }
}
