// Joins a caller of exec, attach or port-forward with the runtime's streaming server. What they say to each other is not
// understood here; the caller hears all that the runtime has said before the connection ends.
import type { IncomingMessage } from 'node:http'
import { connect } from 'node:net'
import type { Duplex } from 'node:stream'
import { joinStreams } from '../../platform/streams/joined-streams.ts'

/** Repeats the caller's request towards the runtime's streaming server and joins the two connections. */
export function passThrough(request: Pick<IncomingMessage, 'method' | 'rawHeaders'>, socket: Duplex, head: Buffer, url: URL): void {
  const upstream = connect(Number(url.port), url.hostname)
  const lines = [`${request.method} ${url.pathname}${url.search} HTTP/1.1`, `Host: ${url.host}`]
  for (let i = 0; i < request.rawHeaders.length; i += 2) {
    const name = request.rawHeaders[i] ?? ''
    if (name.toLowerCase() !== 'host') lines.push(`${name}: ${request.rawHeaders[i + 1]}`)
  }
  upstream.setNoDelay(true)
  // Sent once it is connected, in this order.
  upstream.write(`${lines.join('\r\n')}\r\n\r\n`)
  if (head.length > 0) upstream.write(head)
  joinStreams(socket, upstream)
}
