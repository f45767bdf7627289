// The name check on a server that is named like its site, with DNS servers on loopback.
import { equal } from 'node:assert/strict'
import { createSocket, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { decode, encode } from 'dns-packet'
import { checkName } from '../../../node/acme/name-check.ts'

const host = 'app.example.org'
/** The settings declare it, so the check never connects to it. */
const publicAddress = '203.0.113.7'
const serverFailure = 2

describe('acme / name check', () => {
  const sockets: Socket[] = []
  let folder: string
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-name-check-'))
  })
  afterEach(() => {
    for (const socket of sockets.splice(0)) socket.close()
    rmSync(folder, { recursive: true })
  })

  /** Starts a server with these A records, which answers other queries with `otherCode`. Returns its address. */
  async function dnsServer(addresses: readonly string[], otherCode = 0): Promise<string> {
    const records = addresses.map((data) => ({ type: 'A' as const, name: host, data }))
    const socket = createSocket('udp4', (message, from) => {
      const { id, questions = [] } = decode(message)
      const result = questions[0]?.type === 'A' ? { answers: records } : { flags: otherCode }
      socket.send(encode({ type: 'response', id, questions, ...result }), from.port, from.address)
    })
    sockets.push(socket)
    await once(socket.bind(0, '127.0.0.1'), 'listening')
    return `127.0.0.1:${socket.address().port}`
  }

  async function reasonWith(server: string, upstream?: string): Promise<string | undefined> {
    const upstreamFile = join(folder, 'resolv.conf')
    if (upstream !== undefined) writeFileSync(upstreamFile, `# comment\nnameserver ${upstream}\nsearch .\n`)
    const obstacle = await checkName(host, {
      settings: {
        directory: 'https://acme-v02.api.letsencrypt.org/directory',
        dnsServers: [],
        publicAddresses: [publicAddress],
      },
      thumbprint: '',
      own: [],
      ports: { http: 0, https: 0 },
      signal: new AbortController().signal,
      localDns: { servers: [server], upstreamFile },
    })
    return obstacle?.reason
  }

  it('goes by the upstream servers if systemd-resolved answers from /etc/hosts', async () => {
    for (const ownAddress of ['127.0.1.1', '192.168.1.2']) {
      const stub = await dnsServer([ownAddress])
      equal(await reasonWith(stub, await dnsServer([publicAddress])), undefined)
      equal(await reasonWith(stub, await dnsServer([])), 'NameNotFound')
    }
  })

  it('passes if there is no upstream server that works', async () => {
    const stub = await dnsServer(['127.0.1.1'])
    equal(await reasonWith(stub), undefined)
    equal(await reasonWith(stub, await dnsServer([], serverFailure)), undefined)
    equal(await reasonWith(stub, 'malformed'), undefined)
  })

  it('needs only one address family', async () => {
    equal(await reasonWith(await dnsServer([publicAddress], serverFailure)), undefined)
    equal(await reasonWith(await dnsServer([], serverFailure)), 'LookupFailed')
  })
})
