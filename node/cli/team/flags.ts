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
  ['--project <name>', 'limit the user to this project, and confine it to its grants; may be repeated', 'repeatable'],
  ['--role <name>', 'view, edit, admin, cluster-admin, or a role of your own', 'repeatable'],
  [
    '-n, --namespace <name>',
    'grant the role in this namespace; may be repeated (default: the whole cluster)',
    'repeatable',
  ],
  ['--for <time>', 'the lifetime of the kubeconfig, such as 8h or 12w, up to a year (default: 30d)'],
  ['--group <name>', 'add the user to this group, for your own role bindings; may be repeated', 'repeatable'],
  addressFlag,
  ...clusterFlags,
] as const
/** Their values. */
export type UserAddFlags = Flags<typeof userAddFlags>

const clientFlags = [
  ['--issuer <url>', "the provider's issuer URL, exactly as it appears in its tokens"],
  ['--client-id <id>', "the cluster's client ID at the provider"],
  [
    '--scopes <list>',
    'the scopes to request (default: email, profile, groups and offline_access, if the provider offers them)',
  ],
] as const

/** The flags of `shoal oidc setup`. */
export const oidcSetupFlags = [
  ...clientFlags,
  ['--client-secret-file <file>', "the client's secret, if it has one; - reads standard input, '' removes it"],
  ['--ca <file>', "the provider's CA certificate in PEM, if it uses a private CA"],
  ['--username-claim <name>', 'the claim with the user name, which gets the prefix oidc: (default: email)'],
  ['--groups-claim <name>', 'the claim with the groups, which get the same prefix (default: groups)'],
  ...clusterFlags,
] as const
/** Their values. */
export type OidcSetupFlags = Flags<typeof oidcSetupFlags>

/** The flags of `shoal oidc kubeconfig`. */
export const oidcKubeconfigFlags = [
  ['--issuer <url>', 'the provider to use (default: the first)'],
  ['-n, --namespace <name>', 'the default namespace of the kubeconfig'],
  ['--kubelogin', 'sign in with kubelogin instead of shoal'],
  [
    '--merge',
    'merge it into your kubeconfig (the first file in KUBECONFIG, or ~/.kube/config) and switch to its context',
  ],
  addressFlag,
  ...clusterFlags,
] as const
/** Their values. */
export type OidcKubeconfigFlags = Flags<typeof oidcKubeconfigFlags>

/** The flags of `shoal oidc token`. */
export const oidcTokenFlags = [
  ...clientFlags,
  ['--ca-data <base64>', "the provider's CA certificate in PEM"],
  ['--via-cluster', "get the token through the cluster, which has the client's secret"],
  ['--port <number>', "the local port for the browser's redirect (default: 8000, or 18000 if that is in use)"],
] as const
/** Their values. */
export type OidcTokenFlags = Flags<typeof oidcTokenFlags>

/** The flags of `shoal audit setup`. */
export const auditSetupFlags = [
  ['--megabytes <n>', 'the disk space to use on each node; the oldest events are deleted first (default: 100)'],
  ...clusterFlags,
] as const
/** Their values. */
export type AuditSetupFlags = Flags<typeof auditSetupFlags>

/** The flags of `shoal audit log`. */
export const auditLogFlags = [
  ['--since <time>', 'show requests since a duration ago (90m, 2d) or a time (14:05, 2026-01-31)'],
  ['--until <time>', 'show only requests before this time, in the same formats'],
  ['--tail <n>', 'the number of recent events to show (default: 50, or all with --since)'],
  ['--user <name>', 'filter by user or impersonated user'],
  ['--verb <verb>', 'filter by verb, such as create, delete or list'],
  ['-n, --namespace <name>', 'filter by namespace (default: all)'],
  ['--resource <name>', 'filter by resource, such as secrets or pods/exec'],
  ['--name <name>', 'filter by object name'],
  ['--id <id>', 'show the request with this Audit-ID'],
  ['--failed', 'show only denied or failed requests'],
  ['-f, --follow', 'stream new events'],
  ['--json', 'print complete audit.k8s.io/v1 events, one per line'],
  ...clusterFlags,
] as const
/** Their values. */
export type AuditLogFlags = Flags<typeof auditLogFlags>
