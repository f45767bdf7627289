// The baseline of `bench api` where Kubernetes is not installed: a server that looks at the first line of a request
// only, and answers bytes that it has ready. It syncs each write to a file first. What is left is the cost of TLS, of
// Node's sockets, of the disk and of the client. It prints its port and serves until its standard input ends.
import { fdatasyncSync, openSync, writeFileSync } from 'node:fs'
import { createServer, type TLSSocket } from 'node:tls'
import { kubeconfigAccess } from '../kubeconfig-access.ts'

/** What api-sides.ts passes as the argument. */
export interface PlainOrder {
  /** Whose key this server uses too. */
  readonly kubeconfig: string
  readonly host: string
  /** Where writes are synced to. */
  readonly logFile: string
  /** The JSON of a Pod, and how many of them a list has. */
  readonly pod: string
  readonly pods: number
}

// api-sides.ts wrote it.
const order: PlainOrder = JSON.parse(process.argv[2] ?? '')
const { certificate, key } = kubeconfigAccess(order.kubeconfig)
const log = openSync(order.logFile, 'w')

const answerOf = (body: string): Buffer =>
  Buffer.from(
    `HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: ${Buffer.byteLength(body)}\r\n\r\n${body}`,
  )
const listOf = (count: number): Buffer =>
  answerOf(`{"metadata":{"resourceVersion":"1"},"items":[${Array.from({ length: count }, () => order.pod).join()}]}`)
const answers = { one: answerOf(order.pod), all: listOf(order.pods), none: listOf(0) }
const eventLine = `{"type":"MODIFIED","object":${order.pod}}\n`
const event = Buffer.from(`${Buffer.byteLength(eventLine).toString(16)}\r\n${eventLine}\r\n`)

const watches = new Set<TLSSocket>()
const unsynced: { readonly socket: TLSSocket; readonly answer: Buffer }[] = []

/** One sync for all writes that have come since the last, as any store does it. */
function commit(): void {
  const writes = unsynced.splice(0)
  writeFileSync(log, Buffer.concat(writes.map(({ answer }) => answer)))
  fdatasyncSync(log)
  for (const { socket, answer } of writes) {
    socket.write(answer)
    for (const watch of watches) watch.write(event)
  }
}

function write(socket: TLSSocket, answer: Buffer): void {
  if (unsynced.length === 0) setImmediate(commit)
  unsynced.push({ socket, answer })
}

/** A request comes in one piece: it fits into a TLS record, and its client waits for the answer. */
function serve(socket: TLSSocket, request: Buffer): void {
  const [method, path = ''] = request.toString('latin1', 0, request.indexOf('\r')).split(' ')
  if (method !== 'GET') return write(socket, method === 'DELETE' ? answers.all : answers.one)
  if (path.includes('watch=')) {
    watches.add(socket)
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
  } else if (path.includes('limit=')) socket.write(answers.none)
  else socket.write(path.endsWith('/pods') ? answers.all : answers.one)
}

const server = createServer({ cert: certificate, key }, (socket) => {
  socket.setNoDelay(true)
  socket.on('error', () => socket.destroy())
  socket.on('close', () => watches.delete(socket))
  socket.on('data', (request: Buffer) => serve(socket, request))
})
server.listen(0, order.host, () => {
  const address = server.address()
  if (address !== null && typeof address === 'object') process.stdout.write(`${address.port}\n`)
})
process.stdin.resume().once('end', () => process.exit())
