// What can go wrong between Shoal and an OpenID provider, in a peer as in the command.
import { defineError } from '../../base/errors.ts'

export const providerFailed = defineError<{ readonly url: string; readonly why: string }>({
  code: 'SHOAL_OIDC_PROVIDER_FAILED',
  message: ({ url, why }) => `the OpenID provider cannot be used at ${url}: ${why}`,
  remedy:
    'Check that this machine reaches it, and that its address and certificate authority are right (`shoal oidc status`).',
})

export const signInRefused = defineError<{ readonly why: string }>({
  code: 'SHOAL_OIDC_SIGN_IN_REFUSED',
  message: ({ why }) => `the sign-in at the OpenID provider failed: ${why}`,
  remedy:
    'Try again. The client at the provider must know the redirect addresses that `shoal oidc status` names. If it has a secret, an administrator runs `shoal oidc setup --client-secret-file FILE` and hands out a new kubeconfig.',
})
