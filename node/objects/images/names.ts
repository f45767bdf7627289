// The parts of an image's name: `nginx` is `docker.io/library/nginx:latest`. Pure.
// Source: the grammar of the distribution project's references, which runtimes and kubelets share.

const defaultRegistry = 'docker.io'
const libraryFolder = 'library'

/** The complete name with registry, repository and tag or digest. */
export function completeImageName(name: string): string {
  const [first = '', ...rest] = name.split('/')
  const hasRegistry = rest.length > 0 && (first.includes('.') || first.includes(':') || first === 'localhost')
  const registry = !hasRegistry || first === 'index.docker.io' ? defaultRegistry : first
  const path = hasRegistry ? rest.join('/') : name
  // One word under the default registry is an official image.
  const isOfficial = registry === defaultRegistry && !path.includes('/')
  const full = `${registry}/${isOfficial ? `${libraryFolder}/` : ''}${path}`
  return full.includes('@') || /:[^/]*$/.test(path) ? full : `${full}:latest`
}

/** Without the tag that a name may end with. */
export const withoutTag = (name: string): string => name.replace(/:[^/:]*$/, '')

/** A complete name without its tag and digest. */
export const repositoryOf = (name: string): string => withoutTag(name.replace(/@.*$/, ''))

/** The host of an image's registry, with its port if it has one. */
export const registryOf = (name: string): string => completeImageName(name).split('/')[0] ?? ''

/** A complete name that has a digest, as runtimes keep it: without its tag. Undefined if it has no digest. */
export const digestName = (name: string): string | undefined =>
  name.includes('@') ? repositoryOf(name) + name.slice(name.indexOf('@')) : undefined
