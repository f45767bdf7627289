// Limits of asking registries and credential helpers about images.

/** If a registry does not answer its first request within this time, the cluster is asked instead. */
export const firstAnswerMs = 5_000
/** The same for each later request. */
export const laterAnswerMs = 20_000
/** A longer manifest, configuration or token is refused. */
export const documentMaxBytes = 4 * 1024 * 1024
/** A request that is redirected more often fails. */
export const maxRedirects = 5
/** A credential helper may ask for a password first. After this time it counts as failed. */
export const helperTimeoutMs = 60_000
/** Further images wait for their turn. */
export const imagesAtOnce = 8
