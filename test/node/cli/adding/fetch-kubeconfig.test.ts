// The kubeconfig that `shoal add` brings back: which server it names, tried against a TLS server on loopback, and what
// it must not contain.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createServer, type Server } from 'node:tls'
import { type Fetched, fetchKubeconfig } from '../../../../node/cli/adding/fetch-kubeconfig.ts'
import { badKubeconfig } from '../../../../node/cli/errors.ts'
import { kubeconfig } from '../../../../node/control/kubeconfig.ts'
import { testCertificates } from '../../../support/identity/test-certificates.ts'

describe('cli / adding / fetch kubeconfig', function () {
  this.timeout(20_000)
  let folder: string
  let server: Server
  let port: number
  let text: string

  /** The peer takes itself to be at 127.0.0.9, where nothing listens; its certificate names 127.0.0.1. */
  async function listenAt(address: string): Promise<void> {
    const {
      ca,
      admin,
      server: { certificate, key },
    } = await testCertificates()
    server = createServer({ cert: certificate, key }, (socket) => socket.on('error', () => socket.destroy())).listen(
      0,
      address,
    )
    await once(server, 'listening')
    const bound = server.address()
    ok(typeof bound === 'object' && bound !== null)
    port = bound.port
    text = kubeconfig({
      cluster: 'abcdef012',
      server: `https://127.0.0.9:${port}`,
      authority: ca,
      certificate: admin.cert,
      privateKey: admin.key,
    })
  }
  const file = (): string => join(folder, 'config')
  const fetchBy = (...hostNames: readonly string[]): Promise<Fetched> =>
    fetchKubeconfig(
      { host: 'a', run: () => Promise.resolve(text) },
      hostNames.map((hostName) => ({ hostName, port: 22, isProxied: false })),
      file(),
    )

  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-fetch-'))
  })
  afterEach(() => {
    server.close()
    rmSync(folder, { recursive: true })
  })

  it('names a host that answers', async () => {
    await listenAt('127.0.0.1')
    deepEqual(await fetchBy('127.0.0.8', '127.0.0.1'), {
      context: 'shoal-abcdef01',
      server: `https://127.0.0.1:${port}`,
      isReached: true,
    })
    equal(readFileSync(file(), 'utf8').includes('tls-server-name'), false)
  })

  it('checks the certificate under the name of the API where it lacks that host', async () => {
    await listenAt('127.0.0.2')
    equal((await fetchBy('127.0.0.2')).isReached, true)
    match(readFileSync(file(), 'utf8'), /server: https:\/\/127\.0\.0\.2:\d+\n +tls-server-name: kubernetes\n/)
  })

  it('says so if none answers', async () => {
    await listenAt('127.0.0.2')
    deepEqual(await fetchBy('127.0.0.8'), {
      context: 'shoal-abcdef01',
      server: `https://127.0.0.8:${port}`,
      isReached: false,
    })
  })

  it('takes no program, no file and no entry of another cluster from the machine', async () => {
    await listenAt('127.0.0.1')
    const plain = text
    const added = ['    exec: { command: program }', '    client-key: /some/file'].map((line) =>
      plain.replace('  user:\n', `  user:\n${line}\n`),
    )
    for (text of [...added, plain.replaceAll('shoal-abcdef01', 'production')])
      await rejects(fetchBy('127.0.0.1'), badKubeconfig.is)
    equal(existsSync(file()), false)
  })
})
