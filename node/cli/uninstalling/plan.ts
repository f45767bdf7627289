// Decides whether a node leaves its cluster before Shoal is removed, and what the user is told first. Pure.
import type { PeerStatus } from '../../base/control.ts'
import { someOf } from '../../base/many.ts'
import { daemonOptions } from '../../config/options.ts'
import { cannotLeave } from './errors.ts'

/** The node, and what the user has asked for. */
export interface Situation {
  /** The cluster's nodes, with this one; empty if it is in no cluster, undefined if its daemon does not tell. */
  readonly nodes: readonly Pick<PeerStatus, 'role'>[] | undefined
  readonly dataDirectory: string
  /** The volumes whose data is on this machine. */
  readonly volumes: readonly string[]
  readonly purges: boolean
  readonly isForced: boolean
}

/** What will happen. */
export interface Plan {
  readonly leaves: boolean
  readonly consequences: readonly string[]
}

function clusterWords({ nodes }: Situation, leaves: boolean): readonly string[] {
  if (nodes?.length === 0) return []
  if (nodes?.length === 1) return ['This is the only node: the cluster and its applications stop.']
  if (!leaves)
    return [
      'The node does not leave its cluster. The other nodes may lose their quorum, and its volumes are not moved.',
      'Afterwards, run `shoal peer remove NAME` on another node, or `shoal recover` if the quorum is lost.',
    ]
  const possibleVoters = nodes?.filter(({ role }) => role !== 'guest').length ?? 0
  return [
    'The node moves its volumes, Pods and vote to other nodes, and leaves the cluster.',
    ...(possibleVoters <= 3 ? ['A cluster needs three voters to tolerate the loss of any node.'] : []),
  ]
}

function dataWords({ dataDirectory, volumes, purges }: Situation, leaves: boolean): string {
  if (!purges) return `The data in ${dataDirectory}, the images and the options are kept. --purge deletes them.`
  if (dataDirectory !== daemonOptions.dataDirectory.default)
    return `Images and options are DELETED. Delete ${dataDirectory} yourself: it may contain other files.`
  const lost = leaves || volumes.length === 0 ? '' : `, including these volumes: ${someOf(volumes)}`
  return `All of Shoal's data on this machine is DELETED${lost}.`
}

/** Throws SHOAL_CANNOT_LEAVE if other nodes may depend on this one, and its daemon cannot hand anything over. */
export function planUninstall(situation: Situation): Plan {
  const { nodes, isForced } = situation
  if (nodes === undefined && !isForced)
    throw cannotLeave.make({ reason: 'its daemon is not ready (see `systemctl status shoal`)' })
  const leaves = !isForced && (nodes?.length ?? 0) > 1
  return { leaves, consequences: [...clusterWords(situation, leaves), dataWords(situation, leaves)] }
}
