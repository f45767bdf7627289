// The request with which `shoal deploy` asks a peer what the name of an image stands for: POST images/lookup, below a
// namespace. It is repeated while the answer is `working`. Older versions answer 405.
import type { ImageConfig } from './config.ts'

/** The last part of the request's path. */
export const lookupName = 'lookup'

/** With `pull`, the peer pulls the image as it would for a Pod of the project. */
export type Lookup = { readonly image: string; readonly pull: boolean }

/** What a peer knows about a name. */
export type LookupResult =
  /** By `shoal image load`. The configuration is missing if only peers of another architecture have the image. */
  | { readonly state: 'loaded'; readonly config?: ImageConfig | undefined }
  | { readonly state: 'pulled'; readonly digest: string; readonly config: ImageConfig }
  | { readonly state: 'absent'; readonly reason: string }
  | { readonly state: 'working' }

/** The answer to a lookup. */
export type LookupAnswer = LookupResult & {
  /** The peer's. */
  readonly architecture: string
  /** Whether the peer has settings of its own for the image's registry, such as a mirror. */
  readonly hasRegistrySettings: boolean
}

/** The name of the Secret with a project's login for a registry, such as `example.org:5000`. */
export function loginSecretName(registry: string): string {
  const host = registry.toLowerCase().replace(/:(\d+)$/, '.$1')
  return `registry-login-${host.replaceAll(/[^a-z0-9.-]/g, 'x')}`
}
