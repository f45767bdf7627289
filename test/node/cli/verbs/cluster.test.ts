// Looking at a cluster and changing its members, against a control socket.
import { deepEqual, equal, match } from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { onNodes, warning } from '../../../../node/base/findings/finding.ts'
import { keepYardConfig } from '../../../../node/cli/machines/yard-process.ts'
import type { ClusterStatus } from '../../../../node/base/control.ts'
import { TestCommand } from '../../../support/cli/command.ts'
import { matchesGolden } from '../../../support/golden.ts'

const peer = (name: string, role: 'leader' | 'voter', more: object = {}) => ({
  name, peerId: `id-${name}`, address: '192.0.2.1', apiServer: 'https://192.0.2.1:6443', role, state: 'alive' as const, runtime: 'containerd://1.6', rootless: false, ...more,
})

const status: ClusterStatus = {
  cluster: 'c1', incarnation: 1, term: 4, leader: 'alpha', revision: 55, featureLevel: 1, removed: false, sharedApi: 'https://192.0.2.200:6443', peers: [peer('alpha', 'leader', { lag: 0 }), peer('beta', 'voter', { state: 'suspect', rootless: true })],
  works: [{ work: 'controllers', peer: 'alpha', epoch: 2 }],
}

describe('cli / verbs / cluster', () => {
  let command: TestCommand
  beforeEach(() => { command = new TestCommand() })
  afterEach(() => command.end())

  it('status of a removed peer says so first, and how to come back with its volumes', async () => {
    await command.serve({ 'GET /status': () => Promise.resolve({ ...status, removed: true }) })
    const { out } = await command.ask('status')
    match(out.join('\n'), /^this node was removed from the cluster[^]*`shoal leave` here, which keeps its volumes[^]*shoal join <invitation>/)
  })

  it('status shows peers and works, and what rootless means', async () => {
    await command.serve({ 'GET /status': () => Promise.resolve(status) })
    const ran = await command.ask('status')
    equal(ran.status, 0)
    matchesGolden('cli/output/status.txt', `${ran.out.join('\n')}\n`)
  })

  it('status says that the keys are being replaced', async () => {
    let now: ClusterStatus = { ...status, rotation: { stage: 'wished' } }
    await command.serve({ 'GET /status': () => Promise.resolve(now) })
    match((await command.ask('status')).out.join('\n'), /\nthe keys are being replaced: the new ones are not made yet\n/)
    now = { ...status, rotation: { stage: 'moving', ends: '2026-01-02T03:04:05Z' } }
    match((await command.ask('status')).out.join('\n'), /replaced: the new ones are in use, and the old ones end at 2026-01-02T03:04:05Z\n/)
  })

  it('status says how the backups on schedule stand', async () => {
    const backup = { to: '/mnt/nas', every: '6h', saved: '2026-01-02T03:04:05Z', name: 'x', sizeBytes: 2_500_000 }
    let now: ClusterStatus = { ...status, backup }
    await command.serve({ 'GET /status': () => Promise.resolve(now) })
    match((await command.ask('status')).out.join('\n'), /\nbackups to \/mnt\/nas every 6h: the last one at 2026-01-02T03:04:05Z \(2\.5 MB\)\n/)
    now = { ...status, backup: { to: '/mnt/nas', every: '6h', failed: '2026-01-02T09:04:05Z', reason: 'the disk is full' } }
    match((await command.ask('status')).out.join('\n'), /every 6h: none yet; FAILED at 2026-01-02T09:04:05Z: the disk is full\n/)
  })

  it('status --verbose names who could be a guest, where there is somebody', async () => {
    const voter = (name: string) => peer(name, 'voter')
    let peers: ClusterStatus['peers'] = [peer('alpha', 'leader'), voter('beta'), voter('gamma'), { ...voter('delta'), role: 'mirror' }]
    await command.serve({ 'GET /status': () => Promise.resolve({ ...status, peers }) })
    equal((await command.ask('status')).out.some((line) => line.includes('guest')), false)
    match((await command.ask('status', '--verbose')).out.join('\n'), /\n\ncould be guests, since enough others vote: delta\n[^\n]*shoal peer trust NAME --revoke$/)
    peers = peers.slice(0, 3)
    deepEqual(await command.ask('status', '--verbose'), await command.ask('status'))
  })

  it('status --json prints what the daemon said', async () => {
    await command.serve({ 'GET /status': () => Promise.resolve(status) })
    deepEqual(JSON.parse((await command.ask('status', '--json')).out.join('\n')), { ...status, findings: [] })
  })

  it('status --json lists the findings of the nodes', async () => {
    const finding = onNodes(['alpha'], warning('clock-skew', 'its clock is ahead'))
    await command.serve({ 'GET /status': () => Promise.resolve({ ...status, peers: [{ ...status.peers[0], finding }] }) })
    deepEqual(JSON.parse((await command.ask('status', '--json')).out.join('\n')).findings, [finding])
  })

  it('status --json drops a number that is no daemon to who asks', async () => {
    const [first, ...rest] = status.peers
    await command.serve({ 'GET /status': () => Promise.resolve({ ...status, peers: [{ ...first, pid: process.pid }, ...rest] }) })
    deepEqual(JSON.parse((await command.ask('status', '--json')).out.join('\n')), { ...status, findings: [] })
  })

  it('kubeconfig asks for the named server and prints no empty line behind', async () => {
    await command.serve({ 'GET /kubeconfig': ({ query }) => Promise.resolve(`server: ${query.get('server') ?? 'own'}\n`) })
    deepEqual((await command.ask('kubeconfig')).out, ['server: own'])
    deepEqual((await command.ask('kubeconfig', '--server', 'https://a:1')).out, ['server: https://a:1'])
  })

  it('leave and peer remove ask the daemon and say what was done', async () => {
    const asked: string[] = []
    await command.serve({
      'POST /leave': () => Promise.resolve(void asked.push('leave')), 'DELETE /peers/*': ({ argument, query }) => Promise.resolve(void asked.push(`remove ${argument} ${query.get('force')}`)),
    })
    deepEqual((await command.ask('leave')).out, ['this node has left the cluster'])
    deepEqual((await command.ask('peer', 'remove', 'a/b')).out, ['a/b is removed', 'If someone else could read its disk, rotate the keys: shoal keys rotate'])
    match((await command.ask('peer', 'remove', 'b', '--force')).err.join(), /If b is only cut off, its Pods may still be writing/)
    deepEqual(asked, ['leave', 'remove a/b null', 'remove b true'])
  })

  it('peer remove says what ends with the keys that are replaced', async () => {
    const asked: (string | null)[] = []
    await command.serve({
      'DELETE /peers/*': ({ query }) => Promise.resolve(asked.push(query.get('keep-keys')) === 1 ? { rotates: true, ended: ['shoal-admin', 'shoal-admin', 'eve'] } : { rotates: false, ended: [] }),
      'GET /tokens': () => Promise.resolve([{ id: 'i1', expires: '2999-01-01T00:00:00Z', usesLeft: 1, role: 'peer' }]),
      'GET /keys/rotation': () => Promise.resolve({ stage: 'wished', tokenSecrets: ['ci/robot'], keepsKubeconfigs: true }),
    })
    deepEqual((await command.ask('peer', 'remove', 'b')).out, [
      'b is removed', 'The cluster replaces the keys that are on its disk.', 'The current keys expire five minutes after the new ones are created. You must recreate:',
      '  sessions of the dashboard: shoal dashboard', '  tokens that were made by hand: kubectl create token (Pods get theirs by themselves)',
      '  invitations (shoal token create): i1', '  copies outside the cluster of the tokens in these Secrets, which get new ones: ci/robot',
      'Kubeconfigs that it issued are no longer valid (shoal-admin, eve). Make new ones: shoal kubeconfig',
    ])
    deepEqual((await command.ask('peer', 'remove', 'b', '--keep-keys')).out, ['b is removed'])
    deepEqual(asked, [null, 'true'])
  })

  it('peer trust asks for the change, and says what to do about keys that were on a disk', async () => {
    const asked: unknown[] = []
    await command.serve({ 'PUT /peers/*': async ({ argument, body }) => void asked.push([argument, await body()]) })
    deepEqual((await command.ask('peer', 'trust', 'a/b')).out, ['a/b is trusted: it gets the state and the keys, and may vote'])
    const { out } = await command.ask('peer', 'trust', 'beta', '--revoke')
    equal(out[0], 'beta is a guest: its daemon starts again, and deletes state and keys from its disk')
    match(out[1] ?? '', /rotate the keys.*: shoal keys rotate$/)
    deepEqual(asked, [['a/b', { trusted: true }], ['beta', { trusted: false }]])
  })

  it('says that the cluster of the home is stopped, after `shoal down`', async () => {
    const { home } = command.context
    mkdirSync(home, { recursive: true })
    keepYardConfig({
      home, rootless: false, peers: 3, voters: 5, subnet: 0, apiPort: 1, id: 'x', node: 'node', main: 'main', path: '', cniPlugins: '', daemonArguments: [],
    })
    const { status, err } = await command.run('status')
    equal(status, 1)
    match(err.join('\n'), /^shoal: the cluster in \S+ is stopped\n +Start it with `shoal up`/)
  })

  it('says which daemon it cannot ask', async () => {
    const { status: failed, err } = await command.ask('status')
    equal(failed, 1)
    match(err.join('\n'), /cannot connect to the daemon at .*shoal\.sock.*\(SHOAL_DAEMON_UNREACHABLE\)$/s)
  })
})
