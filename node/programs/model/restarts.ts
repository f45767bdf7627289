// How nodes take turns to restart a program that was replaced on disk. Each says on its Node where it stands, and
// decides by what it sees of the others. All see the writes of Nodes in the same order, so of two nodes that claim the
// turn, at least one sees the other's claim along with its own. Pure.
import { broken, onNodes, quoting, type ReportedFinding, warning } from '../../base/findings/finding.ts'
import { fewMachines } from '../../base/many.ts'
import type { Node } from '../../objects/generated/core-v1.ts'

/** On a Node while one of its programs is outdated: a `Restart` in JSON. */
export const restartAnnotation = 'shoal.dev/restart'

const stages = ['held', 'waiting', 'restarting', 'failed'] as const

/** Where a node stands with one program. */
export interface Restart {
  readonly program: string
  /** The version on disk. */
  readonly version: string
  /** `held`: it does not ask for the turn. `failed`: the program does not work since its restart. */
  readonly stage: (typeof stages)[number]
  /** Tells a claim of the turn from an earlier one. */
  readonly sinceMs: number
  /** Why it is held, or has failed. */
  readonly reason: string
}

/** The node that decides. */
export interface Own {
  readonly name: string
  /** What it has said last. */
  readonly said: Restart | undefined
  readonly program: string
  readonly version: string
  /** The node may be unable to start containers until then. */
  readonly isUrgent: boolean
  /** Since it began to ask for the turn. */
  readonly waitedMs: number
}

/** An urgent restart goes ahead if the node's own words have not been stored after this long, as without a quorum. */
export const unheardMs = 60_000
/** After this long a node stops waiting for one that makes no progress. */
export const patienceMs = 10 * 60_000
/** In a large cluster, this share of the nodes may restart a program at once. */
const atOnceShare = 0.1
/** A longer text is cut. */
export const textMostChars = 300

/** Guests write some of it, and it is shown on terminals. */
const text = (value: unknown): string =>
  typeof value === 'string' ? value.slice(0, textMostChars).replaceAll(/\p{C}/gu, ' ') : ''

function fieldsOf(json: string): ReadonlyMap<string, unknown> {
  try {
    return new Map(Object.entries(JSON.parse(json) ?? {}))
  } catch (error) {
    if (error instanceof SyntaxError) return new Map()
    throw error
  }
}

/** What a Node says. What cannot be understood counts as nothing. */
export function restartOf(node: Node | undefined): Restart | undefined {
  const json = node?.metadata.annotations?.[restartAnnotation]
  if (json === undefined) return undefined
  const fields = fieldsOf(json)
  const stage = stages.find((one) => one === fields.get('stage'))
  const sinceMs = fields.get('sinceMs')
  if (stage === undefined || typeof sinceMs !== 'number') return undefined
  const field = (name: string): string => text(fields.get(name))
  return { program: field('program'), version: field('version'), stage, sinceMs, reason: field('reason') }
}

/** Another node with a restart. */
interface Other extends Restart {
  readonly name: string
  readonly isTrusted: boolean
  /** Its daemon is not heard from. */
  readonly isSilent: boolean
}

/** The Nodes as one of them sees them. */
export interface ClusterView {
  readonly nodes: readonly Node[]
  /** False of a guest, which can delay the others but not stop them. */
  readonly isTrusted: (name: string) => boolean
}

function othersOf({ nodes, isTrusted }: ClusterView, self: string): readonly Other[] {
  return nodes.flatMap((node) => {
    const { name = '' } = node.metadata
    const restart = name === self ? undefined : restartOf(node)
    if (restart === undefined) return []
    const isSilent = node.status?.conditions?.find(({ type }) => type === 'Ready')?.status === 'Unknown'
    return [{ ...restart, name, isTrusted: isTrusted(name), isSilent }]
  })
}

/** Why the others' experience keeps this node from restarting. */
function hindrance(own: Own, others: readonly Other[]): string | undefined {
  const same = others.filter(({ isTrusted, program }) => isTrusted && program === own.program)
  const failed = same.find(({ stage, version }) => stage === 'failed' && version === own.version)
  if (failed !== undefined) return `this version does not work on ${failed.name}`
  const lost = own.isUrgent ? undefined : same.find(({ stage, isSilent }) => stage === 'restarting' && isSilent)
  return lost === undefined ? undefined : `${lost.name} is not back from the same restart`
}

/** What to say on the Node, or `restart` once the node has the turn. */
export type Step = Pick<Restart, 'stage' | 'reason'> | 'restart'

/** The next step of a node whose new program is fit to be started. */
export function planRestart(own: Own, cluster: ClusterView): Step {
  const { name, said, isUrgent, waitedMs } = own
  const others = othersOf(cluster, name)
  const reason = hindrance(own, others)
  if (reason !== undefined) return { stage: 'held', reason }

  const stored = restartOf(cluster.nodes.find(({ metadata }) => metadata.name === name))
  const isHeard = said !== undefined && stored?.stage === said.stage && stored.sinceMs === said.sinceMs
  const isAsking = stored?.stage === 'waiting' || stored?.stage === 'restarting'
  if (isUrgent && waitedMs >= (isAsking ? patienceMs : unheardMs)) return 'restart'

  const counted = others.filter((other) => !other.isSilent && (waitedMs < patienceMs || other.isTrusted))
  const claiming = counted.filter(({ stage }) => stage === 'restarting')
  const atOnce = cluster.nodes.length > fewMachines ? Math.ceil(cluster.nodes.length * atOnceShare) : 1
  if (said?.stage === 'restarting') {
    if (isHeard && claiming.length < atOnce) return 'restart'
    const givesWay = claiming.filter((other) => other.name < name).length >= atOnce
    return { stage: givesWay ? 'waiting' : 'restarting', reason: '' }
  }
  // Without a queue, all that wait would claim each turn.
  const ahead = counted.filter((other) => other.stage === 'waiting' && other.name < name && waitedMs < patienceMs)
  return { stage: isHeard && claiming.length + ahead.length < atOnce ? 'restarting' : 'waiting', reason: '' }
}

/** The remedy for a program that does not work since its restart. */
export const installAnother =
  'Install a version that works there. Shoal then restarts it, and the other nodes continue.'

/** What `shoal doctor` says of restarts that have failed or are held back. */
export const restartFindings = (nodes: readonly Node[]): readonly ReportedFinding[] =>
  nodes.flatMap((node) => {
    const restart = restartOf(node)
    if (restart?.stage !== 'failed' && restart?.stage !== 'held') return []
    const { name = '' } = node.metadata
    const { program, version, stage, reason } = restart
    const subject = `${name}: ${program} ${version}`.trimEnd()
    const found =
      stage === 'failed'
        ? broken('program-restart-failed', `${subject} does not work since its restart`, installAnother)
        : warning(
            'program-restart-held',
            `${subject} or one of its libraries was replaced on disk, and its restart is held back`,
            'Shoal restarts it once the cause is fixed.',
          )
    return [onNodes([name], quoting(found, reason))]
  })
