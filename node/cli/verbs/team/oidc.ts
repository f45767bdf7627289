// The verbs of OpenID Connect: an administrator names the provider and hands out a kubeconfig, and kubectl asks for a
// person's token.
import { clusterFlags } from '../../remote/flags.ts'
import { oidcKubeconfigFlags, oidcSetupFlags, oidcTokenFlags } from '../../team/flags.ts'
import { defineVerb, jsonFlag, type Verb } from '../../verb.ts'
import { connected } from './run.ts'

const providers = (): Promise<typeof import('../../team/providers.ts')> => import('../../team/providers.ts')
const login = (): Promise<typeof import('../../team/login.ts')> => import('../../team/login.ts')

const setupVerb = defineVerb({
  usage: 'oidc setup [file]',
  summary: 'configure an OpenID provider with flags or a Kubernetes AuthenticationConfiguration file',
  changes: true,
  flags: oidcSetupFlags,
  examples: [
    'shoal oidc setup --issuer https://id.example.org --client-id shoal',
    'shoal oidc setup authentication.yaml',
  ],
  run: connected(async ({ context, connection, args: [file], flags }) =>
    (await providers()).setUpProviders(context, connection, file, flags),
  ),
})

const kubeconfigVerb = defineVerb({
  usage: 'oidc kubeconfig',
  summary: 'print a kubeconfig for the whole team; it has no secret, and users sign in with their browser',
  flags: oidcKubeconfigFlags,
  examples: ['shoal oidc kubeconfig > team.kubeconfig'],
  run: connected(async ({ context, connection, flags }) =>
    (await providers()).teamKubeconfig(context, connection, flags),
  ),
})

const statusVerb = defineVerb({
  usage: 'oidc status',
  summary: 'list the providers, and show whether their keys can be fetched',
  flags: [jsonFlag, ...clusterFlags],
  examples: ['shoal oidc status'],
  run: connected(async ({ context, connection, flags }) =>
    (await providers()).showProviders(context, connection, flags),
  ),
})

const configVerb = defineVerb({
  usage: 'oidc config',
  summary: "print the cluster's AuthenticationConfiguration",
  flags: clusterFlags,
  examples: ['shoal oidc config > authentication.yaml'],
  run: connected(async ({ context, connection }) => (await providers()).showConfiguration(context, connection)),
})

const removeVerb = defineVerb({
  usage: 'oidc remove',
  summary: 'remove all providers; their tokens and sessions stop working immediately',
  changes: true,
  destroys: true,
  flags: clusterFlags,
  examples: ['shoal oidc remove'],
  run: connected(async ({ context, connection }) => (await providers()).removeProviders(context, connection)),
})

const tokenVerb = defineVerb({
  usage: 'oidc token',
  summary: "sign in and print a token for kubectl; the team's kubeconfig runs this command",
  flags: oidcTokenFlags,
  examples: ['shoal oidc token --issuer https://id.example.org --client-id shoal'],
  run: async (context, _args, flags) => {
    await (await login()).printCredential(context, flags)
    return 0
  },
})

const logoutVerb = defineVerb({
  usage: 'oidc logout',
  summary: 'delete your cached tokens from this machine',
  flags: [],
  examples: ['shoal oidc logout'],
  run: async (context) => {
    await (await login()).logOut(context)
    return 0
  },
})

/** In the order of the help. */
export const oidcVerbs: readonly Verb[] = [
  setupVerb,
  kubeconfigVerb,
  statusVerb,
  configVerb,
  removeVerb,
  tokenVerb,
  logoutVerb,
]
