// Errors of resolving tags and reading registry logins.
import { defineError } from '../../base/errors.ts'

/** A registry does not answer, or does not give the image. With `isRefusal`, a login may help. */
export const registryFailed = defineError<{
  readonly registry: string
  readonly reason: string
  readonly isRefusal: boolean
}>({
  code: 'SHOAL_REGISTRY_FAILED',
  message: ({ registry, reason }) => `${registry}: ${reason}`,
  remedy: 'Check the name of the image. For a private one, run `docker login` and `shoal deploy --with-registry-auth`.',
})

/** `--pull` cannot be honoured. */
export const pullFailed = defineError<{ readonly image: string; readonly reason: string }>({
  code: 'SHOAL_PULL_FAILED',
  message: ({ image, reason }) => `cannot check for a newer ${image}: ${reason}`,
  remedy: 'No service was changed. Fix the cause, or deploy without --pull to keep the current images.',
})

/** The file or the credential helper of `docker login` gives no usable login. */
export const loginUnreadable = defineError<{ readonly registry: string; readonly reason: string }>({
  code: 'SHOAL_LOGIN_UNREADABLE',
  message: ({ registry, reason }) => `cannot read your login for ${registry}: ${reason}`,
  remedy: 'Run `docker login` again, with a user name and a password or access token.',
})
