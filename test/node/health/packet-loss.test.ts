// A node that sends much of its data again to all other nodes has a symptom, and no other node has.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { setImmediate as turn } from 'node:timers/promises'
import { PacketLossCheck } from '../../../node/health/packet-loss.ts'
import { parseConnections, type Segments } from '../../../node/health/retransmissions.ts'
import { unhealthyAfterMs } from '../../../protocol/health/limits.ts'
import { silentLogger } from '../../../node/base/logger.ts'
import { onOwnMachine, sources } from '../../support/network/own-machine.ts'

/** Segments in one second. */
type Rate = readonly [sent: number, retransmitted: number]
const [clean, lossy, dead, poor]: readonly [Rate, Rate, Rate, Rate] = [
  [4, 0],
  [4, 1.5],
  [0.4, 0.4],
  [20, 1],
]

/** A node with one connection to each other node. */
class Machine {
  isTransferring = false
  leastRoundTripMs = 20
  listings = 0
  readonly #connections = new Map<string, Segments>()
  readonly #check = new PacketLossCheck({
    logger: silentLogger,
    isTransferring: () => this.isTransferring,
    counters: {
      total: () => Promise.resolve(this.#connections.values().reduce((sum, one) => sum + one.retransmitted, 0)),
      connections: () => {
        this.listings++
        return Promise.resolve(new Map(this.#connections))
      },
    },
  })

  /** Returns for how long the symptom has lasted, at each second. */
  async run(seconds: number, ...rates: readonly Rate[]): Promise<readonly number[]> {
    const lasted: number[] = []
    for (let second = 0; second < seconds; second++) {
      for (const [index, [more, again]] of rates.entries()) {
        const peer = `peer-${index}`
        const { sent = 0, retransmitted = 0 } = this.#connections.get(peer) ?? {}
        const counted = { sent: sent + more, retransmitted: retransmitted + again }
        this.#connections.set(peer, { peer, ...counted, leastRoundTripMs: this.leastRoundTripMs })
      }
      lasted.push(this.#check.check(1_000)[0]?.forMs ?? 0)
      await turn()
    }
    return lasted
  }
}

describe('health / packet loss', () => {
  it('loss on the paths to all nodes is reported within 30 s, also beside a dead node, and ends with it', async () => {
    for (const rates of [
      [lossy, lossy],
      [lossy, lossy, dead],
    ]) {
      const machine = new Machine()
      await machine.run(600, clean, clean)
      ok(Math.max(...(await machine.run(30, ...rates))) >= unhealthyAfterMs)
      equal((await machine.run(11, clean, clean)).at(-1), 0)
    }
  })

  for (const [name, rates] of Object.entries({
    'one path of two': [lossy, clean],
    'the only path': [lossy],
    'the path to the only live node': [lossy, dead],
    'a few percent on all paths': [poor, poor],
  })) {
    it(`loss of ${name} is no symptom`, async () => {
      equal(Math.max(...(await new Machine().run(120, ...rates))), 0)
    })
  }

  it('loss in a LAN is reported within 40 s whenever it begins, however busy the node is', async () => {
    const busy: Rate = [2_000, 2]
    for (let seconds = 30; seconds < 60; seconds++) {
      const machine = new Machine()
      machine.isTransferring = true
      machine.leastRoundTripMs = 0.3
      await machine.run(seconds, busy, busy)
      ok(Math.max(...(await machine.run(40, lossy, lossy))) >= unhealthyAfterMs, `after ${seconds} s`)
    }
  })

  it('loss during a transfer over a home line is no symptom', async () => {
    const machine = new Machine()
    machine.isTransferring = true
    equal(Math.max(...(await machine.run(120, lossy, lossy))), 0)
  })

  it('an outage of some seconds is not reported', async () => {
    const machine = new Machine()
    await machine.run(8, clean, clean)
    await machine.run(8, [3, 3], [3, 3])
    ok(Math.max(...(await machine.run(60, clean, clean))) < unhealthyAfterMs)
  })

  it('starts no program while nothing is lost', async () => {
    const machine = new Machine()
    await machine.run(120, clean, clean)
    equal(machine.listings, 0)
  })

  it('knows a node by any of its addresses, and leaves strangers out', () => {
    const addresses = ['/ip4/10.214.0.2/tcp/7447']
    const endpoints = ['/ip4/192.0.2.2/tcp/7447']
    const counters = 'data_segs_out:9 bytes_retrans:70 retrans:1/4 minrtt:0.25'
    const listed = `0  0  [::ffff:192.0.2.1]:7447  [::ffff:192.0.2.2]:4000 ${counters}
0  0  192.0.2.1:7447  192.0.2.9:4000 cubic data_segs_out:9\n`
    const found = parseConnections(listed, [{ peer: 'b', name: 'b', role: 'peer', zone: '', addresses, endpoints }])
    deepEqual([...found.values()], [{ peer: 'b', sent: 9, retransmitted: 4, leastRoundTripMs: 0.25 }])
  })

  it('reads the counters of a real kernel', function () {
    this.timeout(60_000)
    const counted = onOwnMachine(`
      import { once } from 'node:events'
      import { connect, createServer } from 'node:net'
      import { retransmissionCounters } from '${sources}/health/retransmissions.ts'
      const counters = retransmissionCounters(() => [{ peer: 'b', addresses: ['/ip4/127.0.0.2/tcp/7447'] }])
      const server = createServer().listen(7447, '127.0.0.2')
      const client = connect({ host: '127.0.0.2', port: 7447, localAddress: '127.0.0.1' })
      const [accepted] = await once(server, 'connection')
      sh("nft 'table ip loss { chain in { type filter hook input priority 0; tcp dport 7447 drop; }; }'")
      await new Promise((resolve) => client.write('lost', resolve))
      sh('nft delete table ip loss')
      await once(accepted, 'data')
      const [{ peer, sent, retransmitted, leastRoundTripMs }, ...more] = (await counters.connections()).values()
      const isAll = retransmitted === await counters.total()
      answer([peer, sent - retransmitted, retransmitted > 0, isAll, Number.isFinite(leastRoundTripMs), more])`)
    deepEqual(counted, ['b', 1, true, true, true, []])
  })
})
