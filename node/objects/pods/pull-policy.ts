// When an image is pulled if its container or volume does not say. Source: Kubernetes concepts, Images (default image pull policy).

/** `Always` for images without a tag or tagged `latest`. */
export function defaultPullPolicy(image: string): string {
  if (image.includes('@')) return 'IfNotPresent'
  const name = image.slice(image.lastIndexOf('/') + 1)
  const tag = name.includes(':') ? name.slice(name.indexOf(':') + 1) : 'latest'
  return tag === 'latest' ? 'Always' : 'IfNotPresent'
}
