// The gate in front of gossipsub: its streams and its knowledge of connections are limited to peers that may hold the state.
// Without it a guest, or a stranger that can only knock, would be sent committed entries, Secrets among them.
// A peer of whom that is agreed while it is connected is announced then; one that may no more has its connections dropped elsewhere.
import type { Connection, PeerId as Libp2pPeerId, Stream, Topology } from '@libp2p/interface'
import type { Registrar } from '@libp2p/interface-internal'
import type { Copies } from './copies.ts'
import type { GossipStreams } from './gossip-streams.ts'
import type { Trust } from './trust.ts'

interface Withheld {
  readonly peer: Libp2pPeerId
  readonly connection: Connection
  readonly topology: Topology
}

/** Hands a stream on once it is known that its machine is the peer, and no copy. What came on it meanwhile is read then. */
export function whenAdmitted(copies: Copies<Connection> | undefined, connection: Connection, stream: Stream, handle: () => void | Promise<void>): void | Promise<void> {
  const isAdmitted = copies?.admits(connection.remotePeer.toString(), connection) ?? true
  if (isAdmitted === true) return handle()
  return isAdmitted.then((admitted) => {
    if (admitted) return handle()
    stream.abort(new Error('another machine is this peer'))
  })
}

/** A registrar that hides all others and copies of those peers from gossipsub, and has `streams` watch over what it opens. */
export function gateRegistrar(registrar: Registrar, trust: Trust, streams: GossipStreams, copies?: Copies<Connection>): Registrar {
  const withheld = new Map<string, Withheld[]>()
  trust.onHolder((peer) => {
    const held = withheld.get(peer) ?? []
    withheld.delete(peer)
    for (const { peer: id, connection, topology } of held) {
      if (connection.status === 'open') void topology.onConnect?.(id, streams.watched(connection))
    }
  })
  const gated = (topology: Topology): Topology => ({
    ...topology,
    onConnect: (peer, connection) => {
      const id = peer.toString()
      if (trust.mayHold(id)) {
        const isAdmitted = copies?.admits(id, connection) ?? true
        if (isAdmitted === true) return topology.onConnect?.(peer, streams.watched(connection))
        void isAdmitted.then((admitted) => {
          if (admitted && connection.status === 'open') void topology.onConnect?.(peer, streams.watched(connection))
        })
        return
      }
      withheld.set(id, [...(withheld.get(id) ?? []), { peer, connection, topology }].slice(-8))
      // The end of a stranger's connection is not always told here, and there is no end of strangers.
      for (const [other, held] of withheld) if (held.every((one) => one.connection.status !== 'open')) withheld.delete(other)
    },
    onDisconnect: (peer) => {
      withheld.delete(peer.toString())
      return topology.onDisconnect?.(peer)
    },
  })
  return {
    getProtocols: () => registrar.getProtocols(),
    handle: (protocol, handler, options) => registrar.handle(protocol, (stream, connection) => {
      if (trust.mayHold(connection.remotePeer.toString())) {
        return whenAdmitted(copies, connection, stream, () => handler(stream, streams.watched(connection)))
      }
      stream.abort(new Error('not for you'))
    }, options),
    unhandle: (protocol, options) => registrar.unhandle(protocol, options),
    getHandler: (protocol) => registrar.getHandler(protocol),
    use: registrar.use.bind(registrar),
    unuse: registrar.unuse.bind(registrar),
    getMiddleware: (protocol) => registrar.getMiddleware(protocol),
    register: (protocol, topology, options) => {
      const behindGate = gated(topology)
      streams.registered(behindGate)
      return registrar.register(protocol, behindGate, options)
    },
    unregister: (id) => registrar.unregister(id),
    getTopologies: (protocol) => registrar.getTopologies(protocol),
  }
}
