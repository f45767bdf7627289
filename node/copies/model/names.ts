// The names of what copies are made of: holders, keys and repositories. Pure.
import { keySecretPrefix } from '../../objects/volumes/copy-names.ts'

/** The namespace of the Secrets that are named here. */
export const copiesNamespace = 'kube-system'

/** No Node has a colon in its name. */
const placePrefix = 'place:'

/** A folder or bucket as a holder, by the Secret that has its address (`to`) and what opens it. */
export const placeHolder = (secret: string): string => placePrefix + secret

/** The place of the scheduled backups. */
export const bucketHolder = placeHolder('shoal-backup')

/** The Secret of a holder that is a folder or bucket; undefined for a peer. */
export const placeSecretOf = (holder: string): string | undefined =>
  holder.startsWith(placePrefix) ? holder.slice(placePrefix.length) : undefined

/** A holder as people are told of it. */
export const holderWords = (holder: string): string => (placeSecretOf(holder) === undefined ? holder : 'the bucket')

/** The type of the Secrets that have the keys of volumes. */
export const keySecretType = 'shoal.dev/volume-key'
/** Their one field: the password of the volume's restic repositories. */
export const keyField = 'password'

/** The name of the Secret of a key, by the key's id. */
export const keySecretName = (key: string): string => keySecretPrefix + key

/** The id of the key that a Secret of this name has; undefined for other Secrets. */
export const keyOfSecret = (name: string): string | undefined =>
  name.startsWith(keySecretPrefix) ? name.slice(keySecretPrefix.length) : undefined

/**
 * A repository is named after its key, the round in which it was begun, and its holder's position in that round. No two
 * have one name.
 */
export const repositoryName = (key: string, round: number, position = 0): string => `${key}-${round}-${position}`

/** Whether this is the id of a key. */
export const isKeyId = (text: string): boolean => /^[0-9a-f]{16}$/.test(text)

/** Whether this is the name of a repository, and so never a path or an option. */
export const isRepositoryName = (text: string): boolean => /^[0-9a-f]{16}-\d{1,12}(?:-\d{1,3})?$/.test(text)

/** The id of the key that opens a repository. */
export const keyOfRepository = (repository: string): string => repository.slice(0, repository.indexOf('-'))

/** The round in which a repository was begun. */
export const firstRoundOf = (repository: string): number => Number(repository.split('-')[1])
