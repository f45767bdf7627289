// Makes a stream or connection of libp2p tell only what somebody listens to. By itself it makes an event for nobody
// each time that everything was sent, once in each of its layers: a tenth of what a heartbeat costs. What is sent and
// received is unchanged.
import type { MessageStream } from '@libp2p/interface'

/** The same stream or connection. */
export function heardOnly<T extends MessageStream>(stream: T): T {
  const tell = stream.safeDispatchEvent.bind(stream)
  stream.safeDispatchEvent = (type, detail) => stream.listenerCount(type) === 0 || tell(type, detail)
  return stream
}
