// Once what lost-database.long.test.ts does twenty times.
import { TestCluster } from '../../support/clusters/cluster.ts'
import { LostDatabase } from './lost-database.ts'

describe('e2e / unattended / a lost database', function () {
  this.timeout(400_000)
  let cluster: TestCluster
  before(async () => {
    cluster = await TestCluster.up()
  })
  after(() => cluster.purge())

  it('PostgreSQL starts from its copy, is sound, and has every transaction that is older than the copy', async () => {
    await (await LostDatabase.start(cluster)).lose(0)
  })
})
