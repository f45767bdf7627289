// The kubelet with no more than a node's own rights, on the real API: Pods that use all that a Pod may refer to start,
// run and end, and nothing that the kubelet asks is refused.
import { deepEqual } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../node/base/logger.ts'
import { noMetrics } from '../../node/base/metrics.ts'
import { createClient } from '../../node/client/client.ts'
import { ApiError, ifNotFound } from '../../node/client/errors.ts'
import {
  configMaps,
  persistentVolumeClaims,
  persistentVolumes,
  pods,
  secrets,
} from '../../node/client/resource-types.ts'
import type { ApiRequest, Transport } from '../../node/client/types.ts'
import { copyWithData } from '../../node/copies/api.ts'
import { createKubelet } from '../../node/kubelet/kubelet.ts'
import type { Kubelet } from '../../node/kubelet/types.ts'
import { isPodReady } from '../../node/objects/pods/lifecycle.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { seededRandom } from '../../protocol/base/random.ts'
import { ApiFixture } from '../support/api/api-fixture.ts'
import { HandLease, HandTakeover } from '../support/controllers/control-plane.ts'
import { eventually } from '../support/eventually.ts'
import { FakeRuntime } from '../support/kubelet/fake-runtime.ts'
import { testOptions } from '../support/kubelet/kubelet-bench.ts'
import { ordinaryMachine } from '../support/ordinary.ts'

describe('integration / a kubelet has what it needs from the rights of a node', function () {
  this.timeout(60_000)
  const folder = mkdtempSync(join(tmpdir(), 'shoal-node-rights-'))
  const refusals: string[] = []
  const clock = systemClock()
  const runtime = new FakeRuntime(clock)
  let fixture: ApiFixture
  let kubelet: Kubelet

  /** Notes what is refused. */
  const noting = (transport: Transport): Transport => {
    const note =
      ({ method, path }: ApiRequest) =>
      (error: unknown): never => {
        if (error instanceof ApiError && error.code === 403) refusals.push(`${method} ${path}: ${error.message}`)
        throw error
      }
    return {
      send: (request, signal) => transport.send(request, signal).catch(note(request)),
      watch: async function* (request, signal) {
        try {
          yield* transport.watch(request, signal)
        } catch (error) {
          note(request)(error)
        }
      },
    }
  }

  before(async () => {
    fixture = await ApiFixture.start()
    runtime.addImage('docker.io/library/busybox:latest')
    kubelet = createKubelet(
      {
        ...ordinaryMachine,
        copyWithData,
        lease: new HandLease(),
        takeover: new HandTakeover(),
        transport: noting(
          fixture.server.transport({ name: 'system:node:n1', groups: ['system:nodes', 'system:authenticated'] }),
        ),
        volumeTransport: fixture.transport(),
        runtime,
        clock,
        logger: silentLogger,
        metrics: noMetrics,
        random: seededRandom(1),
        endpointsWithdrawn: () => Promise.resolve(),
        rulesInForce: () => Promise.resolve(),
        waitEndpointOut: () => Promise.resolve(true),
        networkReady: () => true,
      },
      testOptions(folder),
    )
    await kubelet.start()
  })

  after(async () => {
    await kubelet.stop()
    await fixture.stop()
    rmSync(folder, { recursive: true, force: true })
  })

  it('from the first start to the last trace of a Pod', async () => {
    const client = createClient(fixture.transport())
    const data = join(folder, 'shared')
    mkdirSync(data)
    const metadata = (name: string): { readonly name: string; readonly namespace: string } => ({
      name,
      namespace: 'default',
    })
    await client.resource(secrets).create({ metadata: metadata('password'), stringData: { word: 'first' } })
    await client.resource(secrets).create({ metadata: metadata('registry'), type: 'Opaque' })
    for (const name of ['settings', 'kube-root-ca.crt'])
      await client.resource(configMaps).create({ metadata: metadata(name), data: { 'ca.crt': 'x' } })
    const size = { storage: '1Gi' }
    const claim = await client.resource(persistentVolumeClaims).create({
      metadata: { ...metadata('data'), annotations: { 'pv.kubernetes.io/bind-completed': 'yes' } },
      spec: {
        accessModes: ['ReadWriteOnce'],
        resources: { requests: size },
        storageClassName: '',
        volumeName: 'shelf',
      },
    })
    await client.resource(persistentVolumes).create({
      metadata: { name: 'shelf' },
      spec: {
        capacity: size,
        accessModes: ['ReadWriteOnce'],
        hostPath: { path: data },
        storageClassName: '',
        claimRef: { kind: 'PersistentVolumeClaim', ...metadata('data'), uid: claim.metadata.uid },
      },
    })
    await client
      .resource(persistentVolumeClaims)
      .patch(
        'data',
        'default',
        { status: { phase: 'Bound', accessModes: ['ReadWriteOnce'], capacity: size } },
        { subresource: 'status' },
      )
    const volumes = [
      { name: 'secret', secret: { secretName: 'password' } },
      { name: 'settings', configMap: { name: 'settings' } },
      { name: 'data', persistentVolumeClaim: { claimName: 'data' } },
    ]
    const env = [{ name: 'WORD', valueFrom: { secretKeyRef: { name: 'password', key: 'word' } } }]
    // A Pod that must be unique is claimed as well.
    const ownerReferences = [{ apiVersion: 'apps/v1', kind: 'StatefulSet', name: 'web', uid: 'x', controller: true }]
    await client.resource(pods).create({
      metadata: { ...metadata('web'), ownerReferences },
      spec: {
        nodeName: 'n1',
        terminationGracePeriodSeconds: 0,
        imagePullSecrets: [{ name: 'registry' }],
        volumes,
        containers: [
          {
            name: 'main',
            image: 'busybox',
            env,
            envFrom: [{ configMapRef: { name: 'settings' } }],
            volumeMounts: volumes.map(({ name }) => ({ name, mountPath: `/${name}` })),
          },
        ],
      },
    })
    await eventually(
      'the Pod is ready',
      async () => isPodReady(await client.resource(pods).get('web', 'default')),
      30_000,
    )
    deepEqual(
      [...runtime.configs.values()].flatMap(({ envs }) => envs.filter(({ key }) => key === 'WORD')),
      [{ key: 'WORD', value: 'first' }],
    )
    await client.resource(pods).delete('web', 'default')
    await eventually(
      'the Pod is gone',
      async () => (await client.resource(pods).get('web', 'default').catch(ifNotFound(undefined))) === undefined,
      30_000,
    )
    deepEqual(refusals, [])
  })
})
