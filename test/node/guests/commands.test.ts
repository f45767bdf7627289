// Commands on a follower's control socket, passed on over TLS and answered by the routes of a holder.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer, type Server } from 'node:https'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { request } from 'node:http'
import { buffer, text } from 'node:stream/consumers'
import type { KubeletEndpoint } from '../../../node/apiserver/kubelets/kubelet-connection.ts'
import { type ClusterStatus, passphraseHeader, type PeerStatus } from '../../../node/base/control.ts'
import { silentLogger } from '../../../node/base/logger.ts'
import { type ControlRoutes, ControlServer } from '../../../node/control/control-server.ts'
import { peerUnknown } from '../../../node/peer/errors.ts'
import { commandsOfFollowers, Passing } from '../../../node/guests/commands.ts'
import { followerRoutes } from '../../../node/guests/follower-routes.ts'
import { parseRequest } from '../../../node/kubelet/server/requests.ts'
import { HandMembership } from '../../support/controllers/control-plane.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { testCertificates } from '../../support/identity/test-certificates.ts'

const peerOf = (name: string, more: Partial<PeerStatus> = {}): PeerStatus => ({
  name,
  peerId: name,
  address: '',
  apiServer: '',
  role: 'peer',
  state: 'alive',
  runtime: '',
  rootless: false,
  ...more,
})

const statusOf = (term: number, ...peers: readonly PeerStatus[]): ClusterStatus => ({
  cluster: 'c',
  incarnation: 1,
  term,
  leader: '',
  revision: 1,
  featureLevel: 9,
  removed: false,
  peers,
  works: [],
})

