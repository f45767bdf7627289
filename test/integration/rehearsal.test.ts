// A real peer that rehearses a restore makes no backup on request, and sends nothing to the original's receivers.
// test/node/works/run-works.test.ts has what it would do by itself.
import { equal, match, rejects } from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:http'
import { Readable } from 'node:stream'
import type { Clock } from '../../node/base/clock.ts'
import { silentLogger } from '../../node/base/logger.ts'
import { secrets } from '../../node/client/resource-types.ts'
import { SharedObjects } from '../../node/client/shared-objects.ts'
import { setRehearsal } from '../../node/control/restoring/takeover.ts'
import { controlRoutes } from '../../node/control/routes.ts'
import { roundMs } from '../../node/notify/model/limits.ts'
import { receiverNamespace, receiverPrefix, receiverSecretType } from '../../node/notify/model/receivers.ts'
import { monitorOf } from '../../node/notify/of-peer.ts'
import { revealing } from '../../node/peer/keys/secrets-at-rest.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { required } from '../../protocol/base/assert.ts'
import { eventually } from '../support/eventually.ts'
import { reservePort } from '../support/network/ports.ts'
import { NodeBench } from './guards/benches/node.ts'

describe('rehearsal', function () {
  this.timeout(120_000)
  let bench: NodeBench
  before(() => (bench = new NodeBench()).start())
  beforeEach(() => setRehearsal(bench.client, { made: '', endpoints: [], hosts: [], tasks: [] }))
  after(() => bench.stop())

  function call(route: keyof typeof controlRoutes, body: object): Promise<unknown> {
    const run = required(bench.api.routes[controlRoutes[route].name], route)
    return run({ argument: '', query: new URLSearchParams(), body: async () => body, stream: Readable.from([]) })
  }

  it('makes no backup, and takes no policy', async () => {
    for (const route of ['backup', 'backupWithVolumes', 'scheduleBackups', 'backUpNow'] as const)
      await rejects(call(route, { fields: {} }), /is a rehearsal/, route)
  })

  it('sends no ping before it is promoted', async () => {
    let pings = 0
    const port = await reservePort()
    await using receiver = createServer((_request, response) => response.end(String(pings++))).listen(port, '127.0.0.1')
    await once(receiver, 'listening')
    await bench.client.resource(secrets).create({
      metadata: { namespace: receiverNamespace, name: `${receiverPrefix}watch` },
      type: receiverSecretType,
      stringData: { type: 'ping', url: `http://127.0.0.1:${port}/` },
    })
    let rounds = 0
    const real = systemClock()
    const after: Clock['after'] = (ms, run) => {
      const isRound = Math.abs(ms - roundMs) <= 1000
      if (isRound) rounds++
      return real.after(isRound ? 50 : ms, run)
    }
    const { store, peer } = bench.self
    const monitor = monitorOf({
      store: revealing(store, () => peer.keys.dataKey()),
      peer,
      clock: { ...real, after },
      logger: silentLogger,
      objects: new SharedObjects(),
      dataDirectory: bench.cluster.root,
      location: { examine: async () => ({ findings: [] }) },
      network: { examine: async () => [] },
    })
    await monitor.start()
    try {
      await eventually('some rounds', () => rounds > 4, 60_000)
      match(JSON.stringify(await call('testReceiver', { name: 'watch' })), /is a rehearsal/)
      equal(pings, 0)
      await call('promote', {})
      await eventually('a ping', () => pings > 0, 60_000)
    } finally {
      await monitor.stop()
    }
  })
})
