// An API server of one peer over a memory store, with real certificates and sockets on a free port of this machine, a
// kubeconfig for an administrator and what a cluster begins with. For every test that needs an API to talk to.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { randomBytes, randomUUID } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { request } from 'node:https'
import type { Duplex } from 'node:stream'
import { connect as connectTls } from 'node:tls'
import type { TLSSocket } from 'node:tls'
import { createApiServer } from '../../../node/apiserver/api-server.ts'
import type { CatchUp } from '../../../node/apiserver/team/revocation-check.ts'
import type { ApiServer, ApiServerDeps } from '../../../node/apiserver/api-server.ts'
import { bootstrapCluster } from '../../../node/apiserver/bootstrap.ts'
import type { KubeletConnections, KubeletEndpoint } from '../../../node/apiserver/kubelets/kubelet-connection.ts'
import type { Ids } from '../../../node/apiserver/rest.ts'
import { reportingLogger } from '../../../node/base/exceptions.ts'
import { silentLogger } from '../../../node/base/logger.ts'
import type { Logger } from '../../../node/base/logger.ts'
import type { Transport } from '../../../node/client/types.ts'
import type { ControlRoutes } from '../../../node/control/control-server.ts'
import { runCommand } from '../../../node/control/through-api.ts'
import { apiFeatures } from '../../../node/daemon/api-features.ts'
import { concealing, revealing } from '../../../node/peer/keys/secrets-at-rest.ts'
import type { IsMember } from '../../../node/identity/authentication.ts'
import { createAuthority, createPrivateKeyPem, createTokenKey } from '../../../node/identity/ca.ts'
import type { KeyedCertificate } from '../../../node/identity/ca.ts'
import { frontProxy } from '../../../node/identity/users.ts'
import { signToken } from '../../../node/identity/tokens.ts'
import { createCsr, issueCertificate, servingNames } from '../../../node/identity/certificates.ts'
import type { ObjectRanges } from '../../../node/base/cluster-network.ts'
import type { JsonObject } from '../../../node/objects/json.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { newestRelease, type Release } from '../../../node/base/releases.ts'
import { resources } from '../../../node/resources/registry.ts'
import { createMetrics } from '../../../node/telemetry/metrics.ts'
import { seededRandom } from '../../../protocol/base/random.ts'
import { Kubectl } from '../kubectl.ts'
import { SingleAgreed } from './single-agreed.ts'
import { issueAdministrator } from '../identity/test-certificates.ts'

export const administrator = { name: 'kubernetes-admin', groups: ['system:masters', 'system:authenticated'] }

/** Ids as the daemon makes them. */
export const testIds: Ids = {
  uid: () => randomUUID(),
  suffix: (length) => [...randomBytes(length)].map((byte) => 'bcdfghjklmnpqrstvwxz2456789'.charAt(byte % 27)).join(''),
}

export interface HttpAnswer {
  readonly status: number
  readonly headers: { readonly [name: string]: string | string[] | undefined }
  readonly text: string
  readonly bytes: Buffer
}

/** The state of a real peer, to be served in place of the fixture's own. */
type PeerState = Pick<ApiServerDeps, 'store' | 'agreed' | 'peerCredentials'>

export class ApiFixture {
  readonly agreed = new SingleAgreed(systemClock())
  readonly server: ApiServer
  readonly directory = mkdtempSync(join(tmpdir(), 'shoal-api-'))
  readonly authority: KeyedCertificate
  readonly admin: KeyedCertificate
  readonly kubectl: Kubectl
  /** Whose certificates count; everybody's unless a test says otherwise. */
  isMember: IsMember = () => true
  /** What the cluster speaks; a test may change it at any time. */
  release: Release = newestRelease
  /** The agreed feature level; above all that there are unless a test says otherwise. */
  featureLevel = Number.POSITIVE_INFINITY
  /** Set while this peer knows that it was set back. */
  catchUp: CatchUp | undefined
  /** Works that nobody does. */
  readonly idleWorks = new Set<string>()
  /** The other full peers, each with the way to its API. */
  readonly otherPeers = new Map<string, KubeletEndpoint | undefined>()
  /** Followers that have held the state. */
  formerPeers: readonly string[] = []
  /** Those of the daemon's control socket. */
  routes: ControlRoutes = {}
  /** Nodes of guests. */
  readonly guests = new Set<string>()

