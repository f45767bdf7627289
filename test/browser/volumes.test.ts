// Volumes on the dashboard: sizes and copies, and the button that starts a claim on another machine.
import { deepEqual, equal, match } from 'node:assert/strict'
import type { Browser, Page } from 'playwright-core'
import { createClient } from '../../node/client/client.ts'
import { persistentVolumeClaims } from '../../node/client/resource-types.ts'
import { stringIn } from '../../node/objects/access.ts'
import { type Request, requestOf } from '../../node/copies/model/replacing/request.ts'
import { BrowserCluster } from '../support/browser/cluster.ts'
import { openPage, startBrowser, violations } from '../support/browser/page.ts'
import type { View, WatchedPage } from '../support/browser/page.ts'
import { addVolumes } from '../support/browser/volumes.ts'
import { copyId } from '../support/volumes/shown-volumes.ts'

const orders = '/persistentvolumeclaims/default/orders'

describe('browser / volumes', () => {
  let cluster: BrowserCluster
  let browser: Browser
  const open: WatchedPage[] = []
  before(async () => {
    cluster = await BrowserCluster.start()
    await cluster.fill()
    await addVolumes(cluster)
    browser = await startBrowser()
  })
  afterEach(async () => {
    for (const { context, complaints } of open.splice(0)) {
      await context.close()
      deepEqual(complaints, [])
    }
  })
  after(async () => {
    await browser?.close()
    await cluster.stop()
  })

  const at = async (
    place: string,
    how: View & { readonly token?: string; readonly clockMs?: number } = {},
  ): Promise<Page> => {
    const opened = await openPage(browser, how)
    open.push(opened)
    if (how.clockMs !== undefined) await opened.page.clock.setSystemTime(how.clockMs)
    await opened.page.goto(
      `${cluster.address}#token=${how.token ?? (await cluster.token())}&place=${encodeURIComponent(place)}`,
    )
    return opened.page
  }
  const request = async (name = 'orders'): Promise<Request | undefined> =>
    requestOf(await createClient(cluster.api.transport()).resource(persistentVolumeClaims).get(name, 'default'))
  const agree = (page: Page): Promise<void> =>
    page.getByRole('dialog').getByRole('button', { name: 'Start from it' }).click()
  const cancel = async (page: Page): Promise<void> => {
    await page.getByRole('region', { name: 'Data' }).getByRole('button', { name: 'Cancel' }).click()
    await page.getByRole('button', { name: 'Start on another machine' }).waitFor()
    equal(await request(), undefined)
  }
  /** Somebody who may read these kinds, and nothing else. */
  const reader = async (name: string, resources: readonly string[]): Promise<string> => {
    const rbac = '/apis/rbac.authorization.k8s.io/v1'
    await cluster.create('/api/v1/namespaces/default/serviceaccounts', { metadata: { name } })
    await cluster.create(`${rbac}/clusterroles`, {
      metadata: { name },
      rules: [{ apiGroups: [''], resources, verbs: ['get', 'list', 'watch'] }],
    })
    await cluster.create(`${rbac}/clusterrolebindings`, {
      metadata: { name },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name },
      subjects: [{ kind: 'ServiceAccount', name, namespace: 'default' }],
    })
    return stringIn(
      await cluster.create(`/api/v1/namespaces/default/serviceaccounts/${name}/token`, {
        spec: { expirationSeconds: 600 },
      }),
      'status',
      'token',
    )
  }

  it('the list has sizes and the ages of copies, and the overview complains about one that is overdue', async () => {
    const page = await at('/volumes')
    await page.getByText('Overdue: 3h').waitFor()
    const row = (name: string): Promise<string> => page.getByRole('row').filter({ hasText: name }).innerText()
    match(await row('photos'), /\dm old\s+amber\s+local-path\s+38(\.\d)? GiB\s+of 50Gi/)
    match(await row('cache'), /No copies[^]*88 KiB/)
    await page.getByRole('link', { name: 'Overview' }).click()
    await page
      .getByRole('region', { name: 'To do' })
      .getByText(/copy is overdue: the newest is 3h.*basil got no copy: its disk is full/)
      .waitFor()
  })

  it('the button says how old the newest copy is, whatever the clock of the reader says, and then asks for that very copy', async () => {
    const page = await at(orders, { clockMs: Date.now() + 86_400_000 })
    await page.getByRole('button', { name: 'Start on another machine' }).press('Enter')
    match(
      await page.getByRole('dialog').innerText(),
      /was taken \d+m\S* ago[^]*without what was written since[^]*on ember is set aside/,
    )
    await page.keyboard.press('Escape')
    equal(await request(), undefined)
    await page.keyboard.press('Enter')
    await agree(page)
    await page.getByText('Under way').waitFor()
    deepEqual([(await request())?.volume, (await request())?.source], ['pvc-orders', copyId(7)])
    await cancel(page)
  })

  it('an older copy can be chosen, and a volume that was set aside', async () => {
    const page = await at(orders)
    await page.getByRole('button', { name: 'All copies' }).click()
    await page.getByRole('button', { name: /the copy of 7d/ }).click()
    await agree(page)
    await page.getByText('Under way').waitFor()
    equal((await request())?.source, copyId(10_080))
    await cancel(page)
    await page.getByRole('region', { name: 'Set aside' }).getByRole('button').click()
    await agree(page)
    await page.getByText('Under way').waitFor()
    equal((await request())?.source, 'pvc-orders-earlier')
    await cancel(page)
  })

  it('a claim whose machine lives is moved, which loses nothing', async () => {
    const page = await at('/persistentvolumeclaims/default/cache')
    await page.getByText('This data is lost with its machine').waitFor()
    await page.getByRole('button', { name: 'Move to another machine' }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Move' }).click()
    await page.getByText('Under way').waitFor()
    equal((await request('cache'))?.source, 'current')
  })

  it('who may only read is refused in the dialog', async () => {
    const page = await at(orders, {
      token: await reader('ann', ['persistentvolumeclaims', 'persistentvolumes', 'nodes', 'namespaces']),
    })
    await page.getByRole('button', { name: 'Start on another machine' }).click()
    await agree(page)
    match(await page.getByRole('dialog').getByRole('alert').innerText(), /cannot patch/)
    equal(await request(), undefined)
  })

  it('who may not read volumes is told that, and not that there are no copies', async () => {
    const page = await at(orders, { token: await reader('ben', ['persistentvolumeclaims', 'namespaces']) })
    await page.getByText('You may not read its volume').waitFor()
    equal(await page.getByText(/No copies|Start on another machine/).count(), 0)
  })

  for (const [title, view] of [
    ['light', {}],
    ['dark on a phone', { dark: true, width: 390, height: 780 }],
  ] as const) {
    it(`keeps the rules of accessibility and cuts nothing, ${title}`, async () => {
      const page = await at('/volumes', view)
      await page.getByText('Overdue: 3h').waitFor()
      deepEqual(await violations(page), [])
      deepEqual(
        await page.evaluate(
          '[...document.querySelectorAll(".row > div")].filter((cell) => cell.scrollWidth > cell.clientWidth).map((cell) => cell.innerText)',
        ),
        [],
      )
      await page.getByRole('link', { name: 'orders' }).click()
      await page.getByRole('region', { name: 'Set aside' }).waitFor()
      deepEqual(await violations(page), [])
      equal(
        await page.evaluate('document.querySelector("main").scrollWidth <= document.querySelector("main").clientWidth'),
        true,
      )
    })
  }
})
