// Answers with pointers say what they said without.
import { deepEqual, equal, ok } from 'node:assert/strict'
import packet from 'dns-packet'
import type { Answer } from 'dns-packet'
import { shortened } from '../../../../node/network/dns/shortened.ts'

const name = 'seq.default.svc.cluster.local'
const pods = ['a', 'b', 'c', 'd'].map((pod) => `${pod}.${name}`)
const address = (of: string, at: number): Answer => ({
  type: 'A',
  name: of,
  ttl: 5,
  class: 'IN',
  data: `10.244.0.${at}`,
})

describe('network / dns / shortened', () => {
  it('ports of four Pods, with their addresses, go into what every asker takes', () => {
    const full = packet.encode({
      type: 'response',
      id: 7,
      questions: [{ type: 'SRV', name }],
      additionals: pods.map(address),
      answers: pods.map((target) => ({
        type: 'SRV',
        name,
        ttl: 5,
        class: 'IN',
        data: { target, port: 80, priority: 0, weight: 25 },
      })),
    })
    const short = shortened(full)
    ok(full.length > 512 && short.length < 400, `${full.length} and ${short.length} bytes`)
    deepEqual(packet.decode(short), packet.decode(full))
  })

  it('an alias leads to names that come after it; a name of nothing stays', () => {
    const full = packet.encode({
      type: 'response',
      id: 7,
      questions: [{ type: 'A', name }],
      answers: [
        { type: 'CNAME', name, ttl: 5, class: 'IN', data: 'web.example.test' },
        address('web.example.test', 1),
        address('other.example.test', 2),
        address('other.example.test', 3),
      ],
      additionals: [
        {
          type: 'OPT',
          name: '.',
          udpPayloadSize: 512,
          extendedRcode: 0,
          ednsVersion: 0,
          flags: 0,
          flag_do: false,
          options: [],
        },
      ],
    })
    deepEqual(packet.decode(shortened(full)), packet.decode(full))
  })

  it('leaves a message without records as it is', () => {
    const question = packet.encode({ type: 'response', id: 7, questions: [{ type: 'A', name }] })
    equal(shortened(question).equals(question), true)
  })
})
