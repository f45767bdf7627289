// The dashboard's backup card on a real peer: it backs up on a click, and shows the command for a chosen backup.
import { deepEqual, equal } from 'node:assert/strict'
import { join } from 'node:path'
import type { Browser } from 'playwright-core'
import { madeMs } from '../../node/backup/places/names.ts'
import { protectionPath } from '../../node/base/findings/protection.ts'
import { dashboardToken } from '../../node/control/dashboard-access.ts'
import { NodeBench } from '../integration/guards/benches/node.ts'
import { withSchedule } from '../integration/guards/benches/schedule.ts'
import { backupsIn } from '../integration/guards/table/state.ts'
import { openPage, startBrowser, violations } from '../support/browser/page.ts'
import { eventually } from '../support/eventually.ts'

describe('browser / backups', function () {
  this.timeout(180_000)
  const node = new NodeBench()
  let browser: Browser
  before(async () => {
    await node.start()
    browser = await startBrowser()
  })
  after(() => Promise.all([browser.close(), node.stop()]))

  it('backs up now, and shows the command that restores the chosen backup, on a phone', async () => {
    const list = backupsIn(node, 'my nas')
    const folder = join(node.users.folder, 'my nas')
    await withSchedule(node, () => node.users.shoal('backup', folder, '--every', '1d', '--on-peers'))
    const [first = ''] = list()
    await eventually('a new name for a backup', () => Date.now() > (madeMs(first) ?? 0) + 1_000)

    const { page, complaints } = await openPage(browser, { width: 360, height: 900 })
    const projects = [
      { namespace: 'shop', data: [{ name: 'db', kind: 'volume', state: 'scheduled', savedMs: Date.now() }] },
    ]
    await page.route(`**${protectionPath}`, (route) => route.fulfill({ json: { projects, advice: [], dismissed: [] } }))
    const { token } = await dashboardToken(node.api.transport(), 600)
    await page.goto(`https://127.0.0.1:${node.api.server.port}/dashboard/#token=${token}`)
    const card = page.getByRole('region', { name: 'Backups', exact: true })
    await card.getByRole('button', { name: 'Restore' }).click()
    await card.getByRole('button', { name: 'Back up now' }).click()
    await card.getByRole('button', { name: 'Backing up', disabled: true }).waitFor()
    await withSchedule(node, () => page.getByText(/\.backup is saved/).waitFor())
    equal(list().length, 2)
    await card.getByRole('option').nth(1).waitFor({ state: 'attached' })
    await card.getByRole('combobox').selectOption({ index: 1 })
    equal(await card.getByRole('code').textContent(), `shoal restore '${first}'`)
    deepEqual([await violations(page), complaints], [[], []])
  })
})
