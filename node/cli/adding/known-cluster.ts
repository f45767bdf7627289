// The cluster of the user's kubeconfig as the one that new machines join. It invites through its API, so `shoal add`
// needs no ssh to any of its nodes.
import { controlRoutes } from '../../control/routes.ts'
import { currentContextOf, readContext } from '../kubeconfig.ts'
import { remoteRequest } from '../remote/request.ts'
import { invitationTtlSeconds, requestTimeoutMs } from './limits.ts'
import type { KnownCluster } from './plan.ts'

/** A cluster that has answered. */
export interface InvitingCluster extends KnownCluster {
  /** Makes an invitation for one machine. */
  readonly invite: () => Promise<string>
}

/** Throws SHOAL_BAD_KUBECONFIG, SHOAL_CLUSTER_OUT_OF_REACH, and the cluster's refusals. */
export async function openCluster(
  files: readonly string[],
  context: string,
  asGuests: boolean,
): Promise<InvitingCluster> {
  const { access } = await readContext(files, context)
  const status = await remoteRequest(access, controlRoutes.status.request({ timeoutMs: requestTimeoutMs }))
  // A user who may not manage invitations is refused before any machine is changed.
  await remoteRequest(access, controlRoutes.invitations.request({ timeoutMs: requestTimeoutMs }))
  const body = { uses: 1, ttlSeconds: invitationTtlSeconds, role: asGuests ? 'guest' : 'peer' } as const
  return {
    host: `the context ${context}`,
    membership: {
      cluster: status.cluster,
      names: status.peers.map(({ name }) => name),
      hasTunnel: status.network?.overlay === 'wireguard',
    },
    invite: async () => {
      const request = controlRoutes.invite.request({ body, timeoutMs: requestTimeoutMs })
      const { invitation } = await remoteRequest(access, request)
      return `${invitation}\n`
    },
  }
}

/** What decides whether the current context is meant. */
export interface Choice {
  readonly files: readonly string[]
  /** Names and addresses of the hosts. */
  readonly hostAddresses: readonly string[]
  /** Whether a new cluster is ruled out, as it is for guests. */
  readonly mustJoin: boolean
  /** Asks a question with the answers yes and no; undefined without a terminal. */
  readonly confirm: ((question: string) => Promise<boolean>) | undefined
  readonly say: (line: string) => void
}

/**
 * The current context, if the machines are to join its cluster. A full peer gets all of a cluster's secrets, so that
 * takes the user's word: a script makes a new cluster unless it names the context.
 */
export async function chooseContext(choice: Choice): Promise<string | undefined> {
  const { files, hostAddresses, mustJoin, confirm, say } = choice
  const { name, cluster, server } = await currentContextOf(files)
  if (!cluster.startsWith('shoal-')) return undefined
  const isReinstalled = hostAddresses.includes(URL.parse(server)?.hostname ?? '')
  if (isReinstalled) return undefined
  if (mustJoin) return name
  if (confirm === undefined) {
    say(`making a new cluster; to join that of your kubeconfig instead, pass --context ${name}`)
    return undefined
  }
  return (await confirm(`Join your cluster ${name} (${server})? "no" creates a new one.`)) ? name : undefined
}
