// The dashboard on a phone: its first screen, and the backups and logs of a project.
import { deepEqual, equal, ok } from 'node:assert/strict'
import type { Browser, Locator } from 'playwright-core'
import { protectionPath } from '../../node/base/findings/protection.ts'
import { BrowserCluster } from '../support/browser/cluster.ts'
import { openPage, startBrowser, violations, type WatchedPage } from '../support/browser/page.ts'
import { addVolumes } from '../support/browser/volumes.ts'

describe('browser / summary', () => {
  let cluster: BrowserCluster
  let browser: Browser
  let opened: WatchedPage
  before(async () => {
    cluster = await BrowserCluster.start()
    await cluster.fill()
    await cluster.sites()
    await addVolumes(cluster)
    await cluster.api.transport().send({
      method: 'PATCH',
      path: '/api/v1/namespaces/default/persistentvolumeclaims/photos',
      contentType: 'application/merge-patch+json',
      body: { metadata: { annotations: { 'pv.kubernetes.io/bind-completed': 'yes' } } },
    })
    browser = await startBrowser()
  })
  beforeEach(async () => {
    opened = await openPage(browser, { width: 360, height: 680 })
  })
  afterEach(async () => {
    await opened.context.close()
    deepEqual(opened.complaints, [])
  })
  after(async () => {
    await browser?.close()
    await cluster.stop()
  })

  const open = async (place: string) =>
    opened.page.goto(`${cluster.address}#token=${await cluster.token()}&place=${place}`)
  const region = (name: string): Locator => opened.page.getByRole('region', { name, exact: true })

  it('shows a failing backup without scrolling, and in the list of volumes', async () => {
    const { page } = opened
    const data = [{ name: 'photos', kind: 'volume', state: 'failing', savedMs: Date.now() - 5.5 * 3_600_000 }]
    const projects = [{ namespace: 'default', data, restoredMs: Date.now() - 3.5 * 86_400_000 }]
    await page.route(`**${protectionPath}`, (route) => route.fulfill({ json: { projects, advice: [], dismissed: [] } }))
    await open('/')
    for (const text of [/\d failing/, '1 at risk', /\d open/, 'Backup: 5h ago · Trial restore: 3d ago']) {
      const box = await page.getByText(text).boundingBox()
      ok(box !== null && box.y < 550 && box.x + box.width < 360, String(text))
    }
    deepEqual(await violations(page), [])
    await page.getByRole('link', { name: 'Volumes' }).click()
    await page.getByRole('row').filter({ hasText: 'photos' }).getByText('Backup fails').waitFor()
  })

  it('has something to do for a failing backup whose cause is in another namespace', async () => {
    const projects = [{ namespace: 'kube-public', data: [{ name: 'photos', kind: 'volume', state: 'failing' }] }]
    const json = { projects, advice: [], dismissed: [] }
    await opened.page.route(`**${protectionPath}`, (route) => route.fulfill({ json }))
    await open(encodeURIComponent('/?namespace=kube-public'))
    await region('To do').getByText('Its backup fails').waitFor()
    await region('Summary')
      .getByText(/\d open/)
      .waitFor()
  })

  it('says so if it cannot check the backups', async () => {
    await opened.page.route(`**${protectionPath}`, (route) => route.fulfill({ status: 500, body: 'no' }))
    await open('/')
    await region('Backups').getByText('cannot be checked').waitFor()
    await region('Summary')
      .getByText(/\d open/)
      .waitFor()
    equal(await region('Summary').getByText('Unknown').count(), 1)
  })

  it("has a project's backups and logs", async () => {
    await open('/projects/default')
    await region('Backups').getByRole('listitem').filter({ hasText: 'photos' }).getByText('Unprotected').waitFor()
    for (const [name, text] of [
      ['Log history', 'last words'],
      ['Follow', 'listening on port'],
    ] as const) {
      await region('Logs').getByRole('button', { name }).click()
      await region('Logs').getByText(text).waitFor()
    }
    deepEqual(await violations(opened.page), [])
  })

  it('dismisses advice', async () => {
    await open('/')
    await region('Summary')
      .getByText(/\d open/)
      .waitFor()
    for (const folded of await region('To do').locator('summary').all()) await folded.click()
    await region('To do').getByRole('button', { name: 'Dismiss no-receiver' }).click()
    await region('To do').getByText('No receiver').waitFor({ state: 'detached' })
  })
})
