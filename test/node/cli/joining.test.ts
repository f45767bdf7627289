// Joining through a daemon that has to wait for its turn: the command says why, once for each reason, and ends with the
// answer.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type Server, type ServerResponse } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { badArgument, requestRefused } from '../../../node/cli/errors.ts'
import { invitationOf, joinThrough } from '../../../node/cli/joining.ts'
import { invitationText } from '../../../node/platform/text/invitation.ts'

describe('cli / joining', function () {
  this.timeout(20_000)
  let folder: string
  let server: Server
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-joining-'))
  })
  afterEach(() => {
    server.closeAllConnections()
    server.close()
    rmSync(folder, { recursive: true })
  })

  /** A daemon that waits for each of these in turn, and then answers the request to join. */
  async function daemon(reasons: readonly string[], end: (response: ServerResponse) => void): Promise<string> {
    const left = [...reasons]
    let joining: ServerResponse | undefined
    server = createServer((request, response) => {
      if (request.url === '/join') {
        joining = response
        if (left.length === 0) end(response)
        return
      }
      response
        .writeHead(200, { 'content-type': 'application/json' })
        .end(JSON.stringify({ state: 'joining', name: 'ant', pid: 1, waitsFor: left.shift() }))
      if (left.length === 0 && joining !== undefined) end(joining)
    })
    const socket = join(folder, 's')
    await new Promise<void>((resolve) => server.listen(socket, resolve))
    return socket
  }

  it('says what it waits for', async () => {
    const said: string[] = []
    const socket = await daemon(['others join', 'others join', 'no majority'], (response) =>
      response.writeHead(200, { 'content-type': 'application/json' }).end('{}'),
    )
    await joinThrough(socket, 'shoal1.x', (why) => {
      said.push(why)
    })
    deepEqual(said.slice(0, 1), ['others join'])
    equal(new Set(said).size, said.length)
  })

  it('ends with a refusal', async () => {
    const socket = await daemon([], (response) =>
      response.writeHead(409, { 'content-type': 'application/json' }).end('{"error":"the name is taken"}'),
    )
    await rejects(
      joinThrough(socket, 'shoal1.x', () => undefined),
      requestRefused.is,
    )
  })
})

describe('cli / joining / the invitation', () => {
  it('is the argument', async () => equal(await invitationOf('shoal1.x'), 'shoal1.x'))

  it('is the first line of standard input for -', async () => {
    equal(await invitationOf('-', Readable.from(['shoal1', '.x\r\nmore\n'])), 'shoal1.x')
    equal(await invitationOf('-', Readable.from(['shoal1.x'])), 'shoal1.x')
  })

  it('is found in a mail, also in UTF-16, and the input need not end', async () => {
    const whole = invitationText(Buffer.from('a body that is long enough to be wrapped'))
    const mail = `Hello,\r\n\r\n> ${whole.replaceAll(/.{20}/g, '$&\r\n> ')}\r\n\r\nAnn`
    equal(await invitationOf(mail), whole)
    for (const bytes of [Buffer.from(mail), Buffer.from(`\uFEFF${mail}`, 'utf16le')]) {
      const input = new Readable({ read: () => undefined })
      for (const byte of bytes) input.push(Buffer.of(byte))
      equal(await invitationOf('-', input), whole)
    }
  })

  it('is neither empty nor endless', async () => {
    await rejects(invitationOf('-', Readable.from([])), badArgument.is)
    await rejects(invitationOf('-', Readable.from(['x'.repeat(70_000)])), badArgument.is)
  })
})