  private constructor(authority: KeyedCertificate, admin: KeyedCertificate, serving: KeyedCertificate, kubelets: KubeletConnections, logger: Logger, views: { readonly [path: string]: () => JsonObject }, ranges: ObjectRanges | undefined, name: string, state: PeerState | undefined) {
    this.authority = authority
    this.admin = admin
    const key = createTokenKey()
    // As in the daemon: Secrets are ciphertext in the store.
    const dataKey = Buffer.alloc(32, 7)
    this.server = createApiServer({
      judgePerson: () => undefined,
      isSetBack: () => this.catchUp !== undefined,
      catchUp: () => this.catchUp ?? { node: name, absent: [] },
      peerCredentials: undefined,
      features: apiFeatures,
      store: revealing(this.agreed.store, () => dataKey), agreed: concealing(this.agreed, () => dataKey), resources, clock: systemClock(), random: seededRandom(7), ids: testIds,
      logger, metrics: createMetrics(), kubelets, tokenKeys: () => [key], signToken: (_keyId, input) => Promise.resolve(signToken(key.privateKey, input)), proxyCertificate: () => this.user(frontProxy, []), isMember: (certificate) => this.isMember(certificate), isGuest: (node) => this.guests.has(node),
      release: () => this.release,
      featureLevel: () => this.featureLevel,
      isWorking: (work) => !this.idleWorks.has(work),
      commands: (command) => runCommand({ name, routes: this.routes, logger }, command),
      audit: {
        directory: join(this.directory, 'audit'), self: name, endpoint: (peer) => this.otherPeers.get(peer),
        peers: () => [name, ...this.otherPeers.keys()], formerPeers: () => this.formerPeers,
      },
      views: Object.fromEntries(Object.entries(views).map(([path, view]) => [path, () => Promise.resolve(view())])),
      ...state,
    }, {
      addresses: ['127.0.0.1'], port: 0, serverAddress: '127.0.0.1:6443', defaultTolerationSeconds: 300, ranges,
      serving: { certificate: serving.certificate, privateKey: serving.privateKey, clientCa: authority.certificate },
    })
    this.kubectl = new Kubectl(join(this.directory, 'config'), this.directory)
  }

  static async start(kubelets: KubeletConnections = { endpoint: () => undefined }, logger: Logger = reportingLogger(silentLogger), views: { readonly [path: string]: () => JsonObject } = {}, ranges?: ObjectRanges, name = 'test', state?: PeerState): Promise<ApiFixture> {
    const nowMs = Date.now()
    const authority = await createAuthority('test', nowMs)
    const admin = await issueAdministrator(authority, administrator.name, nowMs)
    const privateKey = createPrivateKeyPem()
    const certificate = await issueCertificate(authority, {
      commonName: 'shoal', organizations: [], csr: await createCsr(privateKey), names: servingNames('test', ['127.0.0.1']), days: 1, usage: 'server',
    }, nowMs)
    const fixture = new ApiFixture(authority, admin, { certificate, privateKey }, kubelets, logger, views, ranges, name, state)
    await fixture.server.start()
    writeFileSync(join(fixture.directory, 'config'), fixture.kubeconfig(admin))
    await bootstrapCluster(fixture.transport(), 6443, undefined, ranges)
    await fixture.transport().send({ method: 'POST', path: '/api/v1/namespaces/default/serviceaccounts', body: { metadata: { name: 'default' } } })
    return fixture
  }

  /** Of a cluster with ranges of its own. */
  static withRanges(ranges: ObjectRanges): Promise<ApiFixture> {
    return ApiFixture.start(undefined, undefined, undefined, ranges)
  }

  transport(): Transport {
    return this.server.transport(administrator)
  }

