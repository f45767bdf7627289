// The real API server and the real controllers in this process, with a kubelet that only writes statuses, for tests of
// deployments. The image of a Pod says how it fares: `crashing`, `missing` and `slow` as their names say; any other
// gets ready. The Pod of a Job completes instead, unless its image is `lasting`.
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Clock } from '../../../node/base/clock.ts'
import type { Startable } from '../../../node/base/lifecycle.ts'
import { silentLogger } from '../../../node/base/logger.ts'
import { noMetrics } from '../../../node/base/metrics.ts'
import { type Client, createClient } from '../../../node/client/client.ts'
import { ifNotFound } from '../../../node/client/errors.ts'
import { pods } from '../../../node/client/resource-types.ts'
import { createControllers } from '../../../node/controllers/manager.ts'
import { readProject } from '../../../node/deploy/compose/project.ts'
import { convert } from '../../../node/deploy/convert/convert.ts'
import { deploy, type DeployDeps, type Deployed, type DeployOptions } from '../../../node/deploy/rollout/deploy.ts'
import { keyOf, serviceOf } from '../../../node/deploy/rollout/kinds.ts'
import { readObjects } from '../../../node/deploy/rollout/reading.ts'
import { isEqual } from '../../../node/objects/access.ts'
import type { Pod, PodStatus } from '../../../node/objects/generated/core-v1.ts'
import { isPodTerminal } from '../../../node/objects/pods/lifecycle.ts'
import { controllerOf } from '../../../node/objects/pods/owners.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { loopFeatures } from '../../../node/works/loop-features.ts'
import { seededRandom } from '../../../protocol/base/random.ts'
import { ApiFixture } from '../api/api-fixture.ts'
import { HandMembership, HandTakeover, HandWorks } from '../controllers/control-plane.ts'
import { eventually } from '../eventually.ts'
import { ManualClock } from '../manual-clock.ts'
import { ordinaryCluster } from '../ordinary.ts'

/**
 * Time passes on it only by waiting, and each wait takes a moment: a timeout is a number of looks, however busy the
 * machine is.
 */
export function hurriedClock(): Clock {
  let nowMs = Date.now()
  const after: Clock['after'] = (delayMs, run) => {
    const timer = setTimeout(() => {
      nowMs += delayMs
      run()
    }, 5)
    return { cancel: () => clearTimeout(timer) }
  }
  return { wallMs: () => nowMs, bootMs: () => nowMs, after }
}

const imageOf = ({ spec }: Pod): string => spec?.containers[0]?.image ?? ''
const restartsOf = (status: PodStatus | undefined): number => status?.containerStatuses?.[0]?.restartCount ?? 0

function statusOf(pod: Pod, isSlow: boolean): PodStatus {
  const container = {
    name: pod.spec?.containers[0]?.name ?? '',
    image: imageOf(pod),
    imageID: '',
    ready: false,
    restartCount: 0,
  }
  const isJob = controllerOf(pod.metadata)?.kind === 'Job'
  const exitCode = imageOf(pod) === 'crashing' ? 1 : 0
  if (imageOf(pod) === 'missing')
    return {
      phase: 'Pending',
      containerStatuses: [{ ...container, state: { waiting: { reason: 'ImagePullBackOff' } } }],
    }
  if (isSlow) return { phase: 'Running', containerStatuses: [{ ...container, state: { running: {} } }] }
  if (isJob && imageOf(pod) !== 'lasting')
    return {
      phase: exitCode === 0 ? 'Succeeded' : 'Failed',
      containerStatuses: [{ ...container, state: { terminated: { exitCode } } }],
    }
  if (exitCode !== 0) {
    const crash = {
      restartCount: restartsOf(pod.status) + 1,
      state: { waiting: { reason: 'CrashLoopBackOff' } },
      lastState: { terminated: { exitCode } },
    }
    return { phase: 'Running', containerStatuses: [{ ...container, ...crash }] }
  }
  // Ready for long, so that nobody waits for minReadySeconds.
  const conditions = [{ type: 'Ready', status: 'True', lastTransitionTime: '2020-01-01T00:00:00Z' }]
  return { phase: 'Running', conditions, containerStatuses: [{ ...container, ready: true, state: { running: {} } }] }
}

/** What a test may set of a deployment. */
export type Trial = Partial<DeployDeps & DeployOptions> & { readonly profiles?: readonly string[] }

export class DeployBench {
  readonly api: ApiFixture
  readonly client: Client
  /** Of the present project, which `next` begins. */
  namespace = ''
  said: string[] = []
  /** `+web:1` for each Pod that came, `-web:1` for each that went, by service and image. */
  happened: string[] = []
  /** Whether Pods of the image `slow` still take their time. */
  isSlow = true
  readonly #controllers: Startable
  readonly #known = new Map<string, string>()
  #projects = 0
  #rounds = 0
  #kubelet: Promise<void> = Promise.resolve()
  #isOn = true

