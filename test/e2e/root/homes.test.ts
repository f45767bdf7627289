// The networks of `shoal up --homes`, with plain UDP and TCP: each kind of router behaves as named, and each fault does
// what it says. That a datagram was dropped shows when one that was sent after it has arrived.
import { deepEqual, doesNotMatch, equal, match, notEqual, ok, rejects } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { get } from 'node:http'
import { yardLayout } from '../../../node/cli/machines/layout.ts'
import { goodLine } from '../../../node/cli/machines/line-quality.ts'
import { required } from '../../../protocol/base/assert.ts'
import { run } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { Homes, internet, type Where } from '../../support/clusters/homes.ts'
import { type Endpoint, UdpSocket } from './udp-socket.ts'

const [server, cone, restricted, neighbour, careless, symmetric, noUdp] = [
  'peer-1',
  'peer-2',
  'peer-3',
  'peer-4',
  'peer-5',
  'peer-6',
  'peer-7',
]
const port = 5_000
const strangerAt = { address: internet.seenByHomes, port: 5_001 }

describe('e2e / homes', function () {
  this.timeout(60_000)
  let homes: Homes
  /** A client on the Internet. */
  let stranger: UdpSocket
  const sockets = new Map<string, UdpSocket>()
  const on = (name: string): UdpSocket => required(sockets.get(name), name)
  const publicEnd = (name: string): Endpoint => ({ address: homes.publicAddress(name), port })
  const lanEnd = (name: string): Endpoint => ({ address: homes.lanAddress(name), port })
  /** The machine's socket, as the server sees it. */
  const mapping = (name: string): Promise<Endpoint> => on(server).source(on(name).send(publicEnd(server)))
  const pings = async (name: string, address: string): Promise<boolean> =>
    (await homes.run({ machine: name }, 'ping', '-c1', '-W0.3', address)).status === 0
  const reaches = (name: string, address: string): Promise<boolean> =>
    eventually(`an answer from ${address} to ${name}`, () => pings(name, address))
  const card = (name: string): Promise<string> =>
    homes.cluster.inside(name, 'ip', '-4', '-brief', 'addr', 'show', 'scope', 'global')

  async function machine(...args: readonly string[]): Promise<string> {
    const { status, stdout, stderr } = await homes.cluster.shoal('machine', ...args)
    equal(status, 0, stderr)
    return stdout
  }

  /** Waits until what `from` has sent so far has left it, and has passed the routers. */
  async function passed(from: UdpSocket): Promise<void> {
    await on(server).source(from.send(publicEnd(server)))
  }

  /** Whether a datagram of `from` to `to` arrives at the machine. */
  async function arrives(from: UdpSocket, to: Endpoint, name: string, options = {}): Promise<boolean> {
    const text = from.send(to, options)
    await passed(from)
    await on(name).source(on(server).send(await mapping(name)))
    return on(name).has(text)
  }

  /** An HTTP server on a machine that answers with the client's address. */
  async function serve(where: Where, httpPort = 8080): Promise<void> {
    const script = `http.createServer((q, s) => s.end(q.socket.remoteAddress)).listen(${httpPort}, '0.0.0.0', () => console.log('ready'))`
    const child = await homes.start(where, process.execPath, '-e', script)
    await new Promise((resolve) => child.stdout.once('data', resolve))
  }

  before(async function () {
    this.timeout(180_000)
    homes = await Homes.up(['public', 'cone', 'restricted', 'same', 'careless', 'symmetric', 'no-udp'], '--apart')
    stranger = await UdpSocket.open(homes, 'internet', strangerAt.port)
    await Promise.all(
      homes.cluster.names.map(async (name) => sockets.set(name, await UdpSocket.open(homes, { machine: name }, port))),
    )
  })
  after(() => homes?.purge())

  it('each machine has one address, no daemon is told it, and the host has no route to any', async () => {
    match(await card(server), /^eth0\S* +UP +198\.51\.100\.1\/24 *\n$/)
    for (const name of [cone, restricted]) match(await card(name), /^eth0\S* +UP +192\.168\.1\.2\/24 *\n$/)
    equal(homes.lanAddress(neighbour), '192.168.1.3')
    for (const name of [server, cone])
      doesNotMatch(readFileSync(homes.cluster.local.machine(name).init, 'utf8'), /'--address'/)
    doesNotMatch(
      (await run('ip', ['route', 'show', 'table', 'all'])).stdout,
      /198\.51\.100|203\.0\.113|192\.168\.1\.|198\.18\./,
    )
  })

  it('the demo refuses such a cluster at once', async () => {
    const { status, stderr } = await homes.cluster.shoal('demo')
    equal(status, 2)
    match(stderr, /because it uses --homes/)
  })

  it('the machines reach the host; the host reaches them, by a link that they cannot use', async () => {
    const { local } = homes.cluster
    for (const name of [server, cone]) await reaches(name, `10.213.${local.config.subnet}.253`)
    await Promise.all([serve({ machine: server }), serve({ machine: restricted })])
    equal((await local.fetch(homes.publicAddress(server), 8080, '/', 10_000)).body, internet.seenByPublic)
    equal((await local.fetch(homes.cluster.address(restricted), 8080, '/', 10_000)).body, '192.168.1.1')
    deepEqual(await Promise.all([server, cone].map((name) => pings(name, homes.cluster.address(restricted)))), [
      false,
      false,
    ])
  })

  it('a full cone opens a mapped port to anybody, and no other', async () => {
    const mapped = await mapping(cone)
    deepEqual(mapped, { address: '203.0.113.1', port })
    equal(await arrives(stranger, mapped, cone), true)
    const silent = await UdpSocket.open(homes, { machine: cone }, port + 2)
    const text = stranger.send({ ...mapped, port: port + 2 })
    await passed(stranger)
    await silent.source(stranger.send(await on(server).source(silent.send(publicEnd(server)))))
    equal(silent.has(text), false)
  })

  it('a restricted router has one mapping for all ends, and lets in only those that were spoken to', async () => {
    for (const name of [restricted, neighbour]) {
      const mapped = await mapping(name)
      equal(await arrives(stranger, mapped, name), false)
      deepEqual(await stranger.source(on(name).send(strangerAt)), mapped)
      equal(await arrives(stranger, mapped, name), true)
    }
  })

  it('a careless router loses the port to an unasked packet', async () => {
    const mapped = await mapping(careless)
    equal(await arrives(stranger, mapped, careless), false)
    notEqual((await stranger.source(on(careless).send(strangerAt))).port, mapped.port)
  })

  it('a packet with TTL 2 opens its own router and dies before the other', async () => {
    await homes.restartRouter(careless)
    on(restricted).send(publicEnd(careless), { ttl: 2 })
    await passed(on(restricted))
    deepEqual(await on(restricted).source(on(careless).send(publicEnd(restricted))), publicEnd(careless))
    equal(await arrives(on(restricted), publicEnd(cone), cone, { ttl: 3 }), false)
    equal(await arrives(on(restricted), publicEnd(cone), cone, { ttl: 4 }), true)
  })

  it('a symmetric router takes a port for each end', async () => {
    const mapped = await mapping(symmetric)
    equal(await arrives(stranger, mapped, symmetric), false)
    const others = [
      await stranger.source(on(symmetric).send(strangerAt)),
      await on(cone).source(on(symmetric).send(publicEnd(cone))),
    ]
    // Two of three random ports may be the same.
    ok(others.some((other) => other.port !== mapped.port))
  })

  it('no-udp lets TCP out, and no UDP', async () => {
    const text = on(noUdp).send(publicEnd(server))
    await on(noUdp).source(on(noUdp).send(lanEnd(noUdp)))
    const { stdout } = await homes.run(
      { machine: noUdp },
      'sh',
      '-c',
      `printf 'GET / HTTP/1.0\\r\\n\\r\\n' | socat -t5 - TCP:${homes.publicAddress(server)}:8080`,
    )
    ok(stdout.endsWith(homes.publicAddress(noUdp)), stdout)
    equal(on(server).has(text), false)
  })

  it('a router that restarts forgets its flows, and one that is readdressed has another address', async () => {
    equal(await arrives(stranger, publicEnd(restricted), restricted), true)
    await homes.restartRouter(restricted)
    equal(await arrives(stranger, publicEnd(restricted), restricted), false)
    match(
      await machine('router', restricted, 'readdress'),
      /peer-3 is 192\.168\.1\.2 in home 2, behind the router 203\.0\.113\.100 \(restricted\)/,
    )
    equal((await mapping(neighbour)).address, '203.0.113.100')
    match(
      (await homes.run({ routerOf: restricted }, 'ip', '-4', '-brief', 'addr', 'show', 'wan')).stdout,
      /UP +203\.0\.113\.100\/32 *\n$/,
    )
    await rejects(homes.restartRouter(server), /it is not in a home/)
  })

  it('a line that is down cuts off the home, whose machines still reach each other', async () => {
    await homes.setLine(restricted, false)
    equal(await pings(neighbour, homes.publicAddress(server)), false)
    await on(neighbour).source(on(restricted).send(lanEnd(neighbour)))
    await homes.setLine(restricted, true)
    await reaches(neighbour, homes.publicAddress(server))
  })

  it('a narrow line drops long packets and fragments both ways, and tells nobody', async () => {
    const mapped = await mapping(cone)
    await machine('line', cone, '--mtu', '1400')
    const headerBytes = 28
    for (const [bytes, fits] of [
      [1_400, true],
      [1_401, false],
      [1_600, false],
    ] as const) {
      equal(await arrives(on(server), mapped, cone, { bytes: bytes - headerBytes }), fits, `${bytes} in`)
      const text = on(cone).send(publicEnd(server), { bytes: bytes - headerBytes })
      await passed(on(cone))
      equal(on(server).has(text), fits, `${bytes} out`)
    }
    doesNotMatch(await homes.cluster.inside(cone, 'ip', 'route', 'get', homes.publicAddress(server)), /mtu/)
    await homes.shapeLine(cone, goodLine)
    equal(await arrives(on(server), mapped, cone, { bytes: 1_600 }), true)
  })

  it('a bad line delays and loses packets, also that of a public machine', async () => {
    for (const name of [cone, server]) {
      await homes.shapeLine(name, { delayMs: 100, lossPercent: 30 })
      // Whoever asks by ARP anew must not find a way past the line.
      await homes.run(name === server ? { machine: name } : { routerOf: name }, 'ip', 'neigh', 'flush', 'all')
      const { stdout } = await homes.run(
        { machine: name },
        'ping',
        '-q',
        '-c60',
        '-i0.002',
        '-W2',
        internet.seenByHomes,
      )
      ok(Number(/= ([\d.]+)\//.exec(stdout)?.[1]) >= 200, stdout)
      ok(Number(/(\d+) received/.exec(stdout)?.[1]) < 55, stdout)
      await homes.shapeLine(name, goodLine)
      await reaches(name, internet.seenByHomes)
    }
  })

  it('a machine moves in its network, and into others', async () => {
    for (const name of [cone, server]) {
      const before = homes.lanAddress(name)
      await homes.move(name)
      notEqual(homes.lanAddress(name), before)
      deepEqual((await card(name)).match(/[\d.]+(?=\/24)/g), [homes.lanAddress(name)])
      equal(await arrives(stranger, await mapping(cone), cone), true)
    }
    await machine('move', symmetric, '--to', restricted)
    deepEqual(await on(restricted).source(on(symmetric).send(lanEnd(restricted))), lanEnd(symmetric))
    await homes.moveTo(symmetric, 'public')
    deepEqual(await mapping(symmetric), lanEnd(symmetric))
    await rejects(homes.moveBeside(symmetric, 'nobody'), /nobody is neither a machine/)
  })

  it('a machine sleeps, and wakes in another home', async () => {
    const pid = required((await homes.cluster.local.pids()).get(symmetric)?.pid, 'its daemon')
    await homes.sleep(symmetric)
    await eventually('the daemon to stand still', () =>
      /^State:\s+T/m.test(readFileSync(`/proc/${pid}/status`, 'utf8')),
    )
    await homes.moveTo(symmetric, 'cone')
    equal(await pings(symmetric, '192.168.1.1'), false)
    await homes.wake(symmetric)
    equal((await homes.cluster.local.daemonState(symmetric)).state, 'fresh')
    await reaches(symmetric, homes.publicAddress(server))
    deepEqual(await mapping(symmetric), { address: '203.0.113.6', port })
  })

  it('a machine that was killed starts where it was moved to', async () => {
    await homes.cluster.local.killMachine(noUdp)
    await homes.moveBeside(noUdp, careless)
    await homes.cluster.local.startMachine(noUdp)
    await reaches(careless, homes.lanAddress(noUdp))
    equal(homes.publicAddress(noUdp), homes.publicAddress(careless))
  })

  it('the relay reaches an API in a home when the public machine is dead', async () => {
    await serve({ machine: careless }, 6443)
    await homes.cluster.local.killMachine(server)
    const socketPath = yardLayout(homes.cluster.home).uplink
    const ask = (): Promise<number | false | undefined> =>
      new Promise((resolve) => {
        get({ socketPath, agent: false }, (response) => resolve(response.resume().statusCode)).on('error', () =>
          resolve(false),
        )
      })
    equal(await eventually('an answer through the relay', ask), 200)
  })

  it('other places are refused; after down and up the machines are where they were', async () => {
    match(
      (await homes.cluster.shoal('up', '--homes', 'public,cone')).stderr,
      /was created with --homes public,cone,restricted.*SHOAL_MADE_OTHERWISE/s,
    )
    const address = homes.lanAddress(noUdp)
    for (const args of [['down'], ['up', '--apart']]) equal((await homes.cluster.shoal(...args)).status, 0)
    ok((await card(noUdp)).includes(`${address}/24`))
    await reaches(noUdp, homes.publicAddress(server))
  })
})
