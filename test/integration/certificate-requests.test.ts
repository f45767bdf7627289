// How somebody becomes a user of the cluster: a request made with openssl, approved with kubectl, and the certificate that comes back logs in.
// On the real API in process, signed with its own authority.
import { equal, match, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Startable } from '../../node/base/lifecycle.ts'
import { certificateSigner, expiryMs } from '../../node/works/certificate-signer.ts'
import { issueUser } from '../../node/identity/user-certificates.ts'
import { ApiFixture } from '../support/api/api-fixture.ts'
import { startControllers } from '../support/controllers/fixture-controllers.ts'
import { Kubectl } from '../support/kubectl.ts'

const clientSigner = 'kubernetes.io/kube-apiserver-client'

describe('integration / requests to sign certificates', function () {
  this.timeout(60_000)
  let fixture: ApiFixture
  let controllers: Startable
  let kubectl: Kubectl

  before(async () => {
    fixture = await ApiFixture.start()
    kubectl = fixture.kubectl
    controllers = await startControllers(fixture, [certificateSigner((csr, seconds) => issueUser(fixture.authority, csr, seconds, Date.now()))])
  })
  after(async () => {
    await controllers.stop()
    await fixture.stop()
  })

  const file = (name: string): string => join(fixture.directory, name)

  /** As the documentation of Kubernetes has people do it. */
  function requestOf(name: string, subject: string, spec: object = {}, key: readonly string[] = ['ec', '-pkeyopt', 'ec_paramgen_curve:prime256v1']): string {
    execFileSync('openssl', ['req', '-new', '-newkey', ...key, '-nodes', '-keyout', file(`${name}.key`), '-out', file(`${name}.csr`), '-subj', subject], { stdio: 'ignore' })
    return JSON.stringify({
      apiVersion: 'certificates.k8s.io/v1', kind: 'CertificateSigningRequest', metadata: { name },
      spec: { request: readFileSync(file(`${name}.csr`)).toString('base64'), signerName: clientSigner, usages: ['client auth'], ...spec },
    })
  }
  const create = (text: string, as: readonly string[] = []): Promise<string> => kubectl.ok(['create', '-f', '-', ...as], text)
  const certificateOf = async (name: string): Promise<string> => {
    await kubectl.ok(['wait', `csr/${name}`, '--for=jsonpath={.status.certificate}', '--timeout=20s'])
    return Buffer.from(await kubectl.ok(['get', 'csr', name, '-o', 'jsonpath={.status.certificate}']), 'base64').toString()
  }

  it('an approved one becomes a certificate with which its user logs in', async () => {
    await create(requestOf('jane', '/CN=jane/O=dev', { expirationSeconds: 86_400 }, ['rsa:2048']))
    match(await kubectl.ok(['get', 'csr']), /jane +\d+s +kubernetes.io\/kube-apiserver-client +kubernetes-admin +24h +Pending\n/)
    match(await kubectl.ok(['certificate', 'approve', 'jane']), /jane approved/)
    const certificate = await certificateOf('jane')
    match(await kubectl.ok(['get', 'csr', 'jane']), /Approved,Issued\n$/)
    const privateKey = readFileSync(file('jane.key')).toString()
    writeFileSync(file('jane.config'), fixture.kubeconfig({ certificate, privateKey }))
    const jane = new Kubectl(file('jane.config'), fixture.directory)
    match(await jane.ok(['auth', 'whoami']), /Username +jane\nGroups +\[dev system:authenticated\]/)
    match((await jane.run(['get', 'pods'])).stderr, /pods is forbidden: User "jane" cannot list resource "pods"/)
  })

  it('nobody becomes an administrator, a machine or an API server by an approval', async () => {
    const { stderr } = await kubectl.run(['create', '-f', '-'], requestOf('mallory', '/CN=mallory/O=system:masters'))
    match(stderr, /certificatesigningrequests.certificates.k8s.io "mallory" is forbidden: use of kubernetes.io\/kube-apiserver-client signer with system:masters group is not allowed/)
    match((await kubectl.run(['create', '-f', '-'], requestOf('ghost', '/CN=system:node:ghost/O=system:nodes'))).stderr, /the group system:nodes is reserved for nodes/)
    match((await kubectl.run(['create', '-f', '-'], requestOf('proxy', '/CN=front-proxy-client'))).stderr, /the name front-proxy-client is reserved for the API servers/)
  })

  it('who approves needs the right to, for the signer', async () => {
    await kubectl.ok(['create', 'clusterrole', 'approver', '--verb=get,update,patch,create', '--resource=certificatesigningrequests,certificatesigningrequests/approval'])
    await kubectl.ok(['create', 'clusterrolebinding', 'approver', '--clusterrole=approver', '--user=bob'])
    await create(requestOf('kate', '/CN=kate'), ['--as=bob'])
    equal(await kubectl.ok(['get', 'csr', 'kate', '-o', 'jsonpath={.spec.username}']), 'bob')
    match((await kubectl.run(['certificate', 'approve', 'kate', '--as=bob'])).stderr, /user not permitted to approve requests with signerName "kubernetes.io\/kube-apiserver-client"/)
    await kubectl.ok(['create', 'clusterrolebinding', 'signers', '--clusterrole=system:certificates.k8s.io:kube-apiserver-client-approver', '--user=bob'])
    match(await kubectl.ok(['certificate', 'approve', 'kate', '--as=bob']), /kate approved/)
    match(await certificateOf('kate'), /BEGIN CERTIFICATE/)
  })

  it('a denied one stays denied, and one that is no user fails with the reason', async () => {
    await create(requestOf('dave', '/CN=dave'))
    match(await kubectl.ok(['certificate', 'deny', 'dave']), /dave denied/)
    match((await kubectl.run(['certificate', 'approve', 'dave'])).stderr, /already Denied/)
    await create(requestOf('server', '/CN=server', { usages: ['server auth'] }))
    await kubectl.ok(['certificate', 'approve', 'server'])
    await kubectl.ok(['wait', 'csr/server', '--for=condition=Failed', '--timeout=20s'])
    match(await kubectl.ok(['get', 'csr']), /dave .*Denied\n[^]*server .*Approved,Failed\n/)
  })

  it('other signers decide for themselves, each writer through its own door', async () => {
    await create(requestOf('web', '/CN=web', { signerName: 'example.com/web', usages: ['server auth'] }))
    const patch = (subresource: string, body: object): ReturnType<Kubectl['run']> => kubectl.run(['patch', 'csr', 'web', `--subresource=${subresource}`, '--type=merge', '-p', JSON.stringify(body)])
    const approved = { type: 'Approved', status: 'True', reason: 'Test' }
    match((await patch('status', { status: { conditions: [approved] } })).stderr, /updates may not add a condition of type "Approved"/)
    const body = { metadata: { annotations: { seen: 'yes' } }, status: { certificate: 'AAAA', conditions: [approved] } }
    const { status } = await fixture.http('PATCH', '/apis/certificates.k8s.io/v1/certificatesigningrequests/web/approval', { body: JSON.stringify(body), headers: { 'content-type': 'application/merge-patch+json' } })
    equal(status, 200)
    equal(await kubectl.ok(['get', 'csr', 'web', '-o', 'jsonpath={.metadata.annotations.seen} {.status.conditions[*].type} {.status.certificate}']), 'yes Approved ')
    const certificate = Buffer.from(fixture.authority.certificate).toString('base64')
    equal((await patch('status', { status: { certificate } })).stderr, '')
    match((await patch('status', { status: { certificate: null } })).stderr, /updates may not modify existing certificate content/)
    match((await patch('status', { status: { conditions: null } })).stderr, /updates may not remove a condition of type "Approved"/)
  })

  it('they go by the time that peers agree on, whatever the clock of who holds the work says', async () => {
    await create(requestOf('old', '/CN=old'))
    const dayLater = await startControllers(fixture, [certificateSigner(() => Promise.reject(new Error('nothing is approved')))], () => Date.now() + 86_400_000)
    await kubectl.ok(['wait', 'csr/old', '--for=delete', '--timeout=20s'])
    await dayLater.stop()
  })

  it('they go an hour after the decision, or a day after they were made', () => {
    const madeMs = Date.parse('2026-01-01T00:00:00Z')
    const spec = { request: '', signerName: clientSigner }
    const metadata = { name: 'x', creationTimestamp: '2026-01-01T00:00:00Z' }
    equal(expiryMs({ metadata, spec }) - madeMs, 86_400_000)
    const expiry = expiryMs({ metadata, spec, status: { conditions: [{ type: 'Approved', status: 'True', lastUpdateTime: '2026-01-01T05:00:00Z' }] } })
    ok(expiry - madeMs === 6 * 3_600_000)
  })
})
