// Finds the passwords of repositories among the Secrets of a backup. Pure.
import { copiesNamespace, keyField, keyOfRepository, keySecretName } from '../../copies/api.ts'
import { stringIn } from '../../objects/access.ts'
import { backupDamaged } from '../errors.ts'
import type { Backup } from '../file/types.ts'

const entryOf = (secret: string): string => `/registry/core/secrets/${copiesNamespace}/${secret}`

/** Whether this entry of a backup has such a password. */
export const isVolumeKey = (key: string): boolean => key.startsWith(entryOf(keySecretName('')))

/** The password of a repository. Throws SHOAL_BACKUP_DAMAGED. */
export function passwordOf(repository: string, { entries }: Backup): string {
  const name = keySecretName(keyOfRepository(repository))
  const encoded = stringIn(entries.find(({ key }) => key === entryOf(name))?.object, 'data', keyField)
  if (encoded === '') throw backupDamaged.make({ found: `it lacks the key ${copiesNamespace}/${name}` })
  return Buffer.from(encoded, 'base64').toString().trim()
}
