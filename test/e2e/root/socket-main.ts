// Holds a UDP socket on the port that is its argument: sends each line of its input, and prints each datagram that
// comes.
import { createSocket } from 'node:dgram'
import { createInterface } from 'node:readline'
import type { Datagram } from './udp-socket.ts'

const socket = createSocket('udp4')
socket.on('message', (bytes, { address, port }) =>
  process.stdout.write(`${JSON.stringify({ address, port, text: bytes.toString() })}\n`),
)
await new Promise<void>((resolve) => socket.bind(Number(process.argv[2]), resolve))
process.stdout.write('ready\n')
for await (const line of createInterface(process.stdin)) {
  const { address, port, text, ttl = 64 }: Datagram = JSON.parse(line)
  socket.setTTL(ttl)
  await new Promise<void>((resolve, reject) =>
    socket.send(text, port, address, (error) => (error === null ? resolve() : reject(error))),
  )
}
socket.close()
