// Properties of what the ingress proxy reads from clients itself: PROXY headers, TLS server names and targets.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { isIP } from 'node:net'
import * as fc from 'fast-check'
import { readServerName } from '../../node/ingress/proxy/doors/client-hello.ts'
import { readProxyHeader } from '../../node/ingress/proxy/doors/proxy-protocol.ts'
import { RawTargets } from '../../node/ingress/proxy/doors/raw-targets.ts'
import { bytesOf, choice, forMutations, sequence, several, someBytes, variableName } from './inputs.ts'
import { forAll, itHolds } from './properties.ts'

const withLength = (text: string): string => String.fromCharCode(text.length >> 8, text.length & 0xff) + text
const binaryText = someBytes.map((bytes) => bytes.toString('latin1'))

const proxyHeaders = {
  valid: choice(
    sequence('PROXY TCP4 ', fc.ipV4(), ' 192.0.2.1 1 443\r\n'),
    sequence('PROXY TCP6 ', fc.ipV6(), ' ::1 1 443\r\n'),
    sequence('\r\n\r\n\0\r\nQUIT\n', choice('\x21\x11', '\x21\x21', '\x20\0'), several(binaryText).map(withLength)),
  ),
  tokens: [' ', ':', '.', '0', '%', 'UNKNOWN', '\r\n'],
}

function helloFor(name: string, padding: string): string {
  const serverNames = withLength(`\0${withLength(name)}`)
  const extensions = `\0\x15${withLength(padding)}\0\0${withLength(serverNames)}`
  const body = `\x03\x03${'r'.repeat(32)}\0${withLength('\x13\x01')}\x01\0${withLength(extensions)}`
  return `\x16\x03\x01${withLength(`\x01\0${withLength(body)}`)}`
}

const hellos = {
  valid: binaryText.map((padding) => helloFor('a.test', padding)),
  tokens: ['\0', '\xff', '\x16\x03\x01\0\0'],
}

const requests = {
  valid: sequence(choice('GET', '\r\nPOST'), ' /', binaryText, '\xc3\xa4 HTTP/1.1\r\nA: \xc3\xb6\r\n\r\n', binaryText),
  tokens: [' ', '\r\n', '\n', '\0', '\xff', 'GET /'],
}

describe('parsers / HTTP requests', () => {
  itHolds({
    'masks only bytes above ASCII in the target, wherever a chunk ends': forMutations(requests, (input) => {
      const text = bytesOf(input).toString('latin1')
      const [, before = '', target = ''] = /^([\r\nA-Z-]* )([!-\xff]*)/.exec(text) ?? []
      const masked = target.replace(/[\x80-\xff]/g, '_')
      for (const size of [1, 7, Math.max(1, text.length)]) {
        const bytes = bytesOf(text)
        const targets = new RawTargets()
        for (let at = 0; at < bytes.length; at += size) targets.mask(bytes.subarray(at, at + size))
        equal(bytes.toString('latin1'), before + masked + text.slice(before.length + target.length))
        const request = { url: masked, complete: true }
        ok(targets.restore(request))
        equal(request.url, target)
      }
    }),
    'takes only an address from a PROXY header, and no byte after it': forMutations(proxyHeaders, (text) => {
      const header = readProxyHeader(bytesOf(text))
      if (typeof header === 'string') return
      ok(header.value === undefined || isIP(header.value) !== 0, header.value)
      deepEqual(readProxyHeader(bytesOf(text.slice(0, header.usedBytes))), header)
      equal(readProxyHeader(bytesOf(text.slice(0, header.usedBytes - 1))), 'incomplete')
    }),
    'reads back a server name': forAll(fc.tuple(several(variableName, '.'), binaryText), ([name, padding]) => {
      deepEqual(readServerName(bytesOf(helloFor(name, padding))), { value: name, usedBytes: 0 })
    }),
    'ends with a verdict, or a server name without a zero byte': forMutations(hellos, (text) => {
      const name = readServerName(bytesOf(text))
      ok(typeof name === 'string' || !name.value.includes('\0'))
    }),
  })
})
