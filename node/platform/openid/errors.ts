// What can go wrong between Shoal and an OpenID provider, in a peer as in the command.
import { defineError } from '../../base/errors.ts'

export const providerFailed = defineError<{ readonly url: string; readonly why: string }>({
  code: 'SHOAL_OIDC_PROVIDER_FAILED',
  message: ({ url, why }) => `the OpenID provider cannot be used at ${url}: ${why}`,
  remedy:
    'Check that the provider is reachable from this machine, and that its URL and certificate authority are correct (`shoal oidc status`).',
})

export const signInRefused = defineError<{ readonly why: string }>({
  code: 'SHOAL_OIDC_SIGN_IN_REFUSED',
  message: ({ why }) => `the sign-in at the OpenID provider failed: ${why}`,
  remedy:
    "Try again. The provider's client must allow the redirect URLs from `shoal oidc status`. If it has a secret, ask an administrator to run `shoal oidc setup --client-secret-file FILE` and send you a new kubeconfig.",
})
