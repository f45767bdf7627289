// Over a real pair of hosts: sending makes no event for nobody, and whoever listens hears all.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { noise } from '@libp2p/noise'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { createLibp2p } from 'libp2p'
import { heardOnly } from '../../../../node/peer/wire/heard-only.ts'
import { eventually } from '../../../support/eventually.ts'

const host = () =>
  createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    connectionMonitor: { enabled: false },
  })

describe('peer / heard only', () => {
  it('tells nobody of what nobody listens to, and everybody else as before', async () => {
    const [from, to] = [await host(), await host()]
    try {
      let gotBytes = 0
      await to.handle('/test/heard', (stream) => {
        stream.addEventListener('message', (event) => {
          gotBytes += event.data.byteLength
        })
      })
      const stream = await from.dialProtocol(to.getMultiaddrs(), '/test/heard')
      const told: string[] = []
      const dispatch = stream.dispatchEvent.bind(stream)
      stream.dispatchEvent = (event) => {
        told.push(event.type)
        return dispatch(event)
      }
      heardOnly(stream).send(new Uint8Array(10))
      deepEqual(told, [])
      let idle = 0
      stream.addEventListener('idle', () => {
        idle++
      })
      stream.send(new Uint8Array(10))
      deepEqual([told, idle], [['idle'], 1])
      await eventually('both arrived', () => gotBytes === 20)
      equal(gotBytes, 20)
      ok(stream.status === 'open')
    } finally {
      await Promise.all([from.stop(), to.stop()])
    }
  })
})
