// The life of one cluster: a public server and two boxes in one home, with a web service and PostgreSQL on a box.
// The released version makes the cluster and deploys the project. Each step begins where the one before has ended.
// Visitors read and write during every step. No request may fail unless the step takes the site down, and no row may be
// lost unless it is newer than the copy or the backup to which the step goes back.
import { deepEqual, equal, notDeepEqual, notEqual } from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { lineDrops, restartDaemons } from '../../bench/parts/uptime/faults.ts'
import { oneHome } from '../../bench/parts/uptime/layouts.ts'
import { lasting } from '../../bench/parts/uptime/scenarios.ts'
import { Site, until } from '../../bench/parts/uptime/site.ts'
import { updateSources } from '../../bench/parts/uptime/sources.ts'
import { releasedCommit, whyUnavailable } from '../../runner/commits.ts'
import { skipBecause } from '../../runner/skip.ts'

const [server, box, otherBox] = ['peer-1', 'peer-2', 'peer-3']
const claim = 'shop/data'
/** Longer than a lease lasts. */
const lineDropSeconds = 15

describe('e2e / sites / story', function () {
  this.bail(true)
  const whyNoRelease = whyUnavailable(releasedCommit)
  let site: Site
  let copiedRows: readonly number[]

  before(async () => {
    delete process.env['SHOAL_SITE_CHECK_SECONDS']
    site = await Site.open(oneHome, whyNoRelease === undefined ? releasedCommit : undefined, box)
  })
  after(() => site?.close())

  const kubectl = (...args: readonly string[]) => site.cluster.kubectl.ok(args)
  const containers = async () => (await site.pods()).map(({ status }) => status?.containerStatuses?.[0]?.containerID)

  async function assertHasRows(expected: readonly number[]): Promise<void> {
    const stored = new Set(await site.rows())
    deepEqual(
      expected.filter((row) => !stored.has(row)),
      [],
      'rows are lost',
    )
  }

  /** A step after which the database has all earlier rows, and all that were acknowledged meanwhile. */
  async function keepingAllRows(step: () => Promise<void>): Promise<void> {
    const earlierRows = await site.rows()
    const { unexpected, lostRows } = await site.measure(step, server)
    deepEqual({ unexpected, lostRows }, { unexpected: [], lostRows: 0 })
    await assertHasRows(earlierRows)
  }

  /** A step that goes back to a copy or a backup, which must have these rows. */
  async function keepingRows(rows: readonly number[], step: () => Promise<void>): Promise<void> {
    notEqual(rows.length, 0)
    deepEqual((await site.measure(step, server)).unexpected, [])
    await assertHasRows(rows)
  }

  it('restarts nothing for the upgrade from the released version, nor for an unchanged deployment', async function () {
    if (whyNoRelease !== undefined) skipBecause(this, whyNoRelease)
    const before = await containers()
    await updateSources(site.folder)
    await keepingAllRows(async () => {
      await restartDaemons(site)
      await site.deploy({})
    })
    deepEqual(await containers(), before)
  })

  it('deploys a new version, and copies the volume', async () => {
    const before = await containers()
    await keepingAllRows(async () => {
      copiedRows = await site.rows()
      await site.deploy({ version: 2, hasCopy: true })
    })
    notDeepEqual(await containers(), before)
  })

  it('loses the machine of the database, and goes on from the copy, also when the machine returns', async () => {
    const { local } = site.cluster
    await keepingRows(copiedRows, async () => {
      // So that the whole project moves to the server.
      await kubectl('cordon', otherBox)
      await site.downtime(async () => {
        await local.killMachine(box)
        await until(`${box} to be gone`, async () => (await site.shoal('volume', 'list')).includes(`${box} (gone)`))
        await site.shoal('volume', 'recover', claim, '--to', server, '--yes')
      })
      await site.followVolume()
      equal(site.server, server)
      const recoveredRows = await site.rows()
      await kubectl('uncordon', otherBox)
      await local.startMachine(box)
      await site.settle()
      await assertHasRows(recoveredRows)
    })
  })

  it('serves without a quorum while the line of the home is down', async () => {
    await keepingAllRows(lasting(site, lineDrops(box), lineDropSeconds).run)
  })

  it('undoes the deletion of the namespace', async () => {
    await keepingAllRows(() =>
      site.downtime(async () => {
        await kubectl('delete', 'namespace', 'shop')
        await site.shoal('undo', '--yes')
      }),
    )
  })

  it('makes a backup, and restores it after the namespace and its data were deleted for good', async () => {
    const backups = join(site.cluster.home, 'backups')
    mkdirSync(backups)
    const passphrase = ['--passphrase-file', site.cluster.file('passphrase', 'four words that nobody says', 0o600)]
    await keepingRows(await site.rows(), async () => {
      await site.shoal('backup', backups, '--volumes', ...passphrase)
      await site.downtime(async () => {
        await kubectl('delete', 'namespace', 'shop')
        await until('the volume to be deleted', async () => (await site.shoal('volume', 'deleted')).includes(server))
        await site.shoal('volume', 'purge', 'shop/', '--yes')
        await site.shoal('restore', backups, '--namespace', 'shop', '--yes', ...passphrase)
      })
    })
  })
})
