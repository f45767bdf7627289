// Where a cluster keeps how people sign in and what is audited: two ConfigMaps, so that backups, `shoal diff` and
// kubectl handle them as any other object. Each has a file of Kubernetes as its author wrote it.

/** The namespace of both. */
export const settingsNamespace = 'kube-system'

/** Has an AuthenticationConfiguration. */
export const authenticationSetting = { name: 'shoal-authentication', file: 'config.yaml', scopes: 'scopes' } as const

/** Has an audit Policy. */
export const auditSetting = { name: 'shoal-audit', file: 'policy.yaml', megabytes: 'megabytes' } as const

/** Where the state has the ConfigMap with this name. */
export const settingKey = (name: string): string => `/registry/core/configmaps/${settingsNamespace}/${name}`

/** A setting as it was read, or all that is wrong with it. */
export type Read<Value> = { readonly value: Value } | { readonly problems: readonly string[] }

/** The paths of the API for what has no kind in Kubernetes. */
export const teamPaths = { users: '/shoal/users', audit: '/shoal/audit', oidc: '/shoal/oidc' } as const

/**
 * Everybody who comes with one personal kubeconfig is in this group. Its role is bound to the group, so it ends with
 * that kubeconfig.
 */
export const kubeconfigGroup = (id: string): string => `shoal:kubeconfig:${id}`

/** On the role bindings of a personal kubeconfig: its user. */
export const kubeconfigUserAnnotation = 'shoal.dev/user'

/** The fact of such a user that has the id of his kubeconfig. */
export const kubeconfigFact = 'shoal.dev/kubeconfig'

/** A personal kubeconfig lasts at most this long; who asks for more is refused. */
export const kubeconfigMostSeconds = 366 * 86_400
