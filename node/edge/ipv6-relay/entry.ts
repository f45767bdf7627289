// A process in a Pod's network namespace that passes IPv6 clients to programs that listen on 0.0.0.0, as docker-proxy
// does. It outlives the daemon and ends with the sandbox. Its argument is its settings as JSON.
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { assert } from '../../../protocol/base/assert.ts'
import { Datagrams } from '../../ingress/proxy/gateway/datagrams.ts'
import { Listeners } from '../../network/listeners.ts'
import { transact } from '../../network/nft.ts'
import { interfacesNow } from '../../platform/kernel/interfaces.ts'
import { socketsOf } from '../../platform/kernel/listening-ports.ts'
import { hasEnded } from '../../platform/process-table.ts'
import { runCommand } from '../../platform/processes.ts'
import { joinStreams } from '../../platform/streams/joined-streams.ts'
import { keepThreadPoolAwake } from '../../platform/thread-pool.ts'
import { ipv4Only, redirection, relayName, type RelaySettings, relayTable, relayTarget } from './plan.ts'

const checkEveryMs = 2_000
/** For each port. Further connections are closed. */
const maxConnections = 4_096
const socketOptions = { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: 60_000 }

const { sandboxPid, ipv4, ipv6, ports }: RelaySettings = JSON.parse(process.argv[2] ?? '')

async function relayTcp(port: number): Promise<void> {
  const server = createServer(socketOptions, (client) => {
    const program = connect({ ...socketOptions, host: relayTarget, port })
    joinStreams(client, program)
  })
  server.maxConnections = maxConnections
  await once(server.listen(0, ipv6), 'listening')
  const own = server.address()
  assert(typeof own === 'object' && own !== null, 'a TCP server has a port')
  await transact(redirection(ipv6, 'tcp', port, own.port))
}

async function relayUdp(port: number): Promise<void> {
  const socket = createSocket('udp6')
  await once(socket.bind(0, ipv6), 'listening')
  const listeners = new Listeners(() => Promise.resolve(socket))
  const datagrams = new Datagrams({ listeners, current: (target) => target, closed: () => process.exit(1) })
  const target = { service: '', isHttp2: false, backends: [{ address: relayTarget, port }] }
  datagrams.use([{ port, shares: [{ weight: 1, target }] }])
  await transact(redirection(ipv6, 'udp', port, socket.address().port))
  // A client that is sending already would never pass the new rule.
  await runCommand('conntrack', ['-D', '-f', 'ipv6', '-p', 'udp', '--reply-src', ipv6, '--reply-port-src', `${port}`])
}

const waiting = new Set(ports)

async function relayOpenPorts(): Promise<void> {
  const sockets = waiting.size === 0 ? [] : await socketsOf('self')
  for (const port of ipv4Only([...waiting], ipv4, sockets)) {
    const relay = port.endsWith('/udp') ? relayUdp : relayTcp
    await relay(Number.parseInt(port, 10))
    waiting.delete(port)
  }
}

/** Binds an abstract socket. Rejects if another relay in this Pod has it. */
async function holdName(name: string): Promise<void> {
  await once(createServer((socket) => socket.destroy()).listen(`\0${name}`), 'listening')
}

process.title = relayName
keepThreadPoolAwake()
const isInPod = interfacesNow()['eth0']?.some(({ address }) => address === ipv4) === true
assert(isInPod, "the sandbox's process ID has led to its Pod")
await holdName(`only-${relayName}`)
await transact(relayTable(ipv4))
await relayOpenPorts()
await holdName(relayName)
while (!hasEnded(sandboxPid)) {
  await sleep(checkEveryMs)
  await relayOpenPorts()
}
process.exit()
