// A cluster in one process for `shoal why`: the real API server, controllers, scheduler and kubelet, on a fake runtime.
// So the objects that are explained are those that the product writes. The Node n1 runs Pods; n2 is only an object, and
// tainted.
import { ok } from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { loadAll } from 'js-yaml'
import type { Startable } from '../../../../node/base/lifecycle.ts'
import { silentLogger } from '../../../../node/base/logger.ts'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { createClient } from '../../../../node/client/client.ts'
import { createControllers } from '../../../../node/controllers/manager.ts'
import { copyWithData } from '../../../../node/copies/api.ts'
import { createPrivateKeyPem } from '../../../../node/identity/ca.ts'
import { createCsr, issueCertificate } from '../../../../node/identity/certificates.ts'
import type { KeyedCertificate } from '../../../../node/identity/ca.ts'
import { createKubelet } from '../../../../node/kubelet/kubelet.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { createScheduler } from '../../../../node/scheduler/scheduler.ts'
import { loopFeatures } from '../../../../node/works/loop-features.ts'
import { seededRandom } from '../../../../protocol/base/random.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { TestCommand } from '../../../support/cli/command.ts'
import type { Ran } from '../../../support/cli/command.ts'
import { HandLease, HandTakeover, HandWorks } from '../../../support/controllers/control-plane.ts'
import { eventually } from '../../../support/eventually.ts'
import { FakeRuntime } from '../../../support/kubelet/fake-runtime.ts'
import { testOptions } from '../../../support/kubelet/kubelet-bench.ts'
import { ordinaryCluster, ordinaryMachine } from '../../../support/ordinary.ts'

interface Manifest {
  readonly apiVersion: string
  readonly kind: string
  readonly metadata: { readonly name: string; readonly namespace?: string }
}

const withoutNamespace = new Set(['IngressClass', 'Namespace', 'Node', 'StorageClass', 'CustomResourceDefinition'])

const resourceOf = (kind: string): string =>
  `${kind
    .toLowerCase()
    .replace(/([^a])y$/, '$1ie')
    .replace(/ss$/, 'sse')}s`

export class SmallCluster {
  readonly api: ApiFixture
  readonly #command = new TestCommand()
  readonly #parts: Startable[] = []

  private constructor(api: ApiFixture) {
    this.api = api
  }

  static async start(): Promise<SmallCluster> {
    const cluster = new SmallCluster(await ApiFixture.start())
    await cluster.#run()
    return cluster
  }

  get client(): ReturnType<typeof createClient> {
    return createClient(this.api.transport())
  }

