// Who gets what signed on real machines: four peers of which three vote, and a witness. The mirror cannot sign itself,
// and serves as everybody does. Then the witness is removed, and its machine is started from a copy of the mirror's
// data directory.
import { equal, match, ok } from 'node:assert/strict'
import { X509Certificate } from 'node:crypto'
import { cpSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

describe('e2e / signing', function () {
  this.timeout(120_000)
  let cluster: TestCluster
  let mirror = ''

  before(async function () {
    this.timeout(300_000)
    cluster = await TestCluster.up('--apart', '--peers', '5', '--voters', '3')
    await told('peer-1', 'init')
    const invitation = await told('peer-1', 'token', 'create', '--uses', '3')
    for (const name of ['peer-2', 'peer-3', 'peer-4']) await told(name, 'join', invitation)
    const { peers } = await eventually(
      'three voters and a mirror',
      async () => {
        const status = await cluster.local.status('peer-1')
        return status.peers.length === 4 && status.peers.filter(({ role }) => role === 'mirror').length === 1
          ? status
          : undefined
      },
      60_000,
    )
    mirror = peers.find(({ role }) => role === 'mirror')?.name ?? ''
  })
  after(async function () {
    this.timeout(60_000)
    await cluster?.purge()
  })

  const told = async (name: string, ...args: readonly string[]): Promise<string> => {
    const { status, stdout, stderr } = await cluster.shoal(...args, '--data-dir', cluster.dataDirectory(name))
    equal(status, 0, `${args.join(' ')} on ${name}: ${stderr}`)
    return stdout.trim()
  }
  /**
   * How often the copy has ended. One peer's word may be too little for that: the copy logs it, and runs on until the
   * others agree.
   */
  const endsOfCopy = (): number => {
    const lines = cluster.log('peer-5').split('\n')
    return lines.filter(
      (line) => line.includes('SHOAL_KEY_COPIED') && !line.includes('another peer takes this machine for a copy'),
    ).length
  }
  const certificateOf = (name: string): X509Certificate =>
    new X509Certificate(readFileSync(join(cluster.dataDirectory(name), 'certificates/serving.crt')))

  it('a mirror gives an administrator a kubeconfig that names it, and tokens', async () => {
    const kubeconfig = await told(mirror, 'kubeconfig', '--server', `https://${cluster.address(mirror)}:6443`)
    cluster.file(`kubeconfig-${mirror}`, kubeconfig, 0o600)
    const certificate = new X509Certificate(
      Buffer.from(/client-certificate-data: "?([\w+/=]+)/.exec(kubeconfig)?.[1] ?? '', 'base64'),
    )
    const { peers } = await cluster.local.status(mirror)
    equal(certificate.subjectAltName, `URI:shoal://asked-by/${peers.find(({ name }) => name === mirror)?.peerId}`)
    equal((await cluster.kubectlOn(mirror, ['create', 'serviceaccount', 'robot'])).status, 0)
    const token = await cluster.kubectlOn(mirror, ['create', 'token', 'robot'])
    equal(token.status, 0, token.stderr)
    const who = await cluster.kubectlOn('peer-1', [
      'auth',
      'whoami',
      '-o',
      'jsonpath={.status.userInfo.username}',
      '--token',
      token.stdout.trim(),
      '--client-certificate=',
      '--client-key=',
    ])
    ok(who.status === 0 || /cannot create|forbidden/i.test(who.stderr), who.stderr)
    const pod =
      'apiVersion: v1\nkind: Pod\nmetadata: { name: there }\nspec:\n' +
      `  nodeName: ${mirror}\n  containers: [{ name: main, image: busybox, imagePullPolicy: IfNotPresent, command: [sleep, "1000000"] }]\n`
    equal((await cluster.kubectlOn(mirror, ['apply', '-f', '-'], pod)).status, 0)
    const ready = await cluster.kubectlOn(mirror, ['wait', '--for=condition=Ready', 'pod/there', '--timeout=60s'])
    equal(ready.status, 0, ready.stderr)
    await cluster.kubectlOn(mirror, ['delete', 'pod/there', '--wait=false'])
  })

  it('a witness has a certificate that names itself only, and is told when it is removed', async () => {
    await told('peer-5', 'join', await told(mirror, 'token', 'create', '--witness'))
    const names = certificateOf('peer-5').subjectAltName ?? ''
    match(names, /DNS:peer-5/)
    ok(!names.includes('kubernetes'), names)
    match(certificateOf(mirror).subjectAltName ?? '', /DNS:kubernetes\.default\.svc/)
    await told('peer-1', 'peer', 'remove', 'peer-5', '--force')
    await eventually(
      'the witness to know',
      () => Promise.resolve(cluster.log('peer-5').includes('this peer was removed from the cluster')),
      30_000,
    )
  })

  it("a copy of a peer's data ends with the reason, status names both machines, and the peer goes on", async () => {
    const [from, to] = [cluster.dataDirectory(mirror), cluster.dataDirectory('peer-5')]
    await cluster.whileDown('peer-5', async () => {
      await cluster.whileDown(mirror, () => {
        for (const name of ['peer.key', 'cluster.json', 'certificates', 'log', 'state', 'proposal-counter']) {
          rmSync(join(to, name), { recursive: true, force: true })
          cpSync(join(from, name), join(to, name), { recursive: true })
        }
      })
      await cluster.member(mirror)
    })
    await eventually('the copy to end', () => endsOfCopy() > 0, 60_000)
    const both = `another machine (${cluster.address('peer-5')}) showed the key of this one (${cluster.address(mirror)}) and was refused`
    await eventually(
      'status to say so',
      async () => {
        const seen = await Promise.all(
          ['peer-1', 'peer-2', 'peer-3', 'peer-4']
            .filter((name) => name !== mirror)
            .map((name) => cluster.local.status(name)),
        )
        return seen.some(({ peers }) => peers.some(({ name, trouble }) => name === mirror && trouble === both))
      },
      30_000,
    )
    equal((await cluster.kubectlOn(mirror, ['create', 'configmap', 'still-here'])).status, 0)
  })

  it('the copy is started again and again, and does not come in while the peer restarts', async () => {
    await cluster.whileDown(mirror, async () => {
      const before = endsOfCopy()
      await eventually('the copy to try again', () => endsOfCopy() > before, 40_000)
    })
    await cluster.member(mirror)
    equal((await cluster.kubectlOn(mirror, ['create', 'configmap', 'here-again'])).status, 0)
  })
})