describe('guests / commands of followers', () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-commands-'))
  const socketPath = join(folder, 'shoal.sock')
  const clock = new ManualClock()
  const membership = new HandMembership(clock)
  const servers: Server[] = []
  const endpoints = new Map<string, KubeletEndpoint>()
  const hangs = Promise.withResolvers<void>()
  let holders: readonly string[] = []
  const passing = new Passing({ holders: () => holders, endpoint: (name) => endpoints.get(name), membership, clock })
  const access = {
    adminKubeconfig: (server: string) => Promise.resolve(`own, for ${server}`),
    sharedApi: () => undefined,
  }
  const ownStatus = (): ClusterStatus => statusOf(0, peerOf('self', { pid: 7, trouble: 'no lease' }))
  const routes = followerRoutes({ passing, clock, access, ownStatus, ownApi: () => 'https://self' })
  const control = new ControlServer(socketPath, () => routes, silentLogger)

  const routesOf = (name: string): ControlRoutes => ({
    'GET /status': () => Promise.resolve(statusOf(3, peerOf(name, { pid: 1 }), peerOf('self'))),
    'GET /kubeconfig': () => Promise.resolve('of the holder'),
    'POST /dashboard-token': () => Promise.resolve({ token: 't', address: `https://${name}` }),
    'POST /restore': async ({ stream, query, headers }) => ({
      bytes: (await buffer(stream)).length,
      namespace: query.get('namespace'),
      word: headers?.[passphraseHeader],
    }),
    'POST /backup': () => Promise.resolve(Readable.from(['all ', 'of it'])),
    'POST /upgrade': () => Promise.reject(peerUnknown.make({ name })),
    'DELETE /peers/*': ({ argument }) => Promise.resolve(`${name} removes ${argument}`),
    'POST /undo': () => new Promise(() => hangs.resolve()),
  })

  before(async () => {
    const {
      server: { certificate: cert, key, ca },
      machine,
    } = await testCertificates()
    const own = await machine('self', 'self')
    for (const name of ['ant', 'bee']) {
      const serve = commandsOfFollowers(Promise.resolve(routesOf(name)), silentLogger)
      const server = createServer({ cert, key, ca, requestCert: true }, (incoming, response) => {
        const asked = parseRequest(incoming.url ?? '', 0)
        if (asked?.kind === 'command') void serve(asked.target, { request: incoming, response })
      })
      servers.push(server)
      await once(server.listen(0, '127.0.0.1'), 'listening')
      const bound = server.address()
      ok(typeof bound === 'object' && bound !== null)
      const endpoint = {
        host: '127.0.0.1',
        port: bound.port,
        serverName: 'n1',
        ca,
        certificate: own.cert,
        privateKey: own.key,
      }
      endpoints.set(name, endpoint).set('impostor', { ...endpoint, serverName: 'impostor' })
    }
    await control.start()
  })
  beforeEach(() => {
    holders = ['ant', 'bee']
    for (const name of [...holders, 'impostor']) membership.set(name, 'alive')
  })
  after(async () => {
    await control.stop()
    for (const server of servers) server.close().closeAllConnections()
    rmSync(folder, { recursive: true })
  })

  function ask(
    method: string,
    path: string,
    body?: Buffer,
    headers = {},
  ): Promise<readonly [number | undefined, string]> {
    return new Promise((resolve, reject) => {
      request({ socketPath, method, path, headers }, (answer) =>
        resolve(text(answer).then((said) => [answer.statusCode, said])),
      )
        .on('error', reject)
        .end(body)
    })
  }

  it('bodies, queries, headers and streams pass as they are', async () => {
    const [, said] = await ask('POST', '/restore?namespace=a%26b', Buffer.alloc(3_000_000), {
      [passphraseHeader]: 'open',
    })
    deepEqual(JSON.parse(said), { bytes: 3_000_000, namespace: 'a&b', word: 'open' })
    deepEqual(await ask('POST', '/backup'), [200, 'all of it'])
  })

  it('a refusal keeps its code, also if it comes before a long body is read', async () => {
    const [status, said] = await ask('POST', '/upgrade', Buffer.alloc(8_000_000))
    deepEqual([status, JSON.parse(said).code], [409, 'SHOAL_PEER_UNKNOWN'])
  })

  it('nothing is sent to a machine that does not prove itself, and no holder is asked to remove itself', async () => {
    holders = ['unknown', 'impostor', 'ant', 'bee']
    deepEqual(await ask('DELETE', '/peers/cat'), [200, 'ant removes cat'])
    deepEqual(await ask('DELETE', '/peers/ant'), [200, 'bee removes ant'])
  })

  it('status, kubeconfig and the dashboard are those of this machine', async () => {
    deepEqual(
      JSON.parse((await ask('GET', '/status'))[1]),
      statusOf(3, peerOf('ant'), peerOf('self', { pid: 7, trouble: 'no lease' })),
    )
    deepEqual(await ask('GET', '/kubeconfig'), [200, 'own, for https://self'])
    deepEqual(JSON.parse((await ask('POST', '/dashboard-token'))[1]), { token: 't', address: 'https://self' })
  })

  it('a holder does not answer for itself what is about the machine that asks', async () => {
    const answer = await passing.pass({ method: 'GET', target: '/kubeconfig' })
    equal(answer.isOk, false)
    match(await answer.text(), /does not know GET \/kubeconfig/)
  })

  it('without a holder status shows what the machine sees, and other commands say why not', async () => {
    holders = ['impostor']
    deepEqual(JSON.parse((await ask('GET', '/status'))[1]), ownStatus())
    equal(JSON.parse((await ask('POST', '/backup'))[1]).code, 'SHOAL_NO_HOLDER')
  })

  it('status waits for no holder that seems dead', async () => {
    for (const name of holders) membership.set(name, 'dead')
    deepEqual(JSON.parse((await ask('GET', '/status'))[1]), ownStatus())
  })

  it('a command ends with the death of its holder, and is not given to another', async () => {
    const answer = passing.pass({ method: 'POST', target: '/undo' })
    await hangs.promise
    membership.set('ant', 'dead')
    await rejects(answer, /ant did not respond: it seems dead/)
  })
})
