// Instants of volumes on real folders, with processes of this machine in place of Pods' containers.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { silentLogger } from '../../../node/base/logger.ts'
import { createClient } from '../../../node/client/client.ts'
import type { ExecResult, RuntimeContainer } from '../../../node/kubelet/runtime/types.ts'
import { Instants } from '../../../node/kubelet/volumes/instant/instants.ts'
import { ReadyVolumes } from '../../../node/kubelet/volumes/ready-volumes.ts'
import type { Node, Pod } from '../../../node/objects/generated/core-v1.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { killGroup } from '../../../node/platform/dialogue.ts'
import { FakeApi } from '../api/fake-api.ts'
import { makePod } from '../kubelet/pod-fixtures.ts'

interface BenchPod {
  readonly pod: Pod
  readonly process: ChildProcess
  readonly group: string | undefined
}

const containerOf = (id: string): RuntimeContainer => ({
  id,
  sandboxId: id,
  name: 'main',
  attempt: 0,
  image: '',
  imageRef: '',
  state: 'running',
  createdMs: 0,
  labels: {},
  annotations: {},
})

export class InstantBench {
  readonly api = new FakeApi()
  readonly volumesDirectory: string
  readonly wardenDirectory: string
  readonly events: string[] = []
  /** What a hook comes to. */
  exec: (containerId: string, command: readonly string[]) => Promise<ExecResult> = () =>
    Promise.resolve({ exitCode: 0, stdout: Buffer.of(), stderr: Buffer.of() })
  /** What `withRoom` finds. */
  node: Node | undefined
  makeRoom = (): Promise<boolean> => Promise.resolve(false)
  ready = new ReadyVolumes()
  instants: Instants
  readonly #pods = new Map<string, BenchPod>()

  constructor(folder: string) {
    this.volumesDirectory = join(folder, 'volumes')
    this.wardenDirectory = join(folder, 'warden')
    mkdirSync(this.volumesDirectory, { recursive: true })
    this.instants = this.#make()
  }

  /** As a new daemon is, which has set up no volume yet. */
  restart(): void {
    this.ready = new ReadyVolumes()
    this.instants = this.#make()
  }

  /**
   * Starts a Pod with the claim of the volume's name: a command in the volume's folder. It is ready when it has written
   * something.
   */
  async run(
    name: string,
    volume: string,
    [program = '', ...args]: readonly string[],
    group?: string,
  ): Promise<ChildProcess> {
    const path = join(this.volumesDirectory, volume)
    const child = spawn(program, args, { cwd: path, detached: true, stdio: ['ignore', 'pipe', 'inherit'] })
    const { spec } = makePod({
      containers: [{ name: 'main', image: 'none', volumeMounts: [{ name: 'data', mountPath: '/data' }] }],
      volumes: [{ name: 'data', persistentVolumeClaim: { claimName: volume } }],
    })
    this.#pods.set(name, { pod: { metadata: { name, namespace: 'default', uid: name }, spec }, process: child, group })
    this.ready.add(name, 'data', { plugin: 'claim', path, claim: { namespace: 'default', name: volume } })
    await once(child.stdout, 'data')
    return child
  }

  /** Ends all Pods. */
  async stop(): Promise<void> {
    await this.instants.stop()
    for (const { process: child } of this.#pods.values()) {
      if (child.pid === undefined || child.exitCode !== null || child.signalCode !== null) continue
      killGroup(child.pid)
      await once(child, 'close')
    }
    this.#pods.clear()
  }

  #make(): Instants {
    return new Instants(
      {
        clock: systemClock(),
        logger: silentLogger,
        client: createClient(this.api),
        recorder: { event: (_about, _type, reason, message) => void this.events.push(`${reason}: ${message}`) },
        node: () => this.node,
        makeRoom: () => this.makeRoom(),
        ready: () => this.ready,
        pods: () => Promise.resolve([...this.#pods.values()].map(({ pod }) => pod)),
        groupOf: (pod) => Promise.resolve(this.#pods.get(pod.metadata.uid ?? '')?.group),
        runtime: {
          listContainers: (uid = '') =>
            Promise.resolve(this.#pods.get(uid)?.process.killed === true ? [] : [containerOf(uid)]),
          containerPid: (id) => Promise.resolve(this.#pods.get(id)?.process.pid),
          execSync: (id, command) => this.exec(id, command),
        },
      },
      this,
    )
  }
}
