// Who makes a request: a name, groups and extra facts, as authentication finds them and authorisation weighs them.
// The names that Kubernetes reserves are here. Nothing here decides what anybody may do.

export interface User {
  readonly name: string
  readonly uid?: string
  readonly groups: readonly string[]
  readonly extra?: { readonly [key: string]: readonly string[] }
  /** The ID of the credential that asked for this user's token, or that impersonates this user. */
  readonly through?: string | undefined
}

export const authenticatedGroup = 'system:authenticated'
export const unauthenticatedGroup = 'system:unauthenticated'
export const mastersGroup = 'system:masters'
/** The user of every admin kubeconfig. */
export const adminUser = 'shoal-admin'
/** The user of the tokens from `shoal dashboard` and `shoal token create --dashboard`. */
export const dashboardUser = 'system:serviceaccount:kube-system:shoal-dashboard'
/** The built-in controllers write under this name. */
export const controllersUser = 'system:kube-controller-manager'
/** API servers have this name towards those that answer groups of the API for them, and vouch for users there. */
export const frontProxy = 'front-proxy-client'
export const nodesGroup = 'system:nodes'

/** Facts of a user: which credential he came with, and the OpenID provider at which his session began. */
export const credentialFact = 'authentication.kubernetes.io/credential-id'
export const issuerFact = 'shoal.dev/issuer'

/** The attribute of a certificate's subject that has the user's uid. */
export const uidAttribute = '1.3.6.1.4.1.57683.2'

/** A request without credentials. */
export const anonymousUser: User = { name: 'system:anonymous', groups: [unauthenticatedGroup] }

/** Adds the group that everybody has who was authenticated. */
export function authenticated(user: User): User {
  if (user.groups.includes(authenticatedGroup) || user.groups.includes(unauthenticatedGroup)) return user
  return { ...user, groups: [...user.groups, authenticatedGroup] }
}

/** A service account as a user. */
export function serviceAccountUser(namespace: string, name: string, uid: string | undefined): User {
  return {
    name: `system:serviceaccount:${namespace}:${name}`,
    ...(uid === undefined ? {} : { uid }),
    groups: ['system:serviceaccounts', `system:serviceaccounts:${namespace}`, authenticatedGroup],
  }
}

/** Namespace and name when the user name is that of a service account. */
export function serviceAccountOf(userName: string): { readonly namespace: string; readonly name: string } | undefined {
  const [system, kind, namespace, name, ...more] = userName.split(':')
  if (system !== 'system' || kind !== 'serviceaccount' || !namespace || !name || more.length > 0) return undefined
  return { namespace, name }
}

/** The node's name when the user is a kubelet. */
export function nodeOf(user: User): string | undefined {
  if (!user.groups.includes(nodesGroup) || !user.name.startsWith('system:node:')) return undefined
  return user.name.slice('system:node:'.length)
}
