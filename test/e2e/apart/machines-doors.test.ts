// What one machine can have of another's kubelet, by the certificate that lies on its disk: a peer what its API server
// needs, a witness packages of Shoal, and a machine that has left nothing. Users go on through every peer. And what a
// Pod that mounts the whole machine sees of its keys.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { request } from 'node:https'
import type { IncomingMessage } from 'node:http'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { yardLayout } from '../../../node/cli/machines/layout.ts'
import { openTunnel } from '../../../node/cli/machines/tunnel.ts'
import { report, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

const pod = (name: string, node: string, image: string, more = '', mounts = ''): string => `
apiVersion: v1
kind: Pod
metadata: { name: ${name} }
spec:
  nodeName: ${node}
  terminationGracePeriodSeconds: 0
  tolerations: [{ operator: Exists }]${more}
  containers: [{ name: main, image: ${image}, imagePullPolicy: IfNotPresent${mounts}, command: [sh, -c, 'echo up; echo page > /tmp/index.html; exec httpd -f -p 8080 -h /tmp'] }]
---`

interface Identity {
  readonly ca: string
  readonly cert: string
  readonly key: string
}

describe("e2e / machines' doors", function () {
  this.timeout(120_000)
  let cluster: TestCluster
  let witness: Identity
  let second: Identity

  const told = async (name: string, ...args: readonly string[]): Promise<string> => {
    const { status, stdout, stderr } = await cluster.shoal(...args, '--data-dir', cluster.dataDirectory(name))
    equal(status, 0, `${args.join(' ')} on ${name}: ${stderr}`)
    return stdout.trim()
  }
  const kubectl = async (through: string, args: readonly string[], input?: string): Promise<string> => {
    const { status, stdout, stderr } = await cluster.kubectlOn(through, args, input)
    equal(status, 0, `kubectl ${args.join(' ')} through ${through}: ${stderr}`)
    return stdout
  }
  /** What lies on a machine's disk, as a thief finds it. */
  const identityOf = (name: string): Identity => {
    const text = (file: string): string => readFileSync(join(cluster.dataDirectory(name), 'certificates', file), 'utf8')
    return { ca: text('authority.crt'), cert: text('node.crt'), key: text('node.key') }
  }
  /** The begin of an answer of the first machine's kubelet. */
  const open = (who: Identity, path: string, method = 'GET'): Promise<IncomingMessage> =>
    new Promise((resolve, reject) => {
      const socket = openTunnel(yardLayout(cluster.home).tunnel, cluster.address('peer-1'), 10250)
      request({ path, method, createConnection: () => connect({ socket, servername: 'peer-1', ...who }) }, resolve)
        .on('error', reject)
        .end()
    })
  const asked = [
    ['/metrics'],
    ['/pods'],
    ['/containerLogs/default/near/main'],
    ['/exec/default/near/main?command=id&output=1'],
    ['/portForward/default/near?port=8080'],
    ['/shoal/image?name=docker.io/library/busybox:latest'],
    ['/shoal/images', 'POST'],
    [`/shoal/package?hash=${'a'.repeat(64)}`],
  ] as const
  const statuses = async (who: Identity): Promise<readonly number[]> => {
    const found: number[] = []
    for (const [path, method] of asked) {
      const answer = await open(who, path, method)
      answer.destroy()
      found.push(answer.statusCode ?? 0)
    }
    return found
  }

  before(async function () {
    this.timeout(300_000)
    // The test connects to kubelets from outside the tunnel.
    process.env['SHOAL_KUBELET_LISTEN_ALL'] = 'true'
    cluster = await TestCluster.up('--apart')
    await told('peer-1', 'init')
    await told('peer-2', 'join', await told('peer-1', 'token', 'create'))
    await told('peer-3', 'join', await told('peer-1', 'token', 'create', '--witness'))
    await eventually(
      'two Nodes',
      async () =>
        (await cluster.kubectlOn('peer-1', ['get', 'nodes', '-o', 'name'])).stdout.trim().split('\n').length === 2,
      60_000,
    )
    // A name that no registry has, and only the first machine.
    await cluster.inside(
      'peer-1',
      'ctr',
      '-n',
      'k8s.io',
      'images',
      'tag',
      'docker.io/library/busybox:latest',
      'reg.example/only/here:1',
    )
    const host = '\n  volumes: [{ name: host, hostPath: { path: / } }]'
    const pods = [
      pod('near', 'peer-1', 'busybox', host, ', volumeMounts: [{ name: host, mountPath: /host, readOnly: true }]'),
      pod('far', 'peer-2', 'busybox'),
    ]
    await kubectl('peer-1', ['apply', '-f', '-'], pods.join('\n'))
    await kubectl('peer-1', ['wait', '--for=condition=Ready', 'pod', '--all', '--timeout=60s'])
    witness = identityOf('peer-3')
    second = identityOf('peer-2')
  })
  after(async function () {
    this.timeout(60_000)
    await cluster?.purge()
  })

  const serve = async (through: string, name: string): Promise<void> => {
    match(await kubectl(through, ['exec', name, '--', 'cat', '/tmp/index.html']), /^page$/m)
    equal(await kubectl(through, ['logs', name]), 'up\n')
    const script = `"$0" --kubeconfig "$1" port-forward pod/${name} 18080:8080 > /dev/null & for i in $(seq 50); do wget -q -O - http://127.0.0.1:18080/ && break; sleep 0.2; done; kill $!`
    const answer = await cluster.inside(
      through,
      'env',
      `HOME=${cluster.home}`,
      'sh',
      '-c',
      script.replace('wget -q -O -', 'curl -s'),
      cluster.kubectlPath,
      join(cluster.home, `kubeconfig-${through}`),
    )
    equal(answer, 'page\n')
  }

  it('exec, logs and port-forward go through every peer to every other', async () => {
    for (const through of ['peer-1', 'peer-2']) for (const name of ['near', 'far']) await serve(through, name)
  })

  it('a peer may have everything, and a witness packages of Shoal', async () => {
    // Allowed, and then: no stream, no archive, no such package.
    deepEqual(await statuses(second), [200, 200, 200, 400, 400, 200, 500, 404])
    deepEqual(await statuses(witness), [403, 403, 403, 403, 403, 403, 403, 404])
  })

  it('a Pod that mounts the whole machine sees none of its keys', async () => {
    const seen = async (...command: readonly string[]): Promise<string> =>
      kubectl('peer-1', ['exec', 'near', '--', ...command])
    ok((await cluster.inside('peer-1', 'ls', '/var/lib/shoal')).includes('peer.key'))
    const shown = (await seen('ls', '/host/var/lib/shoal')).trim().split('\n')
    ok(shown.includes('kubelet'))
    deepEqual(
      shown.filter((name) => !['cni', 'kubelet', 'volumes'].includes(name)),
      [],
    )
    match(await seen('ls', '/host/var/lib/shoal/kubelet/pods'), /[0-9a-f-]{36}/)
  })

  it('an image that only one machine has starts on the other, though no registry can be reached', async () => {
    const startMs = performance.now()
    await kubectl('peer-2', ['apply', '-f', '-'], pod('only', 'peer-2', 'reg.example/only/here:1'))
    await kubectl('peer-2', ['wait', '--for=condition=Ready', 'pod/only', '--timeout=60s'])
    report('Pod ready with an image of another peer', startMs)
    match(await kubectl('peer-2', ['events', '--for', 'pod/only']), /was taken from another node/)
  })

  it('a machine that has left may have nothing, and what it has open ends', async () => {
    const following = await open(second, '/containerLogs/default/near/main?follow=true')
    following.resume()
    equal(following.statusCode, 200)
    const ended = once(following, 'close').catch(() => undefined)
    await told('peer-2', 'leave', '--force')
    await eventually(
      'the first machine to know',
      async () => (await open(second, '/healthz')).statusCode === 403,
      20_000,
    )
    const startMs = performance.now()
    deepEqual(
      await statuses(second),
      asked.map(() => 403),
    )
    await ended
    report('the log that it followed has ended', startMs)
    await serve('peer-1', 'near')
  })
})
