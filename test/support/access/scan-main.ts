// Tries every TCP and UDP port of a test's node. Prints the TCP ports that accept, and the UDP ports that do not refuse.
// Arguments: the source address and the node's address.
import { createSocket } from 'node:dgram'
import { connect } from 'node:net'

const [source = '', host = ''] = process.argv.slice(2)
const timeoutMs = 3_000
const parallel = 64

function tcp(port: number, decide: (isOpen: boolean) => void): () => void {
  const socket = connect({ host, port, localAddress: source }, () => decide(true)).on('error', () => decide(false))
  return () => socket.destroy()
}

function udp(port: number, decide: (isOpen: boolean) => void): () => void {
  const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4').on('error', () => decide(false))
  socket.bind(0, source, () => socket.connect(port, host, () => socket.send('?')))
  return () => socket.close()
}

for (const probe of [tcp, udp]) {
  const ports = Array.from({ length: 65_535 }, (_, at) => at + 1).values()
  const scan = async (): Promise<void> => {
    for (const port of ports) {
      const { promise, resolve } = Promise.withResolvers<boolean>()
      const timer = setTimeout(resolve, timeoutMs, probe === udp)
      const close = probe(port, resolve)
      if (await promise) process.stdout.write(`${port}/${probe.name}\n`)
      clearTimeout(timer)
      close()
    }
  }
  await Promise.all(Array.from({ length: parallel }, scan))
}
