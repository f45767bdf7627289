// Lets us see each connection of a libp2p transport before its handshake begins.
import type { MultiaddrConnection, Upgrader } from '@libp2p/interface'

/** The same upgrader, which gets what `map` makes of each connection. */
export function mappingUpgrader(
  upgrader: Upgrader,
  map: (connection: MultiaddrConnection) => MultiaddrConnection,
): Upgrader {
  return {
    upgradeOutbound: (connection, options) => upgrader.upgradeOutbound(map(connection), options),
    upgradeInbound: (connection, options) => upgrader.upgradeInbound(map(connection), options),
    getConnectionEncrypters: () => upgrader.getConnectionEncrypters(),
    createInboundAbortSignal: (signal) => upgrader.createInboundAbortSignal(signal),
    getStreamMuxers: () => upgrader.getStreamMuxers(),
  }
}