  private constructor(api: ApiFixture) {
    this.api = api
    this.client = createClient(api.transport())
    this.#controllers = createControllers({
      ...ordinaryCluster,
      features: loopFeatures,
      transport: () => api.controllersTransport(),
      clock: systemClock(),
      logger: silentLogger,
      metrics: noMetrics,
      random: seededRandom(1),
      membership: new HandMembership(new ManualClock()),
      takeover: new HandTakeover(),
      works: new HandWorks(),
      rootCa: api.authority.certificate,
      agreedTimeMs: () => Date.now(),
    })
  }

  static async start(): Promise<DeployBench> {
    const bench = new DeployBench(await ApiFixture.start())
    await bench.#controllers.start()
    bench.#kubelet = bench.#runKubelet()
    return bench
  }

  async stop(): Promise<void> {
    this.#isOn = false
    await this.#kubelet
    await this.#controllers.stop()
    await this.api.stop()
  }

  /** Begins a project with a name of its own. */
  next(): void {
    this.namespace = `shop${++this.#projects}`
    this.said = []
    this.happened = []
    this.isSlow = true
    this.#known.clear()
  }

  get folder(): string {
    return join(this.api.directory, this.namespace)
  }

  /** Puts a file into the project's folder; answers its path. */
  write(name: string, text: string): string {
    const path = join(this.folder, name)
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, text)
    return path
  }

  /** Deploys a compose file with these services. */
  async deploy(services: object, { profiles, timeoutMs, goesBack = true, ...deps }: Trial = {}): Promise<Deployed> {
    this.write('compose.yaml', JSON.stringify({ services, volumes: { data: {} }, networks: { back: {} } }))
    const project = readProject({ folder: this.folder, environment: {}, profiles })
    const say = (line: string): void => void this.said.push(line)
    const explain: DeployDeps['explain'] = ({ service }) => Promise.resolve(say(`why ${service}`))
    const usual = {
      client: this.client,
      clock: hurriedClock(),
      say,
      explain,
      holder: 'ann',
      signal: new AbortController().signal,
    }
    return deploy(convert(project, {}), { ...usual, ...deps }, { timeoutMs, goesBack }).finally(() =>
      this.#seenByKubelet(),
    )
  }

  /** Until `happened` has all that has happened so far. */
  async #seenByKubelet(): Promise<void> {
    const enough = this.#rounds + 2
    await eventually('a whole round of the kubelet', () => this.#rounds >= enough)
  }

  /** Of the project's namespace, without its history and what the cluster puts into each. */
  async keys(): Promise<readonly string[]> {
    return (await readObjects(this))
      .map(keyOf)
      .filter((key) => key !== 'configmap/kube-root-ca.crt' && !/\/shoal-(project|revision-\d+)$/.test(key))
      .toSorted()
  }

  /** The Pods that have not ended, as `service:image`. */
  async running(): Promise<readonly string[]> {
    const { items } = await this.client.resource(pods).list({ namespace: this.namespace })
    return items
      .filter((pod) => !isPodTerminal(pod))
      .map((pod) => `${serviceOf(pod)}:${imageOf(pod)}`)
      .toSorted()
  }

  async #runKubelet(): Promise<void> {
    const api = this.client.resource(pods)
    while (this.#isOn) {
      const { namespace } = this
      const { items } = await api.list({ namespace: namespace || 'default' })
      if (namespace === this.namespace) this.#note(items)
      for (const pod of items.filter((each) => !isPodTerminal(each))) {
        const status = statusOf(pod, imageOf(pod) === 'slow' && this.isSlow)
        if (!isEqual(pod.status?.containerStatuses, status.containerStatuses))
          await api
            .patch(pod.metadata.name ?? '', namespace, { status }, { subresource: 'status' })
            .catch(ifNotFound(undefined))
      }
      this.#rounds++
      await new Promise((resolve) => setTimeout(resolve, 5))
    }
  }

  #note(items: readonly Pod[]): void {
    const present = new Map(items.map((pod) => [pod.metadata.uid ?? '', `${serviceOf(pod)}:${imageOf(pod)}`]))
    for (const [uid, name] of this.#known)
      if (!present.has(uid) && this.#known.delete(uid)) this.happened.push(`-${name}`)
    for (const [uid, name] of present) if (!this.#known.has(uid)) this.happened.push(`+${name}`)
    for (const [uid, name] of present) this.#known.set(uid, name)
  }
}
