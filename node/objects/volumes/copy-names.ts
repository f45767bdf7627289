// Where the state has what is known of a volume's copies. node/copies writes it; the comparison of a fork reads it too.

/** On a PersistentVolume: the copies that it is to have. */
export const assignmentAnnotation = 'shoal.dev/copy-assignment'

/** On a PersistentVolume: the copies that it has. */
export const recordAnnotation = 'shoal.dev/copy-record'

/** The name of a key's Secret is this and the key's id. */
export const keySecretPrefix = 'volume-key-'
