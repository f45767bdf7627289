// The process of a probe, which runs in a network namespace like a Pod's. It echoes what other probes send, and answers
// each task on its input with a result. It ends with its input, and the kernel then removes its network.
import { Resolver } from 'node:dns/promises'
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { createInterface } from 'node:readline'
import { setTimeout as sleep } from 'node:timers/promises'
import { echoPort, type ProbeResult, type ProbeTask } from './types.ts'

/** Several packets of the full size, even with jumbo frames. */
const largeBytes = 32 * 1_024

/**
 * Starts an attempt every second until one succeeds; earlier ones may still do so. It counts attempts, not time, so a
 * process that had to wait for the CPU does not give up early.
 */
async function succeeds(seconds: number, attempt: () => Promise<boolean>): Promise<boolean> {
  const success = Promise.withResolvers<boolean>()
  for (let second = 0; second < seconds; second++) {
    // A network error is a failed attempt.
    void attempt()
      .catch(() => false)
      .then((hasWorked) => {
        if (hasWorked) success.resolve(true)
      })
    if (await Promise.race([success.promise, sleep(1_000, false)])) return true
  }
  return false
}

async function connection(host: string, port: number): Promise<Socket> {
  const socket = connect({ host, port })
  await once(socket, 'connect')
  return socket
}

async function tryTarget(address: string, seconds: number): Promise<ProbeResult['targets'][number]> {
  let connections = 0
  const echoes = await succeeds(seconds, async () => {
    const socket = await connection(address, echoPort)
    connections++
    socket.end(Buffer.alloc(largeBytes))
    await once(socket.resume(), 'end')
    return socket.bytesRead === largeBytes
  })
  if (echoes) return 'large'
  return connections > 0 ? 'small' : 'none'
}

async function perform({ dnsAddress, service, targets, seconds }: ProbeTask): Promise<ProbeResult> {
  const resolver = new Resolver()
  resolver.setServers([dnsAddress])
  const resolves = succeeds(seconds, async () => {
    const addresses = await resolver.resolve4(service.name)
    return addresses.includes(service.address)
  })
  const connects = succeeds(seconds, async () => {
    const socket = await connection(service.address, service.port)
    socket.destroy()
    return true
  })
  const reached = await Promise.all(targets.map((address) => tryTarget(address, seconds)))
  return { dns: await resolves, service: await connects, targets: reached }
}

const server = createServer({ allowHalfOpen: true }, (socket) => {
  // The other probe reports a connection that breaks.
  socket.on('error', () => socket.destroy())
  socket.pipe(socket)
})
server.listen(echoPort, '0.0.0.0', () => process.stdout.write(`${process.pid} done\n`))

createInterface({ input: process.stdin })
  .on('line', (line) => {
    void perform(JSON.parse(line)).then((result) => process.stdout.write(`${JSON.stringify(result)} done\n`))
  })
  .on('close', () => process.exit())
