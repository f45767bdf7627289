// A program that holds many connections for `bench ingress`: `backend PORT` serves the gallery and accepts WebSockets,
// `idle PORT COUNT` opens them, and `slow PORT COUNT` reads downloads slowly. It prints a line when all are open, and
// fails if one closes.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { connect, createSecureContext } from 'node:tls'
import { WebSocketServer } from 'ws'
import { gallery } from '../../../support/ingress/gallery.ts'

const [role, port, count] = process.argv.slice(2)
const openedAtOnce = 20
const slowBytesPerSecond = 8_192
const secureContext = createSecureContext({ ecdhCurve: 'X25519:P-256' })
const upgrade = `Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: ${btoa('0123456789abcdef')}\r\n`
const [path, headers, status] = role === 'idle' ? ['/socket', upgrade, 101] : ['/download', '', 200]

async function open(): Promise<void> {
  const socket = connect({
    host: '127.0.0.1',
    port: Number(port),
    servername: 'localhost',
    rejectUnauthorized: false,
    secureContext,
  })
  socket.once('close', () => process.exit(1))
  socket.write(`GET ${path} HTTP/1.1\r\nHost: localhost\r\n${headers}\r\n`)
  await once(socket, 'readable')
  const head = String(socket.read())
  if (!head.startsWith(`HTTP/1.1 ${status}`)) throw new Error(`${path} was answered ${head.slice(0, 200)}`)
  if (role === 'slow') setInterval(() => socket.read(slowBytesPerSecond), 1_000)
  else socket.resume()
}

if (role === 'backend') {
  const server = createServer({ keepAliveTimeout: 600_000 }, gallery).listen(Number(port))
  new WebSocketServer({ server }).on('connection', (socket) => socket.on('error', () => socket.terminate()))
  await once(server, 'listening')
} else {
  for (let opened = 0; opened < Number(count); opened += openedAtOnce) {
    await Promise.all(Array.from({ length: openedAtOnce }, open))
  }
}
process.stdout.write('ready\n')
