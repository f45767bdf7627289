// The steps with which `shoal leave` drains a node before it is removed. Each step starts from the API objects, so any
// full peer can take the next one, and a drain that stops halfway leaves every service running.
import { unusedFolders } from '../../backup/folders/unused.ts'
import type { Clock } from '../../base/clock.ts'
import type { DrainReport, DrainWait } from '../../base/control.ts'
import type { Client } from '../../client/client.ts'
import { ApiError, ifNotFound, isConflict, isNotFound } from '../../client/errors.ts'
import { evictPod } from '../../client/eviction.ts'
import { keyOf } from '../../client/object-cache.ts'
import { nodes, persistentVolumes, podDisruptionBudgets, pods } from '../../client/resource-types.ts'
import type { Node, Pod } from '../../objects/generated/core-v1.ts'
import { awaitsSuccessor, isLeavingNode, leavingAnnotation } from '../../objects/pods/shutdown.ts'
import { type HostFolder, hostFolderOf } from '../../objects/volumes/host-folders.ts'
import { parseObject } from '../../peer/records.ts'
import { publishedTtlMs } from '../../public-dns/model/status.ts'
import type { DrainRequest } from '../routes.ts'
import { movableAt } from '../volumes/moving-off.ts'
import { claimsAt } from '../volumes/volume-routes.ts'
import { dnsRemovalMs, startingMs } from './limits.ts'
import { budgetObstacles, obstaclesOf, roomObstacles, warningsOf } from './obstacles.ts'
import { endOf, planDrain } from './plan.ts'
import { type DrainView, readView } from './view.ts'

/** The value of the Node's annotation. */
interface DrainState {
  /** A cordon that somebody else has set outlasts a cancelled drain. */
  readonly wasCordoned: boolean
  /** Of the DNS records that had the node's address; 0 without any. */
  readonly ttlMs: number
  /** When the address was seen to be gone from them; 0 until then. */
  readonly withdrawnMs: number
}

function stateOf(node: Node): DrainState {
  const stored = parseObject(Buffer.from(node.metadata.annotations?.[leavingAnnotation] ?? ''))
  return {
    wasCordoned: stored?.['wasCordoned'] === true,
    ttlMs: Number(stored?.['ttlMs']) || 0,
    withdrawnMs: Number(stored?.['withdrawnMs']) || 0,
  }
}

function saveState(client: Client, name: string, state: DrainState): Promise<Node> {
  const metadata = { annotations: { [leavingAnnotation]: JSON.stringify(state) } }
  return client.resource(nodes).patch(name, undefined, { metadata, spec: { unschedulable: true } })
}

/** Cordons the node, which with its annotation also takes it out of DNS. Answers what is left to wait for. */
async function withdraw(client: Client, node: Node, { name, nowMs }: DrainView): Promise<readonly DrainWait[]> {
  const ttlMs = publishedTtlMs([node], name)
  const initial = { wasCordoned: node.spec?.unschedulable === true, ttlMs, withdrawnMs: 0 }
  const state = stateOf(isLeavingNode(node) ? node : await saveState(client, name, initial))
  if (ttlMs > 0) return [{ what: `the address of ${name} to leave DNS (\`shoal dns status\`)`, limitMs: dnsRemovalMs }]
  if (state.ttlMs === 0) return []
  if (state.withdrawnMs === 0) await saveState(client, name, { ...state, withdrawnMs: nowMs })
  else if (nowMs >= state.withdrawnMs + state.ttlMs) return []
  return [{ what: `cached DNS records to expire (${state.ttlMs / 1000} s)`, limitMs: state.ttlMs + dnsRemovalMs }]
}

async function setMark(client: Client, { metadata }: Pod, isMarked: boolean): Promise<void> {
  const { name = '', namespace, uid } = metadata
  const patch = { metadata: { annotations: { [leavingAnnotation]: isMarked ? uid : null } } }
  await client.resource(pods).patch(name, namespace, patch).catch(ifNotFound(undefined))
}

async function evict(client: Client, pod: Pod): Promise<DrainWait> {
  try {
    await evictPod(client, pod)
  } catch (error) {
    if (error instanceof ApiError && error.code === 429)
      return { what: `the disruption budget of Pod ${keyOf(pod)} to allow its eviction`, limitMs: startingMs }
    // Otherwise the Pod has gone meanwhile.
    if (!isNotFound(error) && !isConflict(error)) throw error
  }
  return endOf(pod)
}

const staysBehind = ({ node, path }: HostFolder): string =>
  `the host folder ${path} stays on the disk of ${node}. No project uses it any more.`

async function check(client: Client, view: DrainView): Promise<DrainReport> {
  const movable = (await movableAt(client, view.name)).map(keyOf)
  const { items: budgets } = await client.resource(podDisruptionBudgets).list()
  const unused = await unusedFolders(client, view.name, (await client.resource(persistentVolumes).list()).items)
  const obstacles = [...obstaclesOf(view), ...budgetObstacles(view.pods, movable, budgets)]
  return {
    claims: (await claimsAt(client, view.name)).filter((claim) => !movable.includes(claim)),
    obstacles: obstacles.length > 0 ? obstacles : roomObstacles(view, (await client.resource(pods).list()).items),
    warnings: [...warningsOf(view), ...unused.flatMap((volume) => hostFolderOf(volume) ?? []).map(staysBehind)],
  }
}

async function proceed(client: Client, node: Node, view: DrainView): Promise<DrainReport> {
  const claims = await claimsAt(client, view.name)
  const obstacles = obstaclesOf(view)
  if (claims.length + obstacles.length > 0) return { claims, obstacles }
  const ofDns = await withdraw(client, node, view)
  // The scheduler has to know of the cordon before it sees a successor.
  if (!isLeavingNode(node)) return { waits: [{ what: `the cordon of ${view.name}`, limitMs: startingMs }] }
  const plan = planDrain(view)
  await Promise.all(plan.mark.map((pod) => setMark(client, pod, true)))
  // A host port or a local traffic policy needs its Pod for as long as visitors come to this node.
  const more = ofDns.length > 0 ? ofDns : await Promise.all(plan.evict.map((pod) => evict(client, pod)))
  return { waits: [...plan.waits, ...more] }
}

async function cancel(client: Client, node: Node, view: DrainView): Promise<DrainReport> {
  const spec = isLeavingNode(node) && !stateOf(node).wasCordoned ? { unschedulable: null } : {}
  const metadata = { annotations: { [leavingAnnotation]: null } }
  await client.resource(nodes).patch(view.name, undefined, { metadata, spec })
  await Promise.all(view.pods.filter(awaitsSuccessor).map((pod) => setMark(client, pod, false)))
  return {}
}

/** Takes one step for the node of this name. */
export async function drainStep(
  client: Client,
  clock: Clock,
  name: string,
  request: DrainRequest,
): Promise<DrainReport> {
  const { step, serving = [] } = request
  const view = await readView(client, name, serving, clock.wallMs())
  const node = view.nodes.find(({ metadata }) => metadata.name === name)
  if (node === undefined) return {}
  if (step === 'cancel') return cancel(client, node, view)
  const report = await (step === 'proceed' ? proceed(client, node, view) : check(client, view))
  return { ...report, serving: view.workloads.map(({ id }) => id) }
}
