// Properties of the verification of signed DNS responses, and of the reader of their keys.
import { deepEqual, equal, ok, throws } from 'node:assert/strict'
import { createHmac } from 'node:crypto'
import * as fc from 'fast-check'
import { encode } from 'dns-packet'
import { providerFailed } from '../../node/public-dns/errors.ts'
import { tsigKeyIn } from '../../node/public-dns/model/settings.ts'
import { signatureFault, uint16, wireName } from '../../node/public-dns/providers/tsig.ts'
import { bytesOf, choice, forMutations, several, someBytes, unlessRefused, variableName } from './inputs.ts'
import { endsQuickly, forAll, itHolds } from './properties.ts'

const key = { algorithm: 'hmac-sha256', name: 'shoal.test', secret: 'c2VjcmV0' }
const requestMac = Buffer.alloc(32, 7)

/** Signs a response that has no additional records, as a server does (RFC 8945, 4.3). */
function signed(message: Buffer): Buffer {
  const algorithmAndTimers = Buffer.concat([wireName(key.algorithm), uint16(0, 1, 2, 300)])
  const variables = [wireName(key.name), uint16(255, 0, 0), algorithmAndTimers, uint16(0, 0)]
  const covered = Buffer.concat([uint16(requestMac.length), requestMac, message, ...variables])
  const mac = createHmac('sha256', Buffer.from(key.secret, 'base64')).update(covered).digest()
  const data = Buffer.concat([algorithmAndTimers, uint16(mac.length), mac, uint16(message.readUInt16BE(0), 0, 0)])
  const response = Buffer.concat([message, wireName(key.name), uint16(250, 255, 0, 0, data.length), data])
  response.writeUInt16BE(1, 10)
  return response
}

const isAccepted = (response: Buffer): boolean =>
  unlessRefused(providerFailed, () => signatureFault(response, requestMac, key) === undefined) ?? false

const responseFor = (name: string, texts: readonly Buffer[]): Buffer =>
  encode({
    type: 'response',
    questions: [{ type: 'TXT', name }],
    answers: texts.map((data) => ({ type: 'TXT', name, data })),
  })

const messages = fc.tuple(several(variableName, '.'), fc.array(someBytes)).map((parts) => responseFor(...parts))
const sample = responseFor('a.test', [Buffer.from('one'), Buffer.from('two')])
const signedSample = signed(sample).toString('latin1')
const responses = { valid: choice(signedSample), tokens: ['\0', '\x01', '\xc0\x0c', '\xff\xff', '\0\xfa'] }
const keyFile = `key "${key.name}" {\n\talgorithm ${key.algorithm};\n\tsecret "${key.secret}";\n};\n`
const keys = { valid: choice(keyFile, 'hmac-sha1:a.:YQ=='), tokens: ['\n', ' ', ';', '{', 'key ', '.', '='] }

describe('parsers / TSIG', () => {
  itHolds({
    'accepts a signed response, but not with one bit changed': forAll(
      fc.tuple(messages, fc.nat(), fc.nat(7)),
      ([message, place, bit]) => {
        const response = signed(message)
        ok(isAccepted(response))
        const at = place % message.length
        response.writeUInt8(response.readUInt8(at) ^ (1 << bit), at)
        ok(!isAccepted(response))
      },
    ),
    'ends with a fault or a typed error unless the message is intact': forMutations(responses, (text) => {
      const response = bytesOf(text)
      if (isAccepted(response))
        equal(response.toString('latin1', 0, sample.length), signedSample.slice(0, sample.length))
    }),
    'ends with no key, or one that has a short form': forMutations(keys, (text) => {
      const found = tsigKeyIn(text)
      if (found !== undefined) deepEqual(tsigKeyIn(`${found.algorithm}:${found.name}.:${found.secret}`), found)
    }),
  })

  it('reports a response that is cut short or has an endless name', () => {
    for (const response of [Buffer.alloc(3), Buffer.alloc(65_535, 1)])
      throws(() => signatureFault(response, requestMac, key), /the response is malformed/)
  })

  it('skips blank lines before a key in linear time', () =>
    endsQuickly(() => deepEqual(tsigKeyIn('\n'.repeat(200_000) + keyFile), key)))
})
