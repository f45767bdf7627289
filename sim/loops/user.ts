// The user of a run of control loops: creates Deployments and StatefulSets, changes now and then how many replicas are wanted and
// whether volumes may be given up, and deletes Pods that have them. It writes through
// whichever peer it finds, and remembers what the last word was. A change whose answer does not come is told again.
import type { Random } from '../../protocol/base/random.ts'
import type { JsonObject } from '../../node/objects/json.ts'
import { onPeerLossAnnotation, ownProvisioner } from '../../node/objects/volumes/classes.ts'
import type { Cluster } from '../cluster.ts'
import { exponentialUs } from '../world/world.ts'
import type { SimUs } from '../world/world.ts'
import { decodeObject, encodeObject, objectOf } from './places.ts'
import type { StoredObject } from './places.ts'

const changeUs: SimUs = 4_000_000
const retryUs: SimUs = 300_000
const replicasMost = 6
/** The StatefulSet, whose Pods must be unique. */
export const uniqueSet = 'unique'
export const uniqueReplicas = 2
/** A StatefulSet of one Pod with a local volume, which the user leaves alone. */
export const tiedSet = 'tied'
/** One whose volumes are at times given up when their machine is gone. Each of the two has a class of its name. */
const movableSet = 'movable'
const movableReplicas = 3

export class User {
  /** Wanted replicas by Deployment. */
  readonly wanted = new Map<string, number>([['web', 3], ['api', 2]])
  readonly #cluster: Cluster
  readonly #random: Random
  readonly #settle: () => Promise<void>
  #stopped = false
  #isMovable = false
  /** Deployments whose last word has not gone through. */
  readonly #open = new Set<string>()

  constructor(cluster: Cluster, settle: () => Promise<void>) {
    this.#cluster = cluster
    this.#random = cluster.world.random.fork()
    this.#settle = settle
  }

  /** Creates everything, before any fault. */
  async begin(): Promise<void> {
    this.#put('/registry/core/namespaces/default', () => ({ metadata: { name: 'default', uid: 'default' }, spec: { finalizers: ['kubernetes'] }, status: { phase: 'Active' } }))
    for (const name of this.wanted.keys()) this.#tell(name)
    this.#putSet(uniqueSet, uniqueReplicas, [])
    for (const [name, replicas] of [[tiedSet, 1], [movableSet, movableReplicas]] as const) {
      const spec = { storageClassName: name, accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1' } } }
      this.#putClass(name)
      this.#putSet(name, replicas, [{ metadata: { name: 'data' }, spec }])
    }
    await this.#until()
  }

  #putSet(name: string, replicas: number, volumeClaimTemplates: readonly JsonObject[]): void {
    const rules = { podManagementPolicy: 'Parallel', updateStrategy: { type: 'RollingUpdate' }, revisionHistoryLimit: 10 }
    this.#put(`/registry/apps/statefulsets/default/${name}`, () => ({
      metadata: { name, namespace: 'default', uid: name, generation: 1 },
      spec: { ...specOf(name, replicas), ...rules, serviceName: name, volumeClaimTemplates },
    }))
  }

  #putClass(name: string): void {
    this.#put(`/registry/storage.k8s.io/storageclasses/${name}`, () => {
      const annotations = name === movableSet && this.#isMovable ? { [onPeerLossAnnotation]: 'recreate' } : {}
      const metadata = { name, uid: `class-${name}`, annotations }
      return { metadata, provisioner: ownProvisioner, volumeBindingMode: 'WaitForFirstConsumer' }
    })
  }

  #changeVolumes(): void {
    if (this.#random.integer(2) === 0) {
      this.#isMovable = !this.#isMovable
      return this.#putClass(movableSet)
    }
    const deleted = { deletionTimestamp: '2026-01-01T00:00:00Z', deletionGracePeriodSeconds: 30, resourceVersion: undefined }
    const key = `/registry/core/pods/default/${movableSet}-${this.#random.integer(movableReplicas)}`
    this.#put(key, (old) => old && { ...old, metadata: { ...old.metadata, ...deleted } })
  }

  /** Changes its mind now and then. */
  start(): void {
    this.#cluster.world.after(exponentialUs(this.#random, changeUs), () => {
      if (this.#stopped) return
      const name = this.#random.pick([...this.wanted.keys()])
      this.wanted.set(name, this.#random.integer(replicasMost + 1))
      this.#tell(name)
      this.#changeVolumes()
      this.start()
    })
  }

  /** Changes nothing more; waits until its last words have gone through. */
  async settleDown(): Promise<void> {
    this.#stopped = true
    await this.#until()
  }

  async #until(): Promise<void> {
    const { world } = this.#cluster
    await world.runSettled(world.nowUs + 30_000_000, this.#settle, () => this.#open.size === 0)
  }

  #tell(name: string): void {
    this.#cluster.world.trace.line(this.#cluster.world.nowUs, () => `--- the user wants ${this.wanted.get(name)} of ${name}`)
    this.#put(`/registry/apps/deployments/default/${name}`, (old) => {
      const spec = specOf(name, this.wanted.get(name))
      const generation = Number(old?.metadata['generation'] ?? 0) + 1
      const metadata = old === undefined ? { name, namespace: 'default', uid: name, generation } : { ...old.metadata, generation, resourceVersion: undefined }
      return { ...(old ?? {}), metadata, spec: { ...objectOf(old?.['spec']), ...spec } }
    })
  }

  /** Writes an object over the version that a peer has, again and again until that went through. */
  #put(key: string, change: (old: StoredObject | undefined) => StoredObject | undefined): void {
    this.#open.add(key)
    const again = (): void => this.#cluster.world.after(retryUs, () => this.#put(key, change))
    const running = this.#cluster.running().filter((peer) => !peer.paused)
    if (running.length === 0) return again()
    const peer = this.#random.pick(running)
    const row = peer.machine.keys.get(key)
    const changed = change(row === undefined ? undefined : decodeObject(row.value, row.revision))
    if (changed === undefined) return void this.#open.delete(key)
    const value = encodeObject(changed)
    const condition = row === undefined ? { kind: 'absent' as const, key } : { kind: 'version' as const, key, version: row.revision }
    peer.write({ conditions: [condition], writes: [{ kind: 'put', key, value, terminating: false }] }, (answer) => {
      if (answer.kind === 'applied') this.#open.delete(key)
      else again()
    })
  }
}

function specOf(name: string, replicas: number | undefined): JsonObject {
  return { replicas, selector: { matchLabels: { app: name } }, template: { metadata: { labels: { app: name } }, spec: { containers: [{ name: 'main', image: 'none' }] } } }
}
