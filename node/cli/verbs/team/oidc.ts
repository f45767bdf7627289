// The verbs of OpenID Connect: an administrator names the provider and hands out a kubeconfig, and kubectl asks for a
// person's token.
import { clusterFlags } from '../../kube-client.ts'
import type { Verb } from '../../verb.ts'
import { addressFlag, connected } from './run.ts'

const providers = (): Promise<typeof import('../../team/providers.ts')> => import('../../team/providers.ts')
const login = (): Promise<typeof import('../../team/login.ts')> => import('../../team/login.ts')

const clientFlags = [
  ['--issuer <url>', "the provider's address, exactly as its tokens name it"],
  ['--client-id <id>', "the cluster's client at the provider"],
  [
    '--scopes <list>',
    'what a sign-in asks for (default: email, profile, groups and offline_access, if the provider offers them)',
  ],
] as const

const setupVerb: Verb = {
  usage: 'oidc setup [file]',
  summary: "let people sign in at an OpenID provider, named by flags or by Kubernetes' AuthenticationConfiguration",
  changes: true,
  flags: [
    ...clientFlags,
    ['--client-secret-file <file>', "the client's secret, if it has one; - reads standard input, '' removes it"],
    ['--ca <file>', "PEM of who signed the provider's certificate, if that is a private authority"],
    ['--username-claim <name>', 'the claim that names the user, who gets the prefix oidc: (default: email)'],
    ['--groups-claim <name>', 'the claim that names the groups, which get the same prefix (default: groups)'],
    ...clusterFlags,
  ],
  examples: [
    'shoal oidc setup --issuer https://id.example.org --client-id shoal',
    'shoal oidc setup authentication.yaml',
  ],
  run: connected(async ({ context, connection, args: [file], flags }) =>
    (await providers()).setUpProviders(context, connection, file, flags),
  ),
}

const kubeconfigVerb: Verb = {
  usage: 'oidc kubeconfig',
  summary: 'print the kubeconfig for the whole team: it has no secret, and each signs in with the browser',
  flags: [
    ['--issuer <url>', 'which provider (default: the first)'],
    ['-n, --namespace <name>', 'in which kubectl begins'],
    ['--kubelogin', 'for people who have kubelogin and not the command shoal'],
    ['--merge', "add it to kubectl's own file and make it current"],
    addressFlag,
    ...clusterFlags,
  ],
  examples: ['shoal oidc kubeconfig > team.kubeconfig'],
  run: connected(async ({ context, connection, flags }) =>
    (await providers()).teamKubeconfig(context, connection, flags),
  ),
}

const statusVerb: Verb = {
  usage: 'oidc status',
  summary: 'the providers, and whether a peer gets their keys',
  flags: [['--json', 'as JSON'], ...clusterFlags],
  examples: ['shoal oidc status'],
  run: connected(async ({ context, connection, flags }) =>
    (await providers()).showProviders(context, connection, flags),
  ),
}

const configVerb: Verb = {
  usage: 'oidc config',
  summary: "print the cluster's AuthenticationConfiguration",
  flags: clusterFlags,
  examples: ['shoal oidc config > authentication.yaml'],
  run: connected(async ({ context, connection }) => (await providers()).showConfiguration(context, connection)),
}

const removeVerb: Verb = {
  usage: 'oidc remove',
  summary: 'believe no provider any more; their tokens and sessions end at once',
  changes: true,
  flags: clusterFlags,
  examples: ['shoal oidc remove'],
  run: connected(async ({ context, connection }) => (await providers()).removeProviders(context, connection)),
}

const tokenVerb: Verb = {
  usage: 'oidc token',
  summary: "sign in and print the token for kubectl; the team's kubeconfig calls this",
  flags: [
    ...clientFlags,
    ['--ca-data <base64>', "PEM of who signed the provider's certificate"],
    ['--via-cluster', "get the token through the cluster, which has the client's secret"],
    ['--port <number>', 'of this machine, to which the browser comes back (default: 8000, or else 18000)'],
  ],
  examples: ['shoal oidc token --issuer https://id.example.org --client-id shoal'],
  run: async (context, _args, flags) => {
    await (await login()).printCredential(context, flags)
    return 0
  },
}

const logoutVerb: Verb = {
  usage: 'oidc logout',
  summary: 'forget your tokens on this machine',
  flags: [],
  examples: ['shoal oidc logout'],
  run: async (context) => {
    await (await login()).logOut(context)
    return 0
  },
}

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
