// Names of images that were uploaded to the cluster. Each ends with the digest of its content, so nobody can put
// anything else under it. Their host is in a domain that is reserved for private use, and no machine asks it. Pure.

/** What stands in the place of a registry. */
export const uploadHost = 'shoal.internal'

/** The resource by which RBAC allows uploads. */
export const imagesResource = { group: 'shoal.dev', version: 'v1alpha1', resource: 'images' } as const

const label = '[a-z0-9](?:[a-z0-9-]{0,61}[a-z0-9])?'

/** The source of a regular expression that finds such names. */
export const uploadedPattern = `shoal\\.internal/${label}/${label}@sha256:[0-9a-f]{64}`

const wholeName = new RegExp(`^${uploadedPattern}$`)

/** Whether this is the name of an uploaded image. */
export const isUploaded = (name: string): boolean => wholeName.test(name)

/** The name of an uploaded image; namespace and name are DNS labels. */
export const referenceOf = (namespace: string, name: string, digest: string): string =>
  `${uploadHost}/${namespace}/${name}@${digest}`

/** What stands before the digest. */
export const repositoryOf = (reference: string): string => reference.slice(0, reference.indexOf('@'))

/** The digest with which a name ends. */
export const digestOf = (reference: string): string => reference.slice(reference.indexOf('@') + 1)

/** Whether the text is a digest, and so safe as a file's name and a program's argument. */
export const isDigest = (text: string): boolean => /^sha256:[0-9a-f]{64}$/.test(text)

/** A digest without the name of its algorithm. */
export const hashOf = (digest: string): string => digest.slice('sha256:'.length)
