// The dashboard's page of a project, and its rollback, against the real API server and controllers.
import { deepEqual, equal, match } from 'node:assert/strict'
import type { Browser, Page } from 'playwright-core'
import { deployments, roleBindings, serviceAccounts } from '../../node/client/resource-types.ts'
import { convert } from '../../node/deploy/convert/convert.ts'
import { recorder } from '../../node/deploy/history/recording.ts'
import { readRecord } from '../../node/deploy/history/store.ts'
import { asJson } from '../../node/deploy/rollout/plan.ts'
import { stringIn } from '../../node/objects/access.ts'
import { openPage, startBrowser, violations, type WatchedPage } from '../support/browser/page.ts'
import { eventually } from '../support/eventually.ts'
import { DeployBench } from '../support/projects/deploy-bench.ts'
import { projectOf } from '../support/projects/folders.ts'

describe('browser / projects', () => {
  let bench: DeployBench
  let browser: Browser
  let opened: WatchedPage

  async function deployVersion(version: number): Promise<void> {
    const services = {
      web: { image: `web:${version}`, 'x-shoal': { host: `${bench.namespace}.example.org`, port: 80 } },
      db: { image: 'postgres:17', volumes: ['data:/var/lib/postgresql/data'] },
      report: { image: 'report', 'x-shoal': { schedule: '0 3 29 2 *' } },
    }
    const conversion = convert(projectOf(JSON.stringify({ name: bench.namespace, services, volumes: { data: {} } })))
    await bench.deploy(services, { history: recorder(conversion, { description: 'deploy <b>' }) })
  }

  /** Opens the project as somebody who has this role in its namespace, and no other right. */
  async function openAs(name: 'view' | 'edit'): Promise<Page> {
    const { client, namespace } = bench
    await client.resource(serviceAccounts).create({ metadata: { name, namespace } })
    await client.resource(roleBindings).create({
      metadata: { name, namespace },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name },
      subjects: [{ kind: 'ServiceAccount', name, namespace }],
    })
    const issued = await client.resource(serviceAccounts).post(name, namespace, 'token', { spec: {} })
    const { page } = opened
    await page.goto(`${address()}#token=${stringIn(asJson(issued), 'status', 'token')}&place=/projects`)
    await page.getByRole('main').getByRole('link', { name: namespace }).click()
    return page
  }

  async function rollBack(page: Page): Promise<void> {
    await page.getByRole('button', { name: 'Roll back to revision 1' }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Roll back' }).click()
  }

  const address = (): string => `https://127.0.0.1:${bench.api.server.port}/dashboard/`
  const webImage = async (): Promise<string | undefined> =>
    (await bench.client.resource(deployments).get('web', bench.namespace)).spec?.template.spec?.containers[0]?.image
  const shows = (page: Page, name: string, text: string): Promise<void> =>
    page.getByRole('region', { name }).getByText(text).first().waitFor()

  before(async () => {
    bench = await DeployBench.start()
    browser = await startBrowser()
  })
  beforeEach(async () => {
    bench.next()
    for (const version of [1, 2]) await deployVersion(version)
    opened = await openPage(browser)
  })
  afterEach(async () => {
    await opened.context.close()
    deepEqual(opened.complaints, [])
  })
  after(async () => {
    await browser?.close()
    await bench?.stop()
  })

  it('shows services, hosts, volumes and history to a viewer, who cannot roll back', async () => {
    const page = await openAs('view')
    for (const text of ['web:2', 'postgres:17', '0 3 29 2 *']) await shows(page, 'Services', text)
    await shows(page, 'Hosts', '.example.org')
    await shows(page, 'Volumes', 'data')
    await shows(page, 'History', 'deploy <b>')
    deepEqual(await violations(page), [])
    await rollBack(page)
    match(await page.getByRole('dialog').getByRole('alert').innerText(), /forbidden/)
    equal(await webImage(), 'web:2')
  })

  it("rolls back in the user's name", async () => {
    const page = await openAs('edit')
    await rollBack(page)
    await page.getByText('is rolled back to revision 1').waitFor()
    await shows(page, 'Services', 'web:1')
    await shows(page, 'History', `${bench.namespace}:edit`)
  })

  it('completes a rollback after the page is closed', async () => {
    await rollBack(await openAs('edit'))
    await eventually('the first write', async () => (await webImage()) === 'web:1', 30_000)
    await opened.context.close()
    await eventually('the new revision', async () => (await readRecord(bench)).revisions.length === 3, 30_000)
  })

  it('refuses a rollback without a session, or from another page', async () => {
    const data = { namespace: bench.namespace, revision: 1 }
    const statusFrom = async (origin: string): Promise<number> =>
      (await opened.context.request.post(`${address()}rollback`, { data, headers: { origin } })).status()
    deepEqual([await statusFrom(new URL(address()).origin), await statusFrom('https://example.org')], [401, 403])
  })
})
