// Admin kubeconfigs with a real peer, API server and command: how they are listed, revoked and renewed.
import { deepEqual, doesNotMatch, equal, match, notEqual, ok, rejects } from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { chmodSync, lstatSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { transportOptionsOf } from '../../node/cli/kube-client.ts'
import { readKubeconfig } from '../../node/cli/kubeconfig.ts'
import { remoteRequest } from '../../node/cli/remote/request.ts'
import { httpTransport } from '../../node/client/http-transport.ts'
import { kubeconfig } from '../../node/control/kubeconfig.ts'
import { controlRoutes } from '../../node/control/routes.ts'
import { createPrivateKeyPem } from '../../node/identity/ca.ts'
import { createCsr, issueClient } from '../../node/identity/certificates.ts'
import { certificateId } from '../../node/identity/credentials.ts'
import { ReviewedAccess } from '../../node/kubelet/server/reviewed-access.ts'
import type { JsonObject } from '../../node/objects/json.ts'
import { listInvitations } from '../../node/peer/joining/invitations.ts'
import { fingerprintOf, readIssued } from '../../node/peer/keys/issued.ts'
import { putJson } from '../../node/peer/records.ts'
import { systemClock } from '../../node/platform/clock.ts'
import { userSigner } from '../../node/works/certificate-signer.ts'
import { eventually } from '../support/eventually.ts'
import { bearing } from '../support/identity/team.ts'
import { NodeBench } from './guards/benches/node.ts'

interface Admin {
  readonly file: string
  readonly id: string
  readonly x509: X509Certificate
  readonly certificate: string
  readonly privateKey: string
}

describe('integration / admin kubeconfigs', function () {
  this.timeout(60_000)
  let node: NodeBench
  let files = 0

  before(async () => {
    node = new NodeBench()
    await node.start()
    const clientCa = node.self.peer.identity.authority
    // Commands trust the peer's authority, and `api.http` the fixture's.
    node.api.server.renew({ ...node.self.peer.identity.serving, clientCa })
    Object.assign(node.api.authority, { certificate: clientCa })
  })
  after(() => node.stop())

  const run = ({ file }: Pick<Admin, 'file'>, line: string) =>
    node.users.command.run(...line.split(' '), '--kubeconfig', file)

  async function shoal(as: Pick<Admin, 'file'>, line: string): Promise<string> {
    const { status, out, err } = await run(as, line)
    equal(status, 0, err.join('\n'))
    return out.join('\n')
  }

  function save(text: string): string {
    const file = join(node.users.command.directory, `config-${files++}`)
    writeFileSync(file, text, { mode: 0o600 })
    return file
  }

  async function adminIn(file: string): Promise<Admin> {
    const { certificate = '', key: privateKey = '' } = await readKubeconfig(file)
    const x509 = new X509Certificate(certificate)
    return { file, id: certificateId(x509), x509, certificate, privateKey }
  }

  const fromRoot = async () => adminIn(save((await node.users.command.ask('kubeconfig')).out.join('\n')))
  const through = async (issuer: Admin) => adminIn(save(await shoal(issuer, 'kubeconfig')))

  /** One that was signed so many days ago, and of which the cluster has no record. */
  async function aged(days: number): Promise<Admin> {
    const { keys, peerId } = node.self.peer
    const issuer = keys.authority()
    ok(issuer)
    const privateKey = createPrivateKeyPem()
    const signedMs = Date.now() - days * 86_400_000
    const certificate = await issueClient(issuer, 'shoal-admin', await createCsr(privateKey), signedMs, peerId)
    const server = `https://127.0.0.1:${node.api.server.port}`
    const text = kubeconfig({ cluster: 'test', server, authority: issuer.certificate, certificate, privateKey })
    return adminIn(save(`# Mine.\n${text}`))
  }

  async function listed(as: Admin, id: string): Promise<readonly JsonObject[]> {
    const all: JsonObject[] = JSON.parse(await shoal(as, 'user list --json'))
    return all.filter((one) => one['id'] === id)
  }

  /** The API's status for each certificate or token. */
  function statuses(...credentials: readonly (Admin | string)[]): Promise<number[]> {
    const options = credentials.map((as) =>
      typeof as === 'string' ? { anonymous: true, headers: bearing(as) } : { as },
    )
    return Promise.all(options.map(async (one) => (await node.api.http('GET', '/api', one)).status))
  }

  async function post(as: Admin, path: string, body: object, more = {}) {
    const headers = { 'content-type': 'application/json', ...more }
    return JSON.parse((await node.api.http('POST', path, { as, headers, body: JSON.stringify(body) })).text)
  }

  it('lists each with its issuer and its last use', async () => {
    const owner = await fromRoot()
    const child = await through(owner)
    const list = await shoal(owner, 'user list')
    match(list, new RegExp(`shoal-admin +${owner.id} +cluster-admin .* node ant +now`))
    match(list, new RegExp(`${child.id} .* ${owner.id} +-$`, 'm'))
    await statuses(child)
    await eventually('its use', async () => (await listed(owner, child.id))[0]?.['lastUsedFrom'] === '127.0.0.1')
    const recorded = node.api.server.credentials.get('use', child.id)
    await shoal(child, 'user list')
    deepEqual(node.api.server.credentials.get('use', child.id), recorded)
  })

  it('lists and revokes one that 0.2.0 has recorded, and an unrecorded one from its first use', async () => {
    const [owner, old, unrecorded] = [await fromRoot(), await aged(1), await aged(1)]
    const { peer, store } = node.self
    const authority = fingerprintOf(new X509Certificate(peer.identity.authority))
    const record = { user: 'shoal-admin', expiresMs: old.x509.validToDate.getTime(), askedBy: peer.peerId, authority }
    await peer.commit(
      { conditions: [], writes: [putJson(`/shoal/certificates/${fingerprintOf(old.x509)}`, record)] },
      9000,
    )
    await statuses(unrecorded)
    await eventually('its entry', async () => (await listed(owner, unrecorded.id)).length === 1)
    ok(!readIssued(store).some(({ id }) => id === unrecorded.id), 'a use must not let it outlive a rotation')
    for (const { id } of [old, unrecorded]) await shoal(owner, `user revoke ${id}`)
    deepEqual(await statuses(owner, old, unrecorded), [200, 401, 401])
  })

  it("leaves only the certificates of root's commands out of the list", async () => {
    const owner = await fromRoot()
    const roots = await adminIn(save(await node.access.adminKubeconfig('https://ant', { transient: true })))
    const request = controlRoutes.kubeconfig.request({ query: { transient: true } })
    const owners = await adminIn(save(await remoteRequest(await readKubeconfig(owner.file), request)))
    deepEqual(await statuses(roots), [200])
    deepEqual(await listed(owner, roots.id), [])
    equal((await listed(owner, owners.id))[0]?.['through'], owner.id)
  })

  it('ends its watches, its dashboard sessions and its access to kubelets', async () => {
    const [owner, lost] = [await fromRoot(), await fromRoot()]
    const token = /eyJ\S+/.exec(await shoal(lost, 'token create --dashboard'))?.[0] ?? ''
    const code = await post(lost, '/dashboard/code', {})
    const { said, signature } = await post(lost, '/dashboard/session', code, { 'sec-fetch-site': 'same-origin' })
    const credentials = [lost, token, `${said}.${signature}`]
    const kubelet = new ReviewedAccess({ client: node.client, clock: systemClock() }, 'ant')
    const { subject, fingerprint256: fingerprint } = lost.x509.toLegacyObject()
    const exec = () => kubelet.refusal({ subject, fingerprint, authorization: undefined, method: 'POST', kind: 'exec' })
    const transport = httpTransport(transportOptionsOf(await readKubeconfig(lost.file)))
    const watch = transport.watch({ method: 'GET', path: '/api/v1/nodes?watch=true' }, new AbortController().signal)
    const events = watch[Symbol.asyncIterator]()
    await events.next()
    deepEqual([await statuses(...credentials), await exec()], [[200, 200, 200], undefined])

    await Promise.all([rejects(events.next()), shoal(owner, `user revoke ${lost.id}`)])
    await transport.close()
    deepEqual([await statuses(...credentials), (await exec())?.httpStatus], [[401, 401, 401], 403])
    match((await run(lost, 'kubeconfig')).err.join(), /was revoked.*as root on a node/)
    deepEqual(await listed(owner, lost.id), [])
  })

  it('offers to end what was issued through it, however indirectly, except the kubeconfig in use', async () => {
    const lost = await fromRoot()
    const [owner, child] = [await through(lost), await through(lost)]
    const grandchild = await through(child)
    const disguise = { 'impersonate-user': 'other', 'impersonate-group': 'system:masters' }
    const person = await post(child, '/shoal/users', { user: 'eve', seconds: 600 }, disguise)
    const account = await post(child, '/api/v1/namespaces/default/serviceaccounts/default/token', { spec: {} })
    const requested = await aged(0)
    const sign = userSigner({ user: async () => requested.certificate }, node.api.server.credentials)
    await sign('', 600, child.id)
    await shoal(grandchild, 'token create')
    const issued = [grandchild, requested, person.token, account.status.token]
    await shoal(owner, `user revoke ${child.id}`)

    const offer = await shoal(owner, `user revoke ${lost.id}`)
    for (const text of [grandchild.id, 'of eve', 'invitation', `${lost.id} --issued`]) match(offer, new RegExp(text))
    doesNotMatch(offer, new RegExp(owner.id))
    deepEqual(await statuses(...issued), [200, 200, 200, 200])
    await shoal(owner, `user revoke ${lost.id} --issued`)
    deepEqual(await statuses(owner, ...issued), [200, 401, 401, 401, 401])
    deepEqual(listInvitations(node.self.store), [])
    await rejects(sign('', 600, child.id), { code: 'SHOAL_CERTIFICATE_REFUSED' })
  })

  it('revokes the kubeconfig in use only by its ID and with consent', async () => {
    const [owner, other] = [await fromRoot(), await fromRoot()]
    match(await shoal(owner, 'user revoke shoal-admin --issued'), new RegExp(`${owner.id} stays valid`))
    equal((await run(owner, `user revoke ${owner.id}`)).status, 2)
    deepEqual(await statuses(owner, other), [200, 401])
    await shoal(owner, `user revoke ${owner.id} --yes`)
    deepEqual(await statuses(owner, await fromRoot()), [401, 200])
  })

  it('refuses an unknown ID, and a revocation that older nodes would ignore', async () => {
    const [owner, lost] = [await fromRoot(), await fromRoot()]
    for (const id of ['0123456789ab', 'root', '../oidc'])
      match((await run(owner, `user revoke ${id} --issued`)).err.join(), /no valid kubeconfig/)
    await shoal(owner, 'user add ann --role view')
    node.api.featureLevel = 11
    const [admin, personal] = [await run(owner, `user revoke ${lost.id}`), await run(owner, 'user revoke ann')]
    node.api.featureLevel = Infinity
    match(admin.err.join(), /shoal upgrade/)
    deepEqual([admin.status, personal.status], [1, 0])
  })

  it('renews a certificate in use once, under the same ID, so that one revocation ends both', async () => {
    const [owner, old] = [await fromRoot(), await aged(91)]
    const link = { file: `${old.file}.link` }
    symlinkSync(old.file, link.file)
    match((await run(link, 'user list')).err.join(), /is renewed for a year/)
    const renewed = await adminIn(old.file)
    ok(renewed.x509.validToDate.getTime() > Date.now() + 364 * 86_400_000)
    notEqual(renewed.privateKey, old.privateKey)
    match(readFileSync(old.file, 'utf8'), /^# Mine/)
    deepEqual([lstatSync(link.file).isSymbolicLink(), statSync(old.file).mode & 0o777], [true, 0o600])
    deepEqual((await run(link, 'user list')).err, [])
    deepEqual(
      (await listed(renewed, old.id)).map((one) => one['isCurrent']),
      [true],
    )
    await shoal(owner, `user revoke ${old.id}`)
    deepEqual(await statuses(old, renewed), [401, 401])
  })

  it('leaves a young or read-only file alone, and warns before the end', async () => {
    for (const [days, mode, warning] of [
      [89, 0o600, /^$/],
      [300, 0o400, /^$/],
      [340, 0o400, /expires at .* not renewed/],
    ] as const) {
      const admin = await aged(days)
      chmodSync(admin.file, mode)
      const { status, err } = await run(admin, 'user list')
      match(err.join(), warning)
      deepEqual([status, (await adminIn(admin.file)).certificate], [0, admin.certificate])
    }
  })

  it('calls an expired certificate expired, with the remedy', async () => {
    const expired = await aged(366)
    for (const line of ['status', 'user list', 'why'])
      match((await run(expired, line)).err.join(), /the client certificate expired at 2.*shoal add HOST/)
  })
})
