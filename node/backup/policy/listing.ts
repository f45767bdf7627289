// Lists the backups in the policy's location, each with the address by which `shoal restore` finds it from anywhere.
import { join } from 'node:path'
import type { StoredBackup } from '../model/policy.ts'
import { backupPrefix, madeMs } from '../places/names.ts'
import { isBucket, openPlace } from '../places/place.ts'
import type { PolicyFields } from '../policy.ts'

/** Older ones are left out. `shoal backups list` shows them. */
const maxListed = 1_000

/** The address of one backup. That of a bucket also names its server, which the user's shell may not know. */
export function backupAddress(fields: PolicyFields, name: string): string {
  const { to = '', AWS_ENDPOINT_URL: endpoint, AWS_REGION: region = 'us-east-1' } = fields
  if (!isBucket(to)) return join(to, name)
  const [path = '', given] = to.split('?')
  const query = new URLSearchParams(given)
  const isAmazon = endpoint === undefined || endpoint === `https://s3.${region}.amazonaws.com`
  if (!query.has('endpoint') && !isAmazon) query.set('endpoint', endpoint)
  if (!query.has('region') && region !== 'us-east-1') query.set('region', region)
  const readable = String(query).replaceAll('%3A', ':').replaceAll('%2F', '/')
  return `${path.replace(/\/+$/, '')}/${name}${readable === '' ? '' : `?${readable}`}`
}

/** The newest first. Throws SHOAL_BACKUP_PLACE_FAILED. */
export async function listBackups(fields: PolicyFields): Promise<readonly StoredBackup[]> {
  const place = await openPlace(fields['to'] ?? '', fields)
  const backups = (await place.list(backupPrefix)).flatMap(({ name }) => {
    const ms = madeMs(name)
    return ms === undefined ? [] : [{ madeMs: ms, address: backupAddress(fields, name) }]
  })
  return backups.sort((a, b) => b.madeMs - a.madeMs).slice(0, maxListed)
}
