// What gossipsub gets when a connection ends while a stream is opened on it.
import { deepEqual, rejects } from 'node:assert/strict'
import type { Connection, Stream } from '@libp2p/interface'
import { GossipStreams } from '../../../../node/peer/wire/gossip-streams.ts'

describe('peer / streams of gossip', () => {
  for (const [what, ended] of [
    ['its connection', { status: 'closed' }],
    ['its other side', { status: 'open', remoteWriteStatus: 'closed' }],
  ] as const) {
    it(`a stream that ${what} ended while it was opened - is refused, and told as lost`, async () => {
      const streams = new GossipStreams()
      const lost: string[] = []
      streams.onLost = (peer) => lost.push(peer)
      const stream = {
        addEventListener: () => undefined,
        send: () => true,
        remoteWriteStatus: 'writable',
        ...ended,
      } as unknown as Stream
      const connection = { remotePeer: 'bee', newStream: () => Promise.resolve(stream) } as unknown as Connection
      await rejects(streams.watched(connection).newStream('/meshsub/1.2.0'), /ended while it was opened/)
      deepEqual(lost, ['bee'])
    })
  }
})
