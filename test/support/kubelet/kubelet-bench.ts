// A kubelet on the fake API and the fake runtime, with a clock that the test moves, and folders of its own.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { reportingLogger } from '../../../node/base/exceptions.ts'
import { silentLogger } from '../../../node/base/logger.ts'
import { noMetrics } from '../../../node/base/metrics.ts'
import { copyWithData } from '../../../node/copies/api.ts'
import { createKubelet } from '../../../node/kubelet/kubelet.ts'
import { LocalReporter } from '../../../node/kubelet/pod/local-reporter.ts'
import type { Kubelet, KubeletOptions } from '../../../node/kubelet/types.ts'
import type { Event, Node, Pod, PodSpec } from '../../../node/objects/generated/core-v1.ts'
import { seededRandom } from '../../../protocol/base/random.ts'
import { eventually } from '../eventually.ts'
import { HandLease, HandTakeover } from '../controllers/control-plane.ts'
import { FakeApi } from '../api/fake-api.ts'
import { FakeRuntime } from './fake-runtime.ts'
import { ManualClock } from '../manual-clock.ts'
import { ordinaryMachine } from '../ordinary.ts'

export const testOptions = (folder: string): KubeletOptions => ({
  nodeName: 'n1', addresses: ['192.168.1.1'], labels: { 'example.test/former': null }, dataDirectory: join(folder, 'data'), knownDirectory: join(folder, 'known'), volumesDirectory: join(folder, 'volumes'), volatileDirectory: join(folder, 'volatile'),
  archivesDirectory: join(folder, 'archives'), podLogDirectory: join(folder, 'logs'), containerLogDirectory: join(folder, 'container-logs'), wardenDirectory: join(folder, 'warden'), criEndpoint: '/none', ctrPath: 'ctr', port: 0, listenAddress: undefined, certificates: undefined, rootless: true,
  cgroupParent: '', clusterDomain: 'cluster.local', clusterDns: ['10.96.0.10'], version: 'v1.32.3+shoal', capacity: {}, allowedUnsafeSysctls: ['kernel.msg*'], maxRestartDelaySeconds: 300,
  systemReserved: [], evictionHard: [], evictionTransitionSeconds: 300, podMaxPids: 0, logRetentionHours: 168, logRetentionMib: 512,
})

/** Real time, which says nothing about the kubelet: some conditions lie hundreds of steps of the manual clock ahead. */
const patienceMs = 50_000

export class KubeletBench {
  readonly clock = new ManualClock()
  readonly api = new FakeApi({ clock: this.clock })
  readonly runtime = new FakeRuntime(this.clock)
  readonly folder = mkdtempSync(join(tmpdir(), 'shoal-kubelet-'))
  readonly withdrawn: string[] = []
  readonly lease = new HandLease()
  readonly takeover = new HandTakeover()
  networkReady = true
  /** Those of the next daemon. */
  metrics = noMetrics
  isShuttingDown = (): boolean => false
  /** Resolves when the rules are those of the daemon's present life. */
  rules: Promise<void> = Promise.resolve()
  askedForRules = false
  readonly #options: Partial<KubeletOptions>
  /** That of the present daemon. */
  reporter = this.#newReporter()
  kubelet: Kubelet

  constructor(options: Partial<KubeletOptions> = {}) {
    this.#options = options
    this.kubelet = this.make()
  }

  #newReporter(): LocalReporter {
    return new LocalReporter(testOptions(this.folder).volatileDirectory, silentLogger)
  }

  make(): Kubelet {
    this.reporter = this.#newReporter()
    return createKubelet({
      ...ordinaryMachine,
      copyWithData,
      localReporter: this.reporter,
      lease: this.lease, takeover: this.takeover, transport: this.api, volumeTransport: this.api, runtime: this.runtime, clock: this.clock, logger: reportingLogger(silentLogger), metrics: this.metrics, random: seededRandom(1),
      endpointsWithdrawn: (addresses) => {
        this.withdrawn.push(...addresses)
        this.runtime.calls.push('withdrawn')
        return Promise.resolve()
      },
      preferAddress: (address) => {
        this.runtime.calls.push(`prefer ${address}`)
      },
      rulesInForce: () => {
        this.askedForRules = true
        return this.rules
      },
      waitEndpointOut: () => Promise.resolve(true),
      networkReady: () => this.networkReady,
      isShuttingDown: () => this.isShuttingDown(),
    }, { ...testOptions(this.folder), ...this.#options })
  }

  async start(): Promise<void> {
    this.runtime.addImage('docker.io/library/busybox:latest')
    await this.kubelet.start()
  }

  /** A new daemon in the place of the old one; the runtime goes on. */
  async restart(whileAway: () => Promise<void> = () => Promise.resolve()): Promise<void> {
    await this.kubelet.stop()
    await whileAway()
    this.kubelet = this.make()
    await this.kubelet.start()
  }

  async stop(): Promise<void> {
    await this.kubelet.stop()
    rmSync(this.folder, { recursive: true, force: true })
  }

  async create(name: string, spec: Partial<PodSpec> = {}): Promise<Pod> {
    const body = { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace: 'default' }, spec: { nodeName: 'n1', restartPolicy: 'Always', terminationGracePeriodSeconds: 30, containers: [{ name: 'main', image: 'busybox' }], ...spec } }
    // The path names the kind of the answer.
    return await this.api.send({ method: 'POST', path: '/api/v1/namespaces/default/pods', body }) as Pod
  }

  async pod(name: string): Promise<Pod | undefined> {
    return await this.api.send({ method: 'GET', path: `/api/v1/namespaces/default/pods/${name}` }).catch(() => undefined) as Pod | undefined
  }

  async node(): Promise<Node | undefined> {
    return await this.api.send({ method: 'GET', path: '/api/v1/nodes/n1' }).catch(() => undefined) as Node | undefined
  }

  /** Reasons and messages of all events. */
  async events(): Promise<readonly string[]> {
    const { items } = await this.api.send({ method: 'GET', path: '/api/v1/events' }) as { readonly items: readonly Event[] }
    return items.map(({ reason, message }) => `${reason} ${message}`)
  }

  async delete(name: string, graceSeconds?: number): Promise<void> {
    await this.api.send({ method: 'DELETE', path: `/api/v1/namespaces/default/pods/${name}`, body: graceSeconds === undefined ? {} : { gracePeriodSeconds: graceSeconds } })
  }

  /** Waits until the Pod looks right, letting a little time pass with each look. */
  until(what: string, name: string, holds: (pod: Pod | undefined) => boolean, stepMs = 20): Promise<unknown> {
    return eventually(what, async () => {
      this.clock.advance(stepMs)
      return holds(await this.pod(name))
    }, patienceMs)
  }

  ready(name: string): Promise<unknown> {
    return this.until(`${name} becomes ready`, name, (pod) => pod?.status?.conditions?.some((each) => each.type === 'Ready' && each.status === 'True') === true)
  }
}