  async #run(): Promise<void> {
    const clock = systemClock()
    const transport = this.api.transport()
    const common = {
      clock,
      logger: silentLogger,
      metrics: noMetrics,
      random: seededRandom(1),
      takeover: new HandTakeover(),
    }
    const members = ['n1', 'n2'].map((name) => ({ name, peerId: name, state: 'alive' as const, sinceMs: 0 }))
    const works = {
      ...common,
      transport: () => this.api.controllersTransport(),
      membership: { members: () => members, onChange: () => () => undefined },
      works: new HandWorks(),
    }
    const runtime = new FakeRuntime(clock)
    runtime.addImage('docker.io/library/busybox:1')
    runtime.exec = (_, [program]) =>
      Promise.resolve({
        stdout: new Uint8Array(),
        stderr: Buffer.from('no database'),
        exitCode: program === 'false' ? 1 : 0,
      })
    const network = {
      endpointsWithdrawn: () => Promise.resolve(),
      preferAddress: () => undefined,
      rulesInForce: () => Promise.resolve(),
      waitEndpointOut: () => Promise.resolve(true),
      networkReady: () => true,
    }
    const options = {
      ...testOptions(this.api.directory),
      addresses: ['192.0.2.1'],
      capacity: { cpu: '2', memory: '4Gi' },
    }
    this.#parts.push(
      createKubelet(
        {
          ...ordinaryMachine,
          copyWithData,
          ...common,
          ...network,
          lease: new HandLease(),
          transport,
          volumeTransport: transport,
          runtime,
        },
        options,
      ),
      createControllers({
        ...ordinaryCluster,
        features: loopFeatures,
        ...works,
        rootCa: this.api.authority.certificate,
        agreedTimeMs: () => clock.wallMs(),
      }),
      createScheduler({ ...works, features: loopFeatures }),
    )
    await this.apply(
      '',
      '{apiVersion: v1, kind: Node, metadata: {name: n2}, spec: {taints: [{key: only, value: few, effect: NoSchedule}]}}',
    )
    await this.patch('/api/v1/nodes/n2/status', {
      status: {
        addresses: [{ type: 'InternalIP', address: '192.0.2.2' }],
        conditions: [{ type: 'Ready', status: 'True' }],
      },
    })
    for (const part of this.#parts) await part.start()
  }

  /** Makes a namespace in which Pods can be made, with these objects. */
  async fill(namespace: string, yaml: string): Promise<void> {
    await this.apply('', `{apiVersion: v1, kind: Namespace, metadata: {name: ${namespace}}}`)
    const account = { method: 'GET', path: `/api/v1/namespaces/${namespace}/serviceaccounts` } as const
    await eventually('its service account', async () =>
      JSON.stringify(await this.api.transport().send(account)).includes('"default"'),
    )
    await this.apply(namespace, yaml)
  }

  async apply(namespace: string, yaml: string): Promise<void> {
    for (const body of loadAll(yaml).filter((one): one is Manifest => one !== null)) await this.create(namespace, body)
  }

  async create(namespace: string, body: Manifest): Promise<void> {
    const root = body.apiVersion === 'v1' ? '/api/v1' : `/apis/${body.apiVersion}`
    const within = withoutNamespace.has(body.kind) ? '' : `/namespaces/${namespace}`
    const path = `${root}${within}/${resourceOf(body.kind)}/${body.metadata.name}`
    await this.api.transport().send({
      method: 'PATCH',
      path,
      query: { fieldManager: 'test', force: 'true' },
      contentType: 'application/apply-patch+yaml',
      body,
    })
  }

  async patch(path: string, body: object): Promise<void> {
    await this.api.transport().send({ method: 'PATCH', path, contentType: 'application/merge-patch+json', body })
  }

  async delete(path: string): Promise<void> {
    await this.api.transport().send({ method: 'DELETE', path })
  }

  /** A certificate of the cluster's own authority, made `ageDays` ago for 30 days. */
  async certificate(host: string, ageDays = 0): Promise<KeyedCertificate> {
    const privateKey = createPrivateKeyPem()
    const request = {
      commonName: host,
      organizations: [],
      csr: await createCsr(privateKey),
      names: [{ type: 'dns', value: host }],
      days: 30,
      usage: 'server',
    } as const
    return {
      privateKey,
      certificate: await issueCertificate(this.api.authority, request, Date.now() - ageDays * 86_400_000),
    }
  }

  async tlsSecret(namespace: string, name: string, { certificate, privateKey }: KeyedCertificate): Promise<void> {
    const secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name },
      type: 'kubernetes.io/tls',
      data: { 'tls.crt': btoa(certificate), 'tls.key': btoa(privateKey) },
    }
    await this.create(namespace, secret)
  }

  /** The flags with which the command is somebody who may view one namespace. */
  async viewerOf(namespace: string): Promise<readonly string[]> {
    const role = '{apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}'
    await this.apply(
      namespace,
      `{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: viewer}, roleRef: ${role}, subjects: [{kind: User, name: ${namespace}-viewer}]}`,
    )
    const file = join(this.api.directory, `${namespace}.config`)
    writeFileSync(file, this.api.kubeconfig(await this.api.user(`${namespace}-viewer`, [])))
    return ['--kubeconfig', file]
  }

  why(...args: readonly string[]): Promise<Ran> {
    return this.#command.run('why', '--kubeconfig', join(this.api.directory, 'config'), ...args)
  }

  /** Waits until `shoal why` with these arguments says so. */
  says(args: readonly string[], wanted: RegExp): Promise<string> {
    return saysSoon(async () => {
      const { status, out, err } = await this.why(...args)
      return status === 0 ? out : [`status ${status}`, ...err]
    }, wanted)
  }

  async stop(): Promise<void> {
    for (const part of this.#parts) await part.stop()
    await this.#command.end()
    await this.api.stop()
  }
}

/** Asks until the lines match, and fails with the last ones. */
export async function saysSoon(
  ask: () => Promise<readonly string[]>,
  wanted: RegExp,
  withinMs = 30_000,
): Promise<string> {
  let text = ''
  await eventually('the answer', async () => wanted.test((text = (await ask()).join('\n'))), withinMs).catch(
    (error: unknown) => {
      ok(false, `${String(error)}: wanted ${wanted}, and it said:\n${text}`)
    },
  )
  return text
}

/** A Pod with the label `app`, and more of its container. */
export const pod = (name: string, container = '', spec = ''): string =>
  `---\n{apiVersion: v1, kind: Pod, metadata: {name: ${name}, labels: {app: ${name}}}, spec: {containers: [{name: c, image: 'busybox:1', ${container}}], ${spec}}}\n`

/** A Deployment whose Pods have the label `app`. */
export const deployment = (name: string, replicas: number, container = ''): string => `---
apiVersion: apps/v1
kind: Deployment
metadata: {name: ${name}}
spec:
  replicas: ${replicas}
  selector: {matchLabels: {app: ${name}}}
  template: {metadata: {labels: {app: ${name}}}, spec: {containers: [{name: c, image: 'busybox:1', ${container}}]}}
`

/** A Service with the port 80. */
export const service = (name: string, app = name, port = '', spec = ''): string =>
  `---\n{apiVersion: v1, kind: Service, metadata: {name: ${name}}, spec: {selector: {app: ${app}}, ports: [{port: 80, ${port}}], ${spec}}}\n`

interface IngressWishes {
  readonly path?: string
  readonly port?: number
  readonly spec?: string
  readonly annotations?: string
}

/** An Ingress with one rule. */
export const ingress = (
  name: string,
  host: string,
  to: string,
  { path = '/', port = 80, spec = '', annotations = '' }: IngressWishes = {},
): string => `---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: ${name}, annotations: {${annotations}}}
spec: {rules: [{host: ${host}, http: {paths: [{path: '${path}', pathType: ImplementationSpecific, backend: {service: {name: ${to}, port: {number: ${port}}}}}]}}], ${spec}}
`

/** A container that never gets ready. */
export const unready = 'readinessProbe: {exec: {command: ["false"]}}'
