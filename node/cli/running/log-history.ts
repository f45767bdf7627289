// Reads the log history for `shoal logs --since`, and finds the Pods it lacks because a node or the API server runs
// an older version.
import { messageOf } from '../../base/errors.ts'
import { ApiError, ifNotFound } from '../../client/errors.ts'
import { sharedContainerOf } from '../../objects/docker/shared-network.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import {
  allPods,
  entryTexts,
  historyContentType,
  type HistoryEntry,
  type HistoryLine,
} from '../../objects/logs/history.ts'
import { mergedByTime } from '../../objects/logs/lines.ts'
import { openBody } from '../streams/dial.ts'
import type { ProjectConnection } from './project.ts'

/** What to read. */
export interface HistoryRequest {
  readonly project: Pick<ProjectConnection, 'access' | 'namespace'>
  /** The parameters of the API. */
  readonly query: URLSearchParams
  /** The Pods that exist now. */
  readonly pods: readonly Pod[]
  /** Whether Pods with other names are wanted too. */
  readonly wantsAll: boolean
  /** `isFailure` if there may be lines that could not be read. */
  readonly warn: (message: string, isFailure: boolean) => void
}

/** The history, and what it lacks. */
export interface History {
  readonly lines: AsyncGenerator<HistoryLine>
  /** Their logs must be read one by one. */
  readonly uncovered: readonly Pod[]
}

const isForbidden = (error: unknown): error is ApiError => error instanceof ApiError && error.code === 403

/** Undefined if the server has no log history. */
async function openHistory({ project, query }: HistoryRequest, name: string, container: string | undefined) {
  const pod = { metadata: { namespace: project.namespace, name } }
  const asked = new URLSearchParams([...query, ['history', 'true']])
  if (container !== undefined) asked.set('container', container)
  const body = await openBody({ access: project.access, pod, subresource: 'log', query: asked }).catch(
    ifNotFound(undefined),
  )
  if (body?.headers['content-type'] === historyContentType) return body
  body?.destroy()
  return undefined
}

async function* linesOf(
  request: HistoryRequest,
  only: Pod | undefined,
  uncovered: Set<Pod>,
): AsyncGenerator<HistoryLine> {
  const name = only === undefined ? allPods : (only.metadata.name ?? '')
  const pods = only === undefined ? request.pods : [only]
  try {
    const body = await openHistory(request, name, only && sharedContainerOf(only))
    if (body === undefined) {
      request.warn(
        'logs of removed containers are missing: the cluster keeps no log history until it is upgraded',
        false,
      )
      for (const pod of pods) uncovered.add(pod)
      return
    }
    for await (const json of entryTexts(body)) {
      const entry: HistoryEntry = JSON.parse(json)
      if ('warning' in entry) {
        request.warn(entry.warning, entry.reason === 'Unreachable')
        for (const pod of pods)
          if (entry.reason === 'Unsupported' && pod.spec?.nodeName === entry.node) uncovered.add(pod)
      } else {
        if (entry.guest === true)
          request.warn(`some lines come from the guest ${entry.node}, which is not trusted`, false)
        yield entry
      }
    }
  } catch (error) {
    // A role with resourceNames may still allow single Pods.
    const triesNames = isForbidden(error) && name === allPods && pods.length > 0
    const what = name === allPods ? 'all containers' : name
    request.warn(`cannot read the log history of ${what}: ${messageOf(error)}`, !triesNames)
    if (triesNames) yield* linesByName(request, uncovered)
  }
}

function linesByName(request: HistoryRequest, uncovered: Set<Pod>): AsyncGenerator<HistoryLine> {
  return mergedByTime(request.pods.map((pod) => linesOf(request, pod, uncovered)))
}

/** Resolves when all nodes have begun to answer or have failed. Failures become warnings. */
export async function readHistory(request: HistoryRequest): Promise<History> {
  const uncovered = new Set<Pod>()
  const rest = request.wantsAll ? linesOf(request, undefined, uncovered) : linesByName(request, uncovered)
  const first = await rest.next()
  async function* lines(): AsyncGenerator<HistoryLine> {
    if (first.done !== true) yield first.value
    yield* rest
  }
  return { lines: lines(), uncovered: [...uncovered] }
}
