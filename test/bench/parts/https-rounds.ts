// HTTPS for `bench proxy`: Traefik as the rival before the same backend and with the same certificate, and the load of
// clients of HTTP/2.
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { type ClientHttp2Session, connect } from 'node:http2'
import { join } from 'node:path'
import { createAuthority } from '../../../node/identity/ca.ts'
import { condaProgram } from '../../support/conda.ts'
import { type Round, roundOf, runLoad } from '../load.ts'

/** Requests that share a connection, as those of one page do. */
const streamsOfOne = 4

/** Writes tls.crt and tls.key for web.test. */
export async function writeCertificate(folder: string): Promise<void> {
  const { certificate, privateKey } = await createAuthority('web.test', Date.now())
  writeFileSync(join(folder, 'tls.crt'), certificate)
  writeFileSync(join(folder, 'tls.key'), privateKey)
}

/**
 * Traefik from conda-forge with its defaults, on the first processor from its start: Go counts its processors then.
 * Throws if it cannot be had.
 */
export function startTraefik(port: number, backend: number, folder: string): ChildProcess {
  const pair = { certFile: join(folder, 'tls.crt'), keyFile: join(folder, 'tls.key') }
  const file = join(folder, 'traefik.yaml')
  writeFileSync(
    file,
    JSON.stringify({
      http: {
        routers: { web: { rule: 'Host(`web.test`)', service: 'web', tls: {} } },
        services: { web: { loadBalancer: { servers: [{ url: `http://127.0.0.1:${backend}` }] } } },
      },
      tls: { stores: { default: { defaultCertificate: pair } } },
    }),
  )
  const words = [
    `--entrypoints.web.address=127.0.0.1:${port}`,
    `--providers.file.filename=${file}`,
    '--global.checknewversion=false',
    '--global.sendanonymoususage=false',
  ]
  return spawn('taskset', ['--cpu-list', '0', condaProgram('traefik'), ...words], {
    stdio: ['ignore', 'ignore', 'inherit'],
  })
}

function ask(session: ClientHttp2Session | undefined): Promise<void> {
  return new Promise((resolve, reject) => {
    const stream = session?.request({ ':authority': 'web.test', 'user-agent': 'bench', accept: '*/*' })
    stream?.once('response', (headers) =>
      headers[':status'] === 200
        ? stream.resume().once('end', resolve)
        : reject(new Error(`status ${headers[':status']}`)),
    )
    stream?.once('error', reject)
  })
}

/** So many clients with one request under way each: what a proxy answers in a second. */
export async function http2Round(port: number, clients: number, durationMs: number): Promise<Round> {
  const sessions = Array.from({ length: Math.ceil(clients / streamsOfOne) }, () =>
    connect(`https://127.0.0.1:${port}`, { servername: 'web.test', rejectUnauthorized: false }),
  )
  await Promise.all(sessions.map((session) => once(session, 'connect')))
  const result = await runLoad({ clients, durationMs, firstClient: 0 }, (client) =>
    ask(sessions[client % sessions.length]),
  )
  for (const session of sessions) session.destroy()
  return roundOf([result])
}
