// Cuts off a client that goes on sending a body after it has been answered. Uploads have no time limit, so otherwise a
// refused request could stay open for ever.
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { ServerHttp2Stream } from 'node:http2'
import type { Duplex, Readable } from 'node:stream'

function destroyUnlessEnded(body: Readable, carrier: Duplex, graceMs: number): void {
  if (carrier.destroyed) return
  const timer = setTimeout(() => carrier.destroy(), graceMs).unref()
  const cancel = (): void => {
    clearTimeout(timer)
    carrier.off('close', cancel)
  }
  carrier.once('close', cancel)
  body.once('end', cancel)
}

/** Closes the connection unless the body ends within `graceMs` after the answer. */
export function limitHttp1Body(request: IncomingMessage, response: ServerResponse, graceMs: number): void {
  const { socket } = request
  response.once('finish', () => {
    if (!request.complete) destroyUnlessEnded(request.resume(), socket, graceMs)
  })
}

/** The same for one stream; the others of its connection go on. */
export function limitHttp2Body(stream: ServerHttp2Stream, graceMs: number): void {
  if (stream.endAfterHeaders) return
  stream.once('finish', () => {
    if (!stream.readableEnded) destroyUnlessEnded(stream, stream, graceMs)
  })
}
