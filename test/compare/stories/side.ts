// One side of a story: an API server with controllers and a scheduler, three Nodes without kubelets, and a copy of its
// objects that watches keep up to date. The real side and Shoal's look the same from here.
import { silentLogger } from '../../../node/base/logger.ts'
import { type Client, createClient } from '../../../node/client/client.ts'
import { Informers } from '../../../node/client/informers.ts'
import * as types from '../../../node/client/resource-types.ts'
import type { ApiObject, Transport } from '../../../node/client/types.ts'
import { systemClock } from '../../../node/platform/clock.ts'

/** The kinds that stories write and compare. */
export const kinds: readonly types.ResourceType[] = [
  types.namespaces,
  types.pods,
  types.deployments,
  types.replicaSets,
  types.replicationControllers,
  types.statefulSets,
  types.daemonSets,
  types.controllerRevisions,
  types.jobs,
  types.cronJobs,
  types.podDisruptionBudgets,
  types.horizontalPodAutoscalers,
  types.resourceQuotas,
  types.serviceAccounts,
  types.secrets,
  types.configMaps,
  types.services,
  types.endpoints,
  types.endpointSlices,
  types.persistentVolumes,
  types.persistentVolumeClaims,
  types.storageClasses,
  types.clusterRoles,
  types.events,
].map(({ group, version, resource, kind, namespaced }) =>
  types.resourceType(group, version, resource, kind, namespaced),
)

/** The Nodes of each side. The last has a taint that keeps Pods off, and ends those that are there. */
export const nodeNames = ['a', 'b', 'tainted'] as const

/** A label that the objects of a story have if they are in no namespace. Its value is the story's namespace. */
export const storyLabel = 'example.com/story'

/** Extended resources of the first Node, two of each: stories that fill a Node take one for themselves. */
const extendedResources = ['example.com/seats', 'example.com/beds']

/** See the head of this file. */
export class Side {
  readonly client: Client
  readonly informers: Informers
  readonly #end: () => Promise<void>
  /** By namespace, the names that were made up so far, each with its prefix. Events name objects that are gone. */
  readonly #generatedNames = new Map<string, Map<string, string>>()
  /** By namespace, how often something has changed in it. */
  readonly #changes = new Map<string, number>()

  constructor(transport: Transport, end: () => Promise<void>) {
    this.client = createClient(transport)
    this.informers = new Informers({ client: this.client, clock: systemClock(), logger: silentLogger })
    this.#end = end
  }

  async start(): Promise<void> {
    for (const kind of kinds) this.informers.of(kind).onChange(({ object }) => this.#note(object))
    this.informers.start()
    await this.informers.whenSynced()
    const known = await this.client.resource(types.nodes).list()
    if (known.items.length === 0) await Promise.all(nodeNames.map((name) => this.#addNode(name)))
  }

  async stop(): Promise<void> {
    await this.informers.stop()
    await this.#end()
  }

  /** The objects of one kind that belong to a story. */
  objectsOf<T extends ApiObject>(kind: types.ResourceType<T>, namespace: string): readonly T[] {
    const { cache } = this.informers.of(kind)
    return kind.namespaced
      ? cache.inNamespace(namespace)
      : cache.list().filter((object) => storyOf(object) === namespace)
  }

  generatedNamesIn(namespace: string): ReadonlyMap<string, string> {
    return this.#generatedNames.get(namespace) ?? new Map()
  }

  changesIn(namespace: string): number {
    return this.#changes.get(namespace) ?? 0
  }

  #note(object: ApiObject): void {
    const namespace = storyOf(object)
    this.#changes.set(namespace, this.changesIn(namespace) + 1)
    const { name = '', generateName } = object.metadata
    if (generateName === undefined || name.length !== generateName.length + 5) return
    const names = this.#generatedNames.get(namespace) ?? new Map<string, string>()
    this.#generatedNames.set(namespace, names.set(name, generateName))
  }

  async #addNode(name: string): Promise<void> {
    const extended = name === 'a' ? Object.fromEntries(extendedResources.map((resource) => [resource, '2'])) : {}
    const amounts = { cpu: '64', memory: '256Gi', pods: '1000', ...extended }
    const nodes = this.client.resource(types.nodes)
    await nodes.create({
      metadata: { name, labels: { 'kubernetes.io/hostname': name } },
      status: { capacity: amounts, allocatable: amounts, conditions: [{ type: 'Ready', status: 'True' }] },
    })
    // This also takes away the taint that a new Node has until its kubelet is heard.
    const taints = name === 'tainted' ? [{ key: 'example.com/closed', effect: 'NoExecute' }] : null
    await nodes.patch(name, undefined, { spec: { taints } })
  }
}

function storyOf({ metadata }: ApiObject): string {
  return metadata.namespace ?? metadata.labels?.[storyLabel] ?? ''
}
