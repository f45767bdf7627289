// The flags of `shoal user`, `oidc` and `audit`. They are apart from the code, which is loaded only when it runs.
import { clusterFlags } from '../remote/flags.ts'
import type { Flags } from '../verb.ts'

/** Of verbs that print a kubeconfig for others. */
export const addressFlag = [
  '--address <url>',
  "the API's address in the new kubeconfig (default: the one that you use)",
] as const

/** The flags of `shoal user add`. */
export const userAddFlags = [
  ['--role <name>', 'view, edit, admin, cluster-admin, or a role of your own', 'repeatable'],
  ['-n, --namespace <name>', 'where the role holds; may be repeated (default: in the whole cluster)', 'repeatable'],
  ['--for <time>', 'how long it lasts, such as 8h or 12w; at most a year (default: 30d)'],
  ['--group <name>', 'a group that the person is in, for bindings of your own; may be repeated', 'repeatable'],
  addressFlag,
  ...clusterFlags,
] as const
/** Their values. */
export type UserAddFlags = Flags<typeof userAddFlags>

const clientFlags = [
  ['--issuer <url>', "the provider's address, exactly as its tokens name it"],
  ['--client-id <id>', "the cluster's client at the provider"],
  [
    '--scopes <list>',
    'what a sign-in asks for (default: email, profile, groups and offline_access, if the provider offers them)',
  ],
] as const

/** The flags of `shoal oidc setup`. */
export const oidcSetupFlags = [
  ...clientFlags,
  ['--client-secret-file <file>', "the client's secret, if it has one; - reads standard input, '' removes it"],
  ['--ca <file>', "PEM of who signed the provider's certificate, if that is a private authority"],
  ['--username-claim <name>', 'the claim that names the user, who gets the prefix oidc: (default: email)'],
  ['--groups-claim <name>', 'the claim that names the groups, which get the same prefix (default: groups)'],
  ...clusterFlags,
] as const
/** Their values. */
export type OidcSetupFlags = Flags<typeof oidcSetupFlags>

/** The flags of `shoal oidc kubeconfig`. */
export const oidcKubeconfigFlags = [
  ['--issuer <url>', 'which provider (default: the first)'],
  ['-n, --namespace <name>', 'in which kubectl begins'],
  ['--kubelogin', 'for people who have kubelogin and not the command shoal'],
  ['--merge', "add it to kubectl's own file and make it current"],
  addressFlag,
  ...clusterFlags,
] as const
/** Their values. */
export type OidcKubeconfigFlags = Flags<typeof oidcKubeconfigFlags>

/** The flags of `shoal oidc token`. */
export const oidcTokenFlags = [
  ...clientFlags,
  ['--ca-data <base64>', "PEM of who signed the provider's certificate"],
  ['--via-cluster', "get the token through the cluster, which has the client's secret"],
  ['--port <number>', 'of this machine, to which the browser comes back (default: 8000, or else 18000)'],
] as const
/** Their values. */
export type OidcTokenFlags = Flags<typeof oidcTokenFlags>

/** The flags of `shoal audit setup`. */
export const auditSetupFlags = [
  ['--megabytes <n>', "room on each peer's disk; the oldest events give way (default: 100)"],
  ...clusterFlags,
] as const
/** Their values. */
export type AuditSetupFlags = Flags<typeof auditSetupFlags>

/** The flags of `shoal audit log`. */
export const auditLogFlags = [
  ['--since <time>', 'how long ago (90m, 2d) or when (14:05, 2026-01-31)'],
  ['--until <time>', 'the same for the end'],
  ['--tail <n>', 'only the last so many (default: 50, and all with --since)'],
  ['--user <name>', 'who asked, or as whom'],
  ['--verb <verb>', 'such as create, delete or list'],
  ['-n, --namespace <name>', 'default: all'],
  ['--resource <name>', 'in the plural, such as secrets or pods/exec'],
  ['--name <name>', 'of the object'],
  ['--id <id>', 'the Audit-ID of one request'],
  ['--failed', 'only what was refused or went wrong'],
  ['-f, --follow', 'go on with new events'],
  ['--json', 'whole events of audit.k8s.io/v1, one a line'],
  ...clusterFlags,
] as const
/** Their values. */
export type AuditLogFlags = Flags<typeof auditLogFlags>
