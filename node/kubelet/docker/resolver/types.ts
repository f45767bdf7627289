// What a Pod's resolver and the kubelet that starts it agree on.

/** The title of a resolver's process, and the abstract socket by which it shows that it answers. */
export const resolverName = 'shoal-resolver'

/** What a resolver is started with. */
export interface ResolverSettings {
  readonly sandboxPid: number
  readonly podAddress: string
  readonly clusterDns: string
  /** For names outside the cluster, in the order in which they are asked. */
  readonly servers: readonly string[]
}
