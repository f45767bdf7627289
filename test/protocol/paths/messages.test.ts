// Messages about paths come back as they were sent, and whatever else a machine sends is refused with the one error of
// decoding.
import { deepEqual, equal, ok, throws } from 'node:assert/strict'
import * as fc from 'fast-check'
import { MessageError } from '../../../protocol/message/errors.ts'
import { packetSizes } from '../../../protocol/paths/limits.ts'
import { decodePathMessage, encodePathMessage, type PathMessage } from '../../../protocol/paths/messages.ts'

const seeded = { seed: 41, numRuns: 300 }
const whole = fc.nat(2 ** 31)
const endpoint = fc.record(
  { host: fc.oneof(fc.ipV4(), fc.constant('box.example.org')), port: fc.integer({ min: 1, max: 65_535 }) },
  { noNullPrototype: true },
)
const endpoints = fc.array(endpoint, { maxLength: 4 })
const advert = fc.record({ local: endpoints, declared: endpoints, reflexive: endpoints }, { noNullPrototype: true })
const messages: fc.Arbitrary<PathMessage> = fc.record(
  {
    kind: fc.constantFrom('probe', 'answer', 'punch', 'punched', 'turn', 'copy'),
    from: whole,
    to: whole,
    isOverTcp: fc.boolean(),
    run: whole,
    sentMs: fc.nat(),
    echoMs: whole,
    size: fc.constant(0),
    relay: whole,
    advertSerial: whole,
    knownSerial: whole,
    advert: fc.option(advert, { nil: undefined }),
    reflexive: fc.option(endpoint, { nil: undefined }),
  },
  { noNullPrototype: true },
)
const [sample] = (await fc.sample(messages, seeded)) as [PathMessage]

describe('paths / messages', () => {
  it('come back as they were', async () => {
    await fc.assert(
      fc.property(messages, (message) => deepEqual(decodePathMessage(encodePathMessage(message)), message)),
      seeded,
    )
  })

  it('what they say in a large cluster comes back, also beside padding', () => {
    for (const size of [0, 1_420]) {
      const message: PathMessage = { ...sample, kind: 'probe', size, sparse: { isIdle: true, neighbour: 900 } }
      deepEqual(decodePathMessage(encodePathMessage(message)), message)
    }
  })

  it('come back with the clock of a machine that has run for years', () => {
    const old = { ...sample, sentMs: 2 ** 38 + 1, echoMs: 2 ** 38 }
    deepEqual(decodePathMessage(encodePathMessage(old)), old)
  })

  it('a padded probe makes an IP packet of exactly its size', async () => {
    await fc.assert(
      fc.property(messages, fc.constantFrom(1_420, ...packetSizes), (message, size) => {
        equal(encodePathMessage({ ...message, kind: 'probe', advert: undefined, size }).length + 28, size)
      }),
      seeded,
    )
  })

  it('damaged bytes are refused by a MessageError, or are another message', async () => {
    await fc.assert(
      fc.property(messages, fc.nat(), fc.nat(255), (message, at, byte) => {
        const bytes = Uint8Array.from(encodePathMessage(message))
        bytes[at % bytes.length] = byte
        try {
          decodePathMessage(bytes)
        } catch (error) {
          ok(error instanceof MessageError, String(error))
        }
      }),
      seeded,
    )
  })

  it('refuses too many endpoints, too many bytes, and hosts that could be taken for something else', () => {
    const withLocal = (local: readonly { host: string; port: number }[]) => () =>
      decodePathMessage(encodePathMessage({ ...sample, advert: { local, declared: [], reflexive: [] } }))
    throws(withLocal(Array.from({ length: 5 }, () => ({ host: '192.0.2.1', port: 1 }))), /tooLarge/)
    for (const host of ['-x', 'a b', '1.2.3', '0x7f000001', '2130706433', '1.2.3.4 }\nflush ruleset', '::1'])
      throws(withLocal([{ host, port: 1 }]), /malformed/, host)
    for (const port of [0, 65_536]) throws(withLocal([{ host: '192.0.2.1', port }]), /malformed/)
    throws(() => decodePathMessage(new Uint8Array(5_000)), /tooLarge/)
  })
})
