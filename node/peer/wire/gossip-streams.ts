// The streams on which gossipsub speaks, with what it does not do itself. It opens one to each peer when they connect,
// and none when that one ends while another connection stays: here its end is told, so that it can be opened anew. And
// it answers all that was asked for in one message, which a receiver with a bound takes for an attack: here long ones
// leave in parts.
import type { Connection, PeerId as Libp2pPeerId, Stream, Topology } from '@libp2p/interface'
import type { PeerId } from '../../../protocol/base/ids.ts'
import { splitRpc } from './gossip-rpc.ts'
import { ConversationEnded } from './streams.ts'

export class GossipStreams {
  /** Called with each peer to which no stream leads any more, or could be opened; it may be gone altogether. */
  onLost: (peer: PeerId) => void = () => undefined
  #topology: Topology | undefined

  /** Gossipsub wants to know of connections by this. */
  registered(topology: Topology): void {
    this.#topology = topology
  }

  /** Tells gossipsub of a connection that it may have known before; it opens a stream if it has none. */
  open(peer: Libp2pPeerId, connection: Connection): void {
    void this.#topology?.onConnect?.(peer, connection)
  }

  /** The same connection, for gossipsub to open its stream on. */
  watched(connection: Connection): Connection {
    const peer = connection.remotePeer.toString()
    const newStream: Connection['newStream'] = async (protocols, options) => {
      try {
        const stream = await connection.newStream(protocols, options)
        // Its end was told before anybody listened: gossipsub would keep it for good, and open none when the peer is
        // back.
        if (stream.status !== 'open' || stream.remoteWriteStatus !== 'writable')
          throw new ConversationEnded('the stream ended while it was opened')
        return this.#watch(peer, stream)
      } catch (error) {
        this.onLost(peer)
        throw error
      }
    }
    const watched: Connection = Object.create(connection, { newStream: { value: newStream } })
    return watched
  }

  #watch(peer: PeerId, stream: Stream): Stream {
    const send = stream.send.bind(stream)
    stream.send = (data) =>
      splitRpc(data.subarray())
        .map((part) => send(part))
        .every(Boolean)
    // The other side never writes here. If it says that it won't, it has stopped listening, and would never say so
    // otherwise.
    stream.addEventListener('remoteCloseWrite', () => stream.abort(new Error('nobody listens')))
    stream.addEventListener('close', () => this.onLost(peer))
    return stream
  }
}
