// The application of `bench uptime`, which runs in a Pod: reads and writes of PostgreSQL, a slow download, and a
// WebSocket that echoes. It retries nothing, so that every fault below it reaches the visitor.
import { createServer, type ServerResponse } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'
import postgres from 'postgres'
import { WebSocketServer } from 'ws'

const downloadChunks = 32
const chunk = Buffer.alloc(16_384, 'x')
const chunkEveryMs = 250
const goingAway = 1001
const connectSeconds = Number(process.env['PGCONNECT_TIMEOUT'] ?? 3)

const connect = () => postgres({ max: 2, connect_timeout: connectSeconds, fetch_types: false, backoff: () => 0 })

/** Reads use connections that stay open. */
const pool = connect()

/** Each write has a new connection, so it needs DNS, the Service and the network policy. */
async function write(id: number): Promise<void> {
  const sql = connect()
  try {
    await sql`insert into visits values (${id})`
  } finally {
    await sql.end({ timeout: 1 })
  }
}

async function download(response: ServerResponse): Promise<void> {
  response.setHeader('content-length', downloadChunks * chunk.length)
  const startMs = performance.now()
  for (let sent = 1; sent <= downloadChunks && !response.destroyed; sent++) {
    response.write(chunk)
    // Counted from the start, or the waits of this Pod for a busy processor would add up to a timeout.
    const dueMs = startMs + sent * chunkEveryMs
    await sleep(Math.max(0, dueMs - performance.now()))
  }
}

async function serve(path: string, response: ServerResponse): Promise<void> {
  const [, action, id] = path.split('/')
  if (action === 'write') await write(Number(id))
  if (action === 'read') await pool`select max(id) from visits`
  if (action === 'download') await download(response)
  if (action === 'rows') {
    const rows = await pool`select id from visits`.values()
    response.write(JSON.stringify(rows.flat()))
  }
  response.end()
}

const server = createServer({ keepAliveTimeout: 120_000 }, (request, response) => {
  serve(request.url ?? '', response).catch((error) => response.writeHead(500).end(String(error)))
})
const sockets = new WebSocketServer({ server })
sockets.on('connection', (socket) => {
  socket.on('message', (message) => socket.send(message))
  socket.on('error', () => socket.terminate())
})
server.listen(8080)

process.once('SIGTERM', () => {
  for (const socket of sockets.clients) socket.close(goingAway)
  server.close(() => process.exit(0))
  setInterval(() => server.closeIdleConnections(), chunkEveryMs)
})
