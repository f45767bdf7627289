// Leads an unmodified Lexicon to the mocks of provider-apis.ts: it is this process's HTTPS proxy, and forwards nothing.
import { deepEqual } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { setDefaultCACertificates } from 'node:tls'
import { reservePort } from '../network/ports.ts'
import { MockZone, providerApis, type Row } from './provider-apis.ts'

/** Makes a virtual environment with the Lexicon of Debian's next release. Returns the folder for the PATH. */
export function laterLexicon(folder: string): string {
  const outputOf = (file: string, ...args: readonly string[]) => execFileSync(file, args, { encoding: 'utf8' }).trim()
  const unpacked = outputOf(join(import.meta.dirname, '../../later-package.sh'), 'forky', 'python3-lexicon')
  outputOf('/usr/bin/python3', '-m', 'venv', '--without-pip', '--system-site-packages', folder)
  const python = join(folder, 'bin/python3')
  const site = outputOf(python, '-c', 'import site; print(site.getsitepackages()[0])')
  writeFileSync(join(site, 'lexicon.pth'), join(unpacked, 'usr/lib/python3/dist-packages'))
  writeFileSync(join(folder, 'bin/lexicon'), `#!${python}\n`)
  return join(folder, 'bin')
}

/** All providers, with one zone. It changes the proxy and the trusted authorities of the process for good. */
export class HostedProviders {
  readonly zone = new MockZone()
  connections = 0
  /** Runs after each request that changed the zone, before its response. */
  afterWrite = (_before: readonly Row[]): void => undefined

  async start(cleanUp: AsyncDisposableStack): Promise<void> {
    deepEqual(Object.keys(networkInterfaces()), ['lo'], 'the code of providers may run only in an isolated network')
    const names = Object.keys(providerApis).map((host) => `DNS:${host}`)
    const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout - -subj /CN=mock -addext'
    const args = [...request.split(' '), `subjectAltName=${names.join()}`]
    const pem = execFileSync('openssl', args, { encoding: 'utf8', stdio: 'pipe' })
    const cert = pem.slice(pem.indexOf('-----BEGIN CERTIFICATE'))
    const api = createTlsServer({ key: pem, cert }, (incoming, response) => void this.#serve(incoming, response))
    const proxy = createServer().on('connect', (_request, socket) => {
      this.connections++
      socket.write('HTTP/1.1 200 OK\r\n\r\n')
      api.emit('connection', socket)
    })
    const port = await reservePort()
    await once(cleanUp.use(proxy).listen(port, '127.0.0.1'), 'listening')
    setDefaultCACertificates([cert])
    const url = `http://127.0.0.1:${port}`
    Object.assign(process.env, { HTTPS_PROXY: url, https_proxy: url, NO_PROXY: '127.0.0.1', no_proxy: '127.0.0.1' })
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const url = new URL(`https://${request.headers.host}${request.url}`)
    const body = await text(request)
    const before = this.zone.rows
    const answer = providerApis[url.hostname]?.(this.zone, { method: request.method ?? '', url, body }) ?? 404
    if (this.zone.rows !== before) this.afterWrite(before)
    if (typeof answer === 'number') response.writeHead(answer).end()
    else response.end(typeof answer === 'string' ? answer : JSON.stringify(answer))
  }
}
