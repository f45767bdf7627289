// Personal kubeconfigs and the audit log through what takes long: a guest, new keys, a peer that is cut off, and a new
// cluster from a backup.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'

const guest = 'peer-4'
const pods = 'https://127.0.0.1:6443/api/v1/namespaces/default/pods'
const closed = JSON.stringify({
  apiVersion: 'apiserver.config.k8s.io/v1',
  kind: 'AuthenticationConfiguration',
  anonymous: { enabled: false },
})

describe('e2e / kubernetes / team, long', function () {
  this.timeout(300_000)
  const folder = mkdtempSync(join(tmpdir(), 'shoal-team-'))
  let cluster: TestCluster
  const [backup, words] = [join(folder, 'team.backup'), 'four words that nobody says']
  const children: ChildProcess[] = []
  let [ann, kubeconfig] = ['', '']

  async function shoal(...args: readonly string[]): Promise<string> {
    const { status, stdout, stderr } = await cluster.shoal(...args)
    equal(status, 0, stderr)
    return stdout
  }

  /** Starts a command that goes on; answers how to get all that it has printed. */
  function start(...args: readonly string[]): () => string {
    const child = spawn(join(import.meta.dirname, '../../../shoal'), args, {
      env: { ...process.env, SHOAL_HOME: cluster.home },
      stdio: ['ignore', 'pipe', 'inherit'],
    })
    const chunks: Buffer[] = []
    child.stdout.on('data', (chunk: Buffer) => chunks.push(chunk))
    children.push(child)
    return () => Buffer.concat(chunks).toString()
  }

  const tokenIn = (text: string): string => /token: (\S+)/.exec(text)?.[1] ?? ''

  /** The status at a machine's own address, once the answer has ended in whatever way. */
  function statusAt(name: string, token: string, url = pods): Promise<string> {
    const curl =
      'curl --silent --noproxy "*" --cacert /var/lib/shoal/certificates/authority.crt --output /dev/null --write-out "%{http_code}" --header "$0" "$1" || true'
    return cluster.inside(name, 'sh', '-c', curl, `Authorization: ${token === '' ? '' : `Bearer ${token}`}`, url)
  }

  before(async () => {
    cluster = await TestCluster.up('--guests', '1')
    await shoal('audit', 'setup')
    await shoal('oidc', 'setup', cluster.file('closed.json', closed))
    const text = await shoal('user', 'add', 'ann', '--role', 'view')
    ann = tokenIn(text)
    kubeconfig = cluster.file('ann', text)
    await shoal('backup', backup, '--keys', '--passphrase-file', cluster.file('words', words))
  })
  afterEach(() => {
    for (const child of children.splice(0)) child.kill('SIGKILL')
  })
  after(async () => {
    rmSync(folder, { recursive: true })
    await cluster.purge()
  })

  it("the settings hold at a guest's address, and the log is followed from the full peers", async () => {
    const said = start('audit', 'log', '--follow', '--user', 'ann')
    deepEqual([await statusAt(guest, ann), await statusAt(guest, '', 'https://127.0.0.1:6443/version')], ['200', '401'])
    await eventually('the first event', () => /ann +list +200/.test(said()), 60_000)
    await statusAt('peer-2', ann, `${pods}/later`)
    await eventually('a later event', () => /peer-2 +ann +get +404 +pods\/later/.test(said()), 60_000)
    equal(said().match(/ann +list/g)?.length, 1)
    doesNotMatch(said(), new RegExp(guest))
  })

  it('a peer that is cut off ends her watch and refuses her, and knows of the revocation when it is back', async () => {
    const bob = tokenIn(await shoal('user', 'add', 'bob', '--role', 'view'))
    const watching = statusAt('peer-3', bob, `${pods}?watch=true`)
    await eventually('the watch', async () => /bob +watch/.test(await shoal('audit', 'log', '--user', 'bob')), 60_000)
    await cluster.local.setLink('peer-3', false)
    await eventually('the revocation', async () => (await cluster.shoal('user', 'revoke', 'bob')).status === 0, 60_000)
    deepEqual([await watching, await statusAt('peer-3', bob)], ['200', '503'])
    await cluster.local.setLink('peer-3', true)
    await eventually('its return', async () => (await statusAt('peer-3', bob)) === '401', 90_000)
  })

  it('her kubeconfig and the reading of all logs outlive new keys', async () => {
    const said = start('keys', 'rotate', '--yes')
    await eventually('the new keys', () => said().includes('move over until'), 120_000)
    await cluster.kubectl.ok(['--kubeconfig', kubeconfig, 'get', 'pods'])
    await eventually('all peers', async () => (await cluster.shoal('audit', 'log')).status === 0, 60_000)
  })

  it('a new cluster has the settings of the backup, and none of the personal kubeconfigs', async () => {
    deepEqual(cluster.crashes(), [])
    await cluster.purge()
    cluster = await TestCluster.up('--peers', '1')
    await shoal('restore', backup, '--keys', '--passphrase-file', cluster.file('words', words))
    deepEqual(
      [await statusAt('peer-1', ann), await statusAt('peer-1', '', 'https://127.0.0.1:6443/version')],
      ['401', '401'],
    )
    match(await shoal('audit', 'log', '--failed'), /401/)
  })
})
