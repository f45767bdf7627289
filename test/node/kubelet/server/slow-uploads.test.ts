// An image may be longer on its way to another peer than Node lets a request be.
import { deepEqual } from 'node:assert/strict'
import { request } from 'node:https'
import { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { silentLogger } from '../../../../node/base/logger.ts'
import { KubeletServer } from '../../../../node/kubelet/server/server.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { FakeRuntime } from '../../../support/kubelet/fake-runtime.ts'
import { restoreRequests, shortenRequests, slowly } from '../../../support/network/short-requests.ts'
import { testCertificates } from '../../../support/identity/test-certificates.ts'

describe('kubelet / server / slow uploads', () => {
  before(shortenRequests)
  after(restoreRequests)

  it('are taken, however long they come', async () => {
    const certificates = await testCertificates()
    const clock = systemClock()
    let loaded = ''
    const nothing = (): Promise<string> => Promise.resolve('')
    const server = new KubeletServer(
      {
        access: { refusal: () => Promise.resolve(undefined) },
        runtime: new FakeRuntime(clock),
        clock,
        logger: silentLogger,
        metrics: { text: nothing },
        waitEndpointOut: () => Promise.resolve(true),
        pods: () => [],
        logFolder: () => '',
        pastUse: () => ({ spanMs: 0, node: [], pods: {} }),
        stats: () => ({
          nodeName: 'n1',
          node: { atMs: 0, windowMs: 1, cpuNanos: 0, cpuNanoCores: 0, memoryBytes: 0 },
          containers: [],
        }),
        containerMetrics: nothing,
        probeMetrics: () => '',
        healthMetrics: () => '',
        volumes: {
          archive: () => Promise.reject(new TypeError('no volume')),
          replace: () => Promise.resolve(),
          revert: () => Promise.resolve(0),
        },
        archiveOf: () => Promise.resolve(undefined),
        packageFile: () => undefined,
        images: {
          partOf: () => Promise.resolve(undefined),
          holdings: () => Promise.resolve({ architecture: '', images: [] }),
          take: () => Promise.resolve(),
        },
        loadImage: async (archive) => {
          loaded = await text(archive)
        },
      },
      { port: 0, listenAddress: '127.0.0.1', certificates: certificates.server },
    )
    await server.start()
    const outgoing = request({
      host: '127.0.0.1',
      port: server.port(),
      method: 'POST',
      path: '/shoal/images',
      ...certificates.admin,
      agent: false,
    })
    const status = new Promise<number | string>((resolve) =>
      outgoing
        .on('response', (response) => resolve(response.resume().statusCode ?? 0))
        .on('error', ({ message }) => resolve(message)),
    )
    Readable.from(slowly('archive')).pipe(outgoing)
    deepEqual([await status, loaded], [200, 'archive'])
    await server.stop()
  })
})
