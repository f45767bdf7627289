// Copies of volumes between two full peers and a guest, by the real restic: the class that comes with Shoal, an
// annotation for a claim that exists, what the guest can read of them, and a claim that comes back on the guest.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { readdirSync } from 'node:fs'
import type { Secret } from '../../../node/objects/generated/core-v1.ts'
import { newestCopy, repositoriesOf } from '../../../node/copies/model/copies.ts'
import { copyHealthOf } from '../../../node/why/volumes/copy-health.ts'
import { keyField, keyOfRepository, keySecretName } from '../../../node/copies/model/names.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { claimWithPod, CopiedClaim, folderOf } from '../../support/copies/cluster.ts'
import { filesWith } from '../../support/clusters/disk-search.ts'
import { eventually } from '../../support/eventually.ts'

const guest = 'peer-3'
const word = 'only-full-peers-may-read-this'

describe('e2e / unattended / copies', function () {
  this.timeout(180_000)
  let cluster: TestCluster
  let ledger: CopiedClaim
  let notes: CopiedClaim

  before(async () => {
    cluster = await TestCluster.up('--peers', '2', '--guests', '1')
    await eventually(
      'the class with copies',
      async () => (await cluster.kubectl.run(['get', 'storageclass', 'copied'])).status === 0,
      30_000,
    )
    await cluster.apply(
      claimWithPod('ledger', 'peer-1', 'copied', { 'shoal.dev/copy-every': '10s' }) +
        claimWithPod('notes', guest, 'local-path'),
    )
    ledger = new CopiedClaim(cluster, 'ledger')
    notes = new CopiedClaim(cluster, 'notes')
    equal((await ledger.shell(`echo ${word} > /data/book && chown 70:70 /data && chmod 700 /data`)).peer, 'peer-1')
  })
  after(() => cluster?.purge())

  it('copies a claim of a guest from the moment in which it is annotated, after its hook', async () => {
    equal((await notes.shell('true')).peer, guest)
    await notes.annotate('shoal.dev/copies=1', 'shoal.dev/before-copy=echo dumped > /data/dump')
    const copy = await eventually('its copy', async () => newestCopy(await notes.volume()), 60_000)
    equal(copy.bytes, 'dumped\n'.length)
    deepEqual(copyHealthOf(await notes.volume(), Date.now())?.problems, [])
    equal(repositoriesOf(await notes.volume())[0]?.lastRead?.by, copy.holder)
    // It runs during the next tests, and the last one checks its result.
    await notes.requestTrialRestore()
  })

  it('keeps the copies of a full peer on the others, and a guest has neither their text nor their key', async () => {
    const [, onGuest] = await ledger.copiesAt(['peer-2', guest], word.length)
    ok(onGuest !== undefined)
    deepEqual(readdirSync(folderOf(cluster, onGuest)).sort(), ['config', 'data', 'index', 'keys', 'snapshots'])
    const name = keySecretName(keyOfRepository(onGuest.repository))
    const password = (await cluster.get<Secret>('secret', name, '-n', 'kube-system')).data?.[keyField] ?? ''
    for (const text of [word, password, atob(password)]) deepEqual(filesWith(text, cluster.dataDirectory(guest)), [])
    const asked = await cluster.kubectl.run([
      'get',
      'secret',
      name,
      '-n',
      'kube-system',
      '--as',
      `system:node:${guest}`,
      '--as-group',
      'system:nodes',
    ])
    match(asked.stderr, /no relationship found/)
  })

  it('has a full peer read the copy on the guest, and knows the restic of every machine', async () => {
    const isRead = async (): Promise<boolean> =>
      repositoriesOf(await ledger.volume()).every(({ lastRead }) => lastRead?.by === 'peer-2')
    await eventually('both trial reads', isRead, 60_000)
    const report = async (): Promise<string> => (await cluster.kubectl.run(['get', 'node', guest, '-o', 'json'])).stdout
    await eventually('the programs of the guest', async () => /,restic=\d/.test(await report()), 60_000)
  })

  it('lets that claim come back on the guest, which then sends its copies to the full peers', async () => {
    await ledger.recoverOn(guest)
    await eventually(
      'its Pod on the guest',
      async () => (await cluster.readyPods('app=ledger'))[0]?.spec?.nodeName === guest,
      60_000,
    )
    equal((await ledger.shell('cat /data/book; stat -c "%u %a" /data')).printed.trim(), `${word}\n70 700`)
    await ledger.copiesAt(['peer-1', 'peer-2'], word.length)
    deepEqual(cluster.crashes(), [])
  })

  it('shows in status that the guest has restored its copy on trial', async () => {
    const trial = await eventually(
      'the trial restore',
      async () => repositoriesOf(await notes.volume())[0]?.trial,
      60_000,
    )
    equal(trial.failure, undefined)
    const row = /^default\/notes .* passed \S+ ago +[\d.]+ [kM]B$/m
    await eventually('the trial in status', async () => row.test((await cluster.shoal('status')).stdout), 30_000)
  })
})
