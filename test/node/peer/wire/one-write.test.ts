// How often real libp2p hosts write to their socket for one message.
import { equal, ok } from 'node:assert/strict'
import { Socket } from 'node:net'
import { mock } from 'node:test'
import type { Transport } from '@libp2p/interface'
import { noise } from '@libp2p/noise'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { createLibp2p } from 'libp2p'
import { oneWrite } from '../../../../node/peer/wire/one-write.ts'

async function writesOfOneMessage(wrap: (transport: Transport) => Transport): Promise<number> {
  await using cleanUp = new AsyncDisposableStack()
  const startHost = async () => {
    const host = await createLibp2p({
      addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
      transports: [(components) => wrap(tcp()(components))],
      connectionEncrypters: [noise()],
      streamMuxers: [yamux()],
    })
    return cleanUp.adopt(host, () => host.stop())
  }
  const sender = await startHost()
  const receiver = await startHost()
  await receiver.handle('/test', () => undefined)
  const stream = await sender.dialProtocol(receiver.getMultiaddrs(), '/test')
  const spy = mock.method(Socket.prototype, 'write').mock
  cleanUp.defer(() => spy.restore())
  stream.send(new Uint8Array(100))
  return spy.callCount()
}

describe('peer / one write', () => {
  it('writes a message in one piece, which libp2p does not', async () => {
    equal(await writesOfOneMessage(oneWrite), 1)
    ok((await writesOfOneMessage((transport) => transport)) > 1)
  })
})
