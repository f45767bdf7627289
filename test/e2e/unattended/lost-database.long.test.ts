// One database that loses its machine twenty times in a row, each time at another moment between two copies or during
// one. A new machine takes the place of each, so every round also shows that a volume that came back goes on being
// copied.
import { TestCluster } from '../../support/clusters/cluster.ts'
import { LostDatabase } from './lost-database.ts'

const losses = Number(process.env['SHOAL_TEST_LOSSES'] ?? 20)
/** Copies are taken every ten seconds. */
const stepMs = 10_000 / losses

describe('e2e / unattended / a database that is lost again and again', function () {
  this.timeout(600_000)
  this.bail(true)
  let cluster: TestCluster
  let database: LostDatabase
  before(async () => {
    cluster = await TestCluster.up()
    database = await LostDatabase.start(cluster)
  })
  after(() => cluster.purge())

  for (let loss = 0; loss < losses; loss++) {
    it(`killed ${loss * stepMs} ms after a copy, it starts from one, is sound, and has every older transaction`, async () => {
      const { lost, older, found, confirmed } = await database.lose(loss * stepMs)
      process.stdout.write(
        `        ${lost} lost: ${confirmed} transactions confirmed, ${older} of them before the copy, ${found} came back\n`,
      )
      await database.replace(lost)
    })
  }
})
