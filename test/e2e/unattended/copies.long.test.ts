// Copies of volumes in a cluster of three full peers and two guests over time: between guests and to the place of
// backups, through a daemon that is killed while it copies, a rotation of the keys, and a holder that is removed.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import type { Secret } from '../../../node/objects/generated/core-v1.ts'
import { assignmentOf } from '../../../node/copies/model/assignment.ts'
import { copyHealthOf } from '../../../node/why/volumes/copy-health.ts'
import { bucketHolder, keyField, keyOfRepository, keySecretName } from '../../../node/copies/model/names.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { claimWithPod, CopiedClaim, folderOf } from '../../support/copies/cluster.ts'
import { filesWith } from '../../support/clusters/disk-search.ts'
import { eventually } from '../../support/eventually.ts'

const [guest, otherGuest] = ['peer-4', 'peer-5']
const mebibyte = 2 ** 20

describe('e2e / unattended / copies over time', function () {
  this.timeout(400_000)
  let cluster: TestCluster
  let ledger: CopiedClaim
  let notes: CopiedClaim

  before(async () => {
    cluster = await TestCluster.up('--peers', '3', '--guests', '2')
    const schedule =
      'apiVersion: v1\nkind: Secret\nmetadata: { name: shoal-backup, namespace: kube-system }\n' +
      'stringData: { to: /var/lib/backups, every: 1d, peer: peer-1, AWS_SECRET_ACCESS_KEY: what-opens-the-bucket }\n---'
    await cluster.inside('peer-1', 'mkdir', '-p', '/var/lib/backups')
    await cluster.apply(
      schedule +
        claimWithPod('ledger', 'peer-1', 'copied', { 'shoal.dev/copy-every': '10s', 'shoal.dev/copies': '1' }) +
        claimWithPod('notes', guest, 'copied', { 'shoal.dev/copy-every': '1d', 'shoal.dev/copies': '0' }),
    )
    ledger = new CopiedClaim(cluster, 'ledger')
    notes = new CopiedClaim(cluster, 'notes')
    equal((await ledger.shell('echo first > /data/book')).peer, 'peer-1')
    equal((await notes.shell('echo noted > /data/page')).peer, guest)
  })
  after(() => cluster?.purge())

  const holderOfLedger = async (): Promise<string> => assignmentOf(await ledger.volume())?.holders[0] ?? ''
  const resticsOn = async (peer: string): Promise<readonly string[]> =>
    (await cluster.inside(peer, 'sh', '-c', 'pgrep -f "^restic backup" || true'))
      .split('\n')
      .filter((line) => line !== '')

  it('brings the copies of a guest to another guest and to the place of backups, whose keys it does not get', async () => {
    await notes.annotate('shoal.dev/copies=4', 'shoal.dev/copy-to-bucket=true')
    await notes.copiesAt([otherGuest, bucketHolder], 'noted\n'.length)
    for (const text of ['what-opens-the-bucket', btoa('what-opens-the-bucket')])
      deepEqual(filesWith(text, cluster.dataDirectory(guest)), [])
  })

  it('ends restic with a daemon that is killed, and goes on without a complaint', async () => {
    await ledger.copiesAt([await holderOfLedger()], 1)
    await ledger.shell('dd if=/dev/urandom of=/data/large bs=1M count=48')
    const [restic = ''] = await eventually(
      'restic to run',
      async () => {
        const running = await resticsOn('peer-1')
        return running.length > 0 ? running : undefined
      },
      120_000,
    )
    equal((await cluster.inside('peer-1', 'cat', `/proc/${restic}/oom_score_adj`)).trim(), '1000')
    await cluster.whileDown('peer-1', async () => {
      await eventually('restic to end', async () => (await resticsOn('peer-1')).length === 0)
    })
    await cluster.member('peer-1')
    await ledger.copiesAt([await holderOfLedger()], 48 * mebibyte)
    deepEqual(copyHealthOf(await ledger.volume(), Date.now())?.problems, [])
  })

  it('takes another holder for one that is removed, also through the rotation of keys that follows', async () => {
    const lost = await holderOfLedger()
    await cluster.shoal('machine', 'kill', lost)
    await eventually(
      'its removal',
      async () => (await cluster.shoal('peer', 'remove', lost, '--peer', '1')).status === 0,
      60_000,
    )
    const next = await eventually(
      'another holder',
      async () => [await holderOfLedger()].find((holder) => holder !== lost),
      60_000,
    )
    await ledger.shell('echo second >> /data/book')
    await ledger.copiesAt([next], 48 * mebibyte + 'first\nsecond\n'.length)
  })

  it('keeps a copy that restic alone can read', async () => {
    const [copy] = await ledger.copiesAt([await holderOfLedger()], 1)
    ok(copy !== undefined)
    const secret = await cluster.get<Secret>(
      'secret',
      keySecretName(keyOfRepository(copy.repository)),
      '-n',
      'kube-system',
    )
    const env = { PATH: process.env['PATH'], RESTIC_PASSWORD: atob(secret.data?.[keyField] ?? '') }
    const book = `/${(await ledger.volume()).metadata.name}/book`
    equal(
      execFileSync('restic', ['-r', folderOf(cluster, copy), '--no-lock', '--no-cache', 'dump', copy.id, book], {
        env,
        encoding: 'utf8',
      }),
      'first\nsecond\n',
    )
  })

  it('lets the claim of a guest come back on the other guest, from a copy of before the rotation', async () => {
    await notes.recoverOn(otherGuest)
    await eventually(
      'its Pod there',
      async () => (await cluster.readyPods('app=notes'))[0]?.spec?.nodeName === otherGuest,
      90_000,
    )
    equal((await notes.shell('cat /data/page')).printed.trim(), 'noted')
    deepEqual(cluster.crashes(), [])
  })
})
