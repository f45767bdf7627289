// The power cut that other tests rely on loses what a real one loses, and nothing else.
import assert from 'node:assert/strict'
import { freshHome, TestCluster } from '../../support/clusters/cluster.ts'
import { Disks } from '../../support/clusters/disks.ts'

describe('a power cut of a test machine', function () {
  this.timeout(300_000)
  let disks: Disks
  let cluster: TestCluster

  before(async () => {
    const home = freshHome()
    disks = new Disks(home)
    await disks.add('peer-2', 4096)
    cluster = await TestCluster.upIn(home, '--peers', '2')
  })

  after(() => disks.purge(cluster))

  it('keeps synced data, loses unsynced data, and leaves other machines running', async () => {
    const other = (await cluster.local.pids()).get('peer-1')
    for (const text of ['first', 'second']) {
      const script = `cd /var/lib; echo ${text} > synced; : > ${text}; sync synced ${text} .; echo lost >> ${text}`
      await cluster.inside('peer-2', 'sh', '-ec', script)
      await disks.cutPower(cluster, 'peer-2')
      await cluster.local.startMachine('peer-2')
      assert.equal(await cluster.inside('peer-2', 'cat', '/var/lib/synced'), `${text}\n`)
      assert.equal(await cluster.inside('peer-2', 'cat', `/var/lib/${text}`), '')
      await cluster.member('peer-2')
    }
    assert.deepEqual((await cluster.local.pids()).get('peer-1'), other)
  })
})
