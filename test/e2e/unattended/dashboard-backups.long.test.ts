// The dashboard's backups on a real node, in a real browser: "Back up now", and a restore command that works as shown.
import { deepEqual, equal, match } from 'node:assert/strict'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Browser } from 'playwright-core'
import { openPage, startBrowser, violations } from '../../support/browser/page.ts'
import { printed } from '../../support/buckets/keepers.ts'
import { run, TestCluster } from '../../support/clusters/cluster.ts'

const compose = `
services:
  app:
    image: busybox
    restart: always
    stop_grace_period: 1s
    command: [sleep, infinity]
    volumes: ['data:/data', '/var/lib/shop-uploads:/uploads']
volumes: { data: {} }
`

describe('e2e / backups in the dashboard', function () {
  this.timeout(400_000)
  let cluster: TestCluster
  let browser: Browser
  const shoal = async (...args: readonly string[]) => printed(await cluster.shoal(...args))
  const exec = async (script: string) => (await shoal('exec', '-p', 'shop', 'app', 'sh', '-c', script)).trim()
  before(async () => {
    cluster = await TestCluster.up('--peers', '1')
    browser = await startBrowser()
  })
  after(() => Promise.all([browser.close(), cluster.purge()]))

  it('backs up on a click, and shows the command that restores the chosen backup', async () => {
    const folder = join(cluster.home, "anna's backups")
    const words = cluster.file('words', 'four words that nobody says')
    for (const path of [folder, join(cluster.home, 'shop')]) mkdirSync(path)
    writeFileSync(join(cluster.home, 'shop/compose.yaml'), compose)
    await shoal('deploy', join(cluster.home, 'shop'))
    await exec('echo first > /data/state')
    await shoal('backup', folder, '--every', '1d', '--volumes', '--host-folders', '--passphrase-file', words)
    await exec('echo second > /data/state')

    const { page, complaints } = await openPage(browser)
    const [link = ''] = /https:\S+/.exec(await shoal('dashboard', '--no-open')) ?? []
    await page.goto(link)
    const card = page.getByRole('region', { name: 'Backups', exact: true })
    await card.getByRole('link', { name: 'shop' }).click()
    const volumes = page.getByRole('region', { name: 'Volumes', exact: true }).getByRole('link')
    await volumes.first().waitFor()
    deepEqual(await volumes.allTextContents(), ['data'])
    await card.getByRole('button', { name: 'Restore' }).click()
    await card.getByRole('button', { name: 'Back up now' }).click()
    await page.getByText(/\.backup is saved/).waitFor({ timeout: 200_000 })
    await card.getByRole('option').nth(1).waitFor({ state: 'attached' })
    await card.getByRole('combobox').selectOption({ index: 1 })
    const command = (await card.getByText('--replace-data').textContent()) ?? ''
    deepEqual([await violations(page), complaints], [[], []])

    const environment = { ...process.env, SHOAL_HOME: cluster.home, words }
    const typed = `${join(import.meta.dirname, '../../..')}/${command} --yes --passphrase-file "$words"`
    printed(await run('sh', ['-c', typed], environment))
    equal(await exec('cat /data/state'), 'first')
    match((await page.getByText(/restore to /).textContent()) ?? '', /restore to \d{4}-/)
  })
})