  /** As the built-in controllers, which alone may mark Pods as tied or retained. */
  controllersTransport(): Transport {
    return this.server.transport({ ...administrator, name: 'system:kube-controller-manager' })
  }

  kubeconfig(user: KeyedCertificate): string {
    const data = (pem: string): string => Buffer.from(pem).toString('base64')
    return JSON.stringify({
      apiVersion: 'v1', kind: 'Config', 'current-context': 'test',
      clusters: [{ name: 'test', cluster: { server: `https://127.0.0.1:${this.server.port}`, 'certificate-authority-data': data(this.authority.certificate) } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin' } }],
      users: [{ name: 'admin', user: { 'client-certificate-data': data(user.certificate), 'client-key-data': data(user.privateKey) } }],
    })
  }

  /** A serving certificate for 127.0.0.1 and localhost. */
  async serving(): Promise<KeyedCertificate> {
    const privateKey = createPrivateKeyPem()
    const csr = await createCsr(privateKey)
    const certificate = await issueCertificate(this.authority, { commonName: 'kubelet', organizations: [], csr, names: servingNames('n1', ['127.0.0.1']), days: 1, usage: 'server' }, Date.now())
    return { certificate, privateKey }
  }

  /** A TLS connection of the administrator, for what no client library sends. */
  tls(): TLSSocket {
    return connectTls({ host: '127.0.0.1', port: this.server.port, ca: this.authority.certificate, cert: this.admin.certificate, key: this.admin.privateKey, servername: 'localhost', ALPNProtocols: ['http/1.1'] })
  }

  /** A client certificate for somebody else. */
  async user(commonName: string, organizations: readonly string[]): Promise<KeyedCertificate> {
    const privateKey = createPrivateKeyPem()
    const csr = await createCsr(privateKey)
    const certificate = await issueCertificate(this.authority, { commonName, organizations, csr, names: [], days: 1, usage: 'client' }, Date.now())
    return { certificate, privateKey }
  }

  /** One request over HTTPS as the administrator, or as nobody with `anonymous`. */
  http(method: string, path: string, options: { readonly body?: string; readonly headers?: { readonly [name: string]: string }; readonly anonymous?: boolean; readonly as?: KeyedCertificate } = {}): Promise<HttpAnswer> {
    return new Promise((resolve, reject) => {
      const { certificate, privateKey } = options.as ?? this.admin
      const client = options.anonymous === true ? {} : { cert: certificate, key: privateKey }
      const sent = request({ host: '127.0.0.1', port: this.server.port, method, path, ca: this.authority.certificate, ...client, headers: { ...options.headers, ...(options.body === undefined ? {} : { 'content-length': String(Buffer.byteLength(options.body)) }) }, agent: false }, (answer) => {
        const chunks: Buffer[] = []
        answer.on('data', (chunk: Buffer) => chunks.push(chunk))
        answer.on('end', () => resolve({ status: answer.statusCode ?? 0, headers: answer.headers, text: Buffer.concat(chunks).toString(), bytes: Buffer.concat(chunks) }))
      })
      sent.on('error', reject)
      sent.end(options.body)
    })
  }

  /** Asks as the administrator that a connection be upgraded; of a refusal there is the answer alone. */
  upgrade(path: string, protocol: string, headers: { readonly [name: string]: string } = {}): Promise<{ readonly answer: IncomingMessage; readonly socket: Duplex; readonly head: Buffer }> {
    return new Promise((resolve, reject) => {
      const sent = request({ host: '127.0.0.1', port: this.server.port, path, ca: this.authority.certificate, cert: this.admin.certificate, key: this.admin.privateKey, headers: { ...headers, connection: 'Upgrade', upgrade: protocol }, agent: false })
      sent.on('upgrade', (answer, socket, head) => resolve({ answer, socket, head }))
      sent.on('response', (answer) => resolve({ answer, socket: answer.socket, head: Buffer.alloc(0) }))
      sent.on('error', reject)
      sent.end()
    })
  }

  async stop(): Promise<void> {
    await this.server.stop()
    await this.agreed.store.close()
    rmSync(this.directory, { recursive: true, force: true })
  }
}
