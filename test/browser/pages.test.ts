// What people do on the dashboard all day: look into their own namespace, find any kind of object, choose several rows,
// read logs that go on, see what a Service misses, and go back to an earlier revision.
import { deepEqual, doesNotMatch, equal, match, ok } from 'node:assert/strict'
import type { Browser, Page } from 'playwright-core'
import { BrowserCluster } from '../support/browser/cluster.ts'
import { openPage, startBrowser } from '../support/browser/page.ts'
import type { WatchedPage } from '../support/browser/page.ts'
import { establish } from '../support/api/custom-resources.ts'
import { eventually } from '../support/eventually.ts'

describe('browser / pages', () => {
  let cluster: BrowserCluster
  let browser: Browser
  const open: WatchedPage[] = []
  before(async function () {
    this.timeout(60_000)
    cluster = await BrowserCluster.start()
    await cluster.fill()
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

  const enter = async (place: string, token: string, view = {}): Promise<Page> => {
    const opened = await openPage(browser, view)
    open.push(opened)
    await opened.page.goto(`${cluster.address}#token=${token}&place=${encodeURIComponent(place)}`)
    await opened.page.getByRole('navigation', { name: 'Pages' }).waitFor()
    return opened.page
  }
  const at = async (place: string, view = {}): Promise<Page> => enter(place, await cluster.token(), view)

  /** A service account that may read in one namespace. */
  const viewer = async (namespace: string): Promise<string> => {
    await cluster.create('/api/v1/namespaces', { metadata: { name: namespace } })
    for (const name of ['default', 'ann'])
      await cluster.create(`/api/v1/namespaces/${namespace}/serviceaccounts`, { metadata: { name } })
    await cluster.create(`/apis/rbac.authorization.k8s.io/v1/namespaces/${namespace}/rolebindings`, {
      metadata: { name: 'ann' },
      roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'view' },
      subjects: [{ kind: 'ServiceAccount', name: 'ann', namespace }],
    })
    const { status } = (await cluster.create(`/api/v1/namespaces/${namespace}/serviceaccounts/ann/token`, {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenRequest',
      spec: { expirationSeconds: 600 },
    })) as { status: { token: string } }
    return status.token
  }

  it('who has rights in one namespace begins there, and sees all that is in it', async () => {
    const token = await viewer('team-a')
    await cluster.create('/api/v1/namespaces/team-a/pods', {
      metadata: { name: 'theirs' },
      spec: { containers: [{ name: 'main', image: 'example/web:1' }] },
    })
    const page = await enter('/pods', token)
    await page.getByRole('link', { name: 'theirs' }).waitFor()
    deepEqual(await page.getByLabel('Namespace').locator('option').allInnerTexts(), ['team-a'])
    match(page.url(), /#\/pods\?namespace=team-a$/)
    await page.getByRole('link', { name: 'Overview' }).click()
    await page.getByRole('region', { name: 'Pods', exact: true }).getByText('1', { exact: true }).waitFor()
    equal(await page.getByText('You may not see').count(), 0)
  })

  it('a namespace is chosen for all lists, and stays in the address', async () => {
    const page = await at('/pods')
    await page.getByRole('link', { name: 'search-7d4b9-9' }).waitFor()
    await page.getByLabel('Namespace').selectOption('kube-system')
    await page.getByText('There are no Pods here.').waitFor()
    await page.getByRole('link', { name: 'Services' }).click()
    match(page.url(), /namespace=kube-system/)
    await page.evaluate('location.hash = "/pods?namespace=default"')
    await page.getByRole('link', { name: 'search-7d4b9-9' }).waitFor()
  })

  it('states narrow a list, columns sort it, and labels are found', async () => {
    const page = await at('/')
    await page.getByRole('region', { name: 'Pods', exact: true }).getByRole('link', { name: '1 in trouble' }).click()
    await page.getByRole('link', { name: 'checkout-7d4b9-8' }).waitFor()
    equal(await page.getByRole('row').count(), 2)
    await page.getByRole('button', { name: '1 in trouble' }).click()
    await page.getByRole('button', { name: 'Restarts' }).click()
    await page.locator('.body .row').first().getByRole('link', { name: 'checkout-7d4b9-8' }).waitFor()
    await page.getByLabel('Filter Pods').fill('app=search')
    await page.getByRole('link', { name: 'checkout-7d4b9-8' }).waitFor({ state: 'detached' })
    equal(await page.getByRole('row').count(), 5)
  })

  it('several objects are deleted at once', async () => {
    for (const name of ['old-1', 'old-2', 'kept'])
      await cluster.create('/api/v1/namespaces/default/configmaps', { metadata: { name } })
    const page = await at('/kinds/-/configmaps')
    await page.getByLabel('Choose old-1').check()
    await page.getByLabel('Choose old-2').check()
    await page.getByRole('region', { name: 'Chosen rows' }).getByRole('button', { name: 'Delete' }).click()
    match(await page.getByRole('dialog').innerText(), /Delete 2 objects\?[^]*default\/old-1, default\/old-2/)
    await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click()
    await page.getByRole('link', { name: 'old-1' }).waitFor({ state: 'detached' })
    await page.getByRole('link', { name: 'kept' }).waitFor()
  })

  it('every kind has its list and its pages, in the columns that kubectl shows', async () => {
    await establish(cluster.api, {
      apiVersion: 'apiextensions.k8s.io/v1',
      kind: 'CustomResourceDefinition',
      metadata: { name: 'boats.harbour.example' },
      spec: {
        group: 'harbour.example',
        scope: 'Namespaced',
        names: { kind: 'Boat', plural: 'boats', singular: 'boat', shortNames: ['bt'] },
        versions: [
          {
            name: 'v1',
            served: true,
            storage: true,
            schema: {
              openAPIV3Schema: {
                type: 'object',
                properties: { spec: { type: 'object', properties: { sails: { type: 'integer' } } } },
              },
            },
            additionalPrinterColumns: [{ name: 'Sails', type: 'integer', jsonPath: '.spec.sails' }],
          },
        ],
      },
    })
    await cluster.create('/apis/harbour.example/v1/namespaces/default/boats', {
      apiVersion: 'harbour.example/v1',
      kind: 'Boat',
      metadata: { name: 'dory' },
      spec: { sails: 3 },
    })
    const page = await at('/kinds')
    await page.getByLabel('Filter kinds').fill('bt')
    await page.getByRole('link', { name: 'Boat' }).click()
    await page.getByRole('columnheader', { name: 'Sails' }).waitFor()
    await page.getByRole('cell', { name: '3', exact: true }).waitFor()
    await page.getByRole('link', { name: 'dory' }).click()
    await page.getByRole('heading', { name: 'dory' }).waitFor()
    await page.getByRole('link', { name: 'YAML', exact: true }).click()
    await page.getByText('sails: 3').waitFor()
  })

  it('a Secret shows its values one by one, when asked', async () => {
    await cluster.create('/api/v1/namespaces/default/secrets', {
      metadata: { name: 'db' },
      data: { password: 'aHVudGVyMg==', key: '/w==' },
    })
    const page = await at('/kinds/-/secrets/default/db')
    await page.getByRole('button', { name: 'Show password' }).waitFor()
    equal(await page.getByText('hunter2').count(), 0)
    await page.getByRole('button', { name: 'Show password' }).click()
    await page.getByText('hunter2').waitFor()
    await page.getByRole('button', { name: 'Show key' }).click()
    await page.getByText('These bytes are not text.').waitFor()
  })

  it('the YAML of a Secret has no value until it is asked for, nor a copy in an annotation', async () => {
    const copy = '{"stringData":{"password":"example"}}'
    const annotations = {
      'kubectl.kubernetes.io/last-applied-configuration': copy,
      'tool.example/copy': copy,
      team: 'blue',
    }
    await cluster.create('/api/v1/namespaces/default/secrets', {
      metadata: { name: 'shown', annotations },
      stringData: { password: 'example' },
    })
    const page = await at('/kinds/-/secrets/default/shown')
    const values = /ZXhhbXBsZQ|"example"/
    await page.getByText('team=blue').waitFor()
    doesNotMatch(await page.content(), values)
    await page.getByRole('link', { name: 'YAML', exact: true }).click()
    await page.getByText('password: (hidden)').waitFor()
    doesNotMatch(await page.content(), values)
    await page.getByRole('button', { name: 'Show values' }).click()
    await page.getByText('password: ZXhhbXBsZQ==').waitFor()
    await page.getByRole('button', { name: 'Hide values' }).click()
    await page.getByRole('button', { name: 'Show and edit' }).click()
    await eventually('the text', async () => values.test(await page.getByLabel('YAML').inputValue()))
    await page.getByLabel('YAML').fill((await page.getByLabel('YAML').inputValue()).replace('blue', 'red'))
    await page.getByRole('button', { name: 'Save' }).click()
    await page.getByText(/password: \(hidden\)[^]*team: red|team: red[^]*password: \(hidden\)/).waitFor()
    match(
      JSON.stringify(
        await cluster.api.transport().send({ method: 'GET', path: '/api/v1/namespaces/default/secrets/shown' }),
      ),
      /"password":"ZXhhbXBsZQ=="/,
    )
  })

  it('an object with = and a comma in its name is found and opened', async () => {
    await cluster.create('/apis/rbac.authorization.k8s.io/v1/namespaces/default/roles', {
      metadata: { name: 'a=b,c' },
      rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['get'] }],
    })
    const page = await at('/kinds/rbac.authorization.k8s.io/roles')
    await page.getByLabel('Filter Role').fill('a=b')
    await page.getByRole('link', { name: 'a=b,c' }).click()
    await page.getByText('Who has it').waitFor()
  })

  it('Pods have Ready, IP and their share of the limit, in an order that survives a reload', async () => {
    const page = await at('/pods')
    const first = page.locator('.body .row').first()
    await page.getByRole('button', { name: 'Ready', exact: true }).click()
    await page.getByRole('button', { name: 'Memory' }).click()
    await page.getByRole('button', { name: 'Memory' }).click()
    await page.getByLabel('Filter Pods').fill('checkout')
    await page.reload()
    await first.getByText('19 % of 64 MiB').waitFor()
    match(await first.innerText(), /checkout-7d4b9-6[^]*1 \/ 1[^]*10\.244\.6\.2[^]*4 % of 500m/)
    equal(await page.getByRole('columnheader', { name: 'Memory' }).getAttribute('aria-sort'), 'descending')
  })

  for (const place of ['/deployments/default/search/history', '/pods/default/gone-1']) {
    it(`${place} shows the log of a deleted Pod, from a chosen time on`, async () => {
      const page = await at(place)
      await page.getByRole('log').getByText('gone-1  last words').waitFor()
      const asked = page.waitForRequest(/history=true&sinceTime=2025-06-1/)
      await page.getByLabel('Since').fill('2025-06-15T12:00')
      equal((await (await asked).response())?.status(), 200)
    })
  }

  it('a CronJob has the log history of its runs, one page at a time', async () => {
    const template = { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: 'example/web:1' }] } }
    await cluster.create('/apis/batch/v1/namespaces/default/cronjobs', {
      metadata: { name: 'report' },
      spec: { schedule: '0 3 * * *', jobTemplate: { spec: { template } } },
    })
    const page = await at('/cronjobs/default/report')
    const later = page.getByRole('button', { name: 'Later lines' })
    await page.getByRole('link', { name: 'Log history' }).click()
    await later.waitFor()
    const lines = (await page.getByRole('log').innerText()).split('\n')
    deepEqual([lines.length, lines[0], lines.at(-1)], [10_000, 'report-1-a  row 0', 'report-1-a  row 1999'])
    await later.click()
    await page.getByRole('log').getByText('row 2000').waitFor()
    match(await page.getByRole('log').innerText(), /^(report-1-a {2}row 2000\n?){5}$/)
    equal(await later.count(), 0)
  })

  it('a log has its colours, and is searched without them', async () => {
    const page = await at('/pods/default/search-7d4b9-9/log')
    await page.getByLabel('Find lines').fill('INFO listening')
    await page.getByText(/^1 of \d+ lines$/).waitFor()
    equal(await page.getByRole('log').locator('.green').innerText(), 'INFO')
    match(await page.getByRole('log').innerText(), /^INFO listening on port 8080/)
  })

  it('sites have their certificates, and lead to what stands in their way', async () => {
    await cluster.sites()
    const page = await at('/sites')
    const row = (host: string): Promise<string> => page.getByRole('row').filter({ hasText: host }).innerText()
    match(await row('www.example.org'), /Served[^]*Valid until[^]*https:\/\/www\.example\.org\//)
    match(await row('blog.example.org'), /In trouble[^]*plain HTTP only[^]*Service blog, which does not exist/)
    await page.getByRole('link', { name: 'shop.example.org' }).click()
    await page.getByRole('region', { name: 'What is wrong' }).getByText('leads to 198.51.100.7').waitFor()
  })

  it('traffic has three plots for each host', async () => {
    const page = await at('/traffic')
    await page.getByRole('heading', { name: 'www.example.org' }).waitFor()
    match(await page.locator('.traffic').innerText(), /Requests: [1-9][^]*4xx: 0, 5xx: [1-9][^]*95% within \d+ ms/)
    equal(await page.locator('.traffic').getByRole('img').count(), 3)
  })

  it('a Service whose port no Pod has is in trouble, says why, and is well once that is mended', async () => {
    const path = '/api/v1/namespaces/default/services'
    await cluster.create(path, {
      metadata: { name: 'named' },
      spec: { selector: { app: 'web-server' }, ports: [{ port: 80, targetPort: 'http' }] },
    })
    await cluster.create('/apis/discovery.k8s.io/v1/namespaces/default/endpointslices', {
      metadata: { name: 'named-x', labels: { 'kubernetes.io/service-name': 'named' } },
      addressType: 'IPv4',
      endpoints: [{ addresses: ['10.244.0.2'], conditions: { ready: true } }],
    })
    const page = await at('/services?state=bad')
    await page
      .getByRole('row')
      .filter({ hasText: 'No Pod has a port named "http"' })
      .getByRole('link', { name: 'named' })
      .click()
    await page.getByRole('region', { name: 'What is wrong' }).getByText('Its Pods declare no ports.').waitFor()
    await cluster.api.transport().send({
      method: 'PATCH',
      path: `${path}/named`,
      contentType: 'application/merge-patch+json',
      body: { spec: { ports: [{ port: 80, targetPort: 80 }] } },
    })
    await page.getByRole('region', { name: 'What is wrong' }).waitFor({ state: 'detached' })
  })

  it('a Pod without a Node has numbers in place of the words of the scheduler', async () => {
    const refused = {
      type: 'PodScheduled',
      status: 'False',
      reason: 'Unschedulable',
      message: '0/5 nodes are available: 5 Insufficient cpu.',
      lastTransitionTime: '2026-01-01T00:00:00Z',
    }
    const containers = [{ name: 'main', image: 'example/web:1', resources: { requests: { cpu: '64' } } }]
    await cluster.create(
      '/api/v1/namespaces/default/pods',
      { metadata: { name: 'large' }, spec: { containers } },
      { conditions: [refused] },
    )
    const page = await at('/')
    const line = page
      .getByRole('region', { name: 'Pods in trouble' })
      .getByRole('listitem')
      .filter({ hasText: 'it requests 64 CPU' })
    match(await line.innerText(), /large in default/)
    await line.getByRole('link').click()
    await page.getByRole('region', { name: 'Why it does not run' }).getByText('basil: 4 free of 4').waitFor()
    equal(await page.getByText('Insufficient').count(), 0)
    await cluster.api.transport().send({ method: 'DELETE', path: '/api/v1/namespaces/default/pods/large' })
  })

  it('a namespace that does not go leads to the object that holds it', async () => {
    await cluster.create('/api/v1/namespaces', { metadata: { name: 'stuck' } })
    await cluster.create('/api/v1/namespaces/stuck/configmaps', {
      metadata: { name: 'held', finalizers: ['example.test/cleanup'] },
    })
    for (const path of ['/api/v1/namespaces/stuck', '/api/v1/namespaces/stuck/configmaps/held'])
      await cluster.api.transport().send({ method: 'DELETE', path })
    const conditions = [
      {
        type: 'NamespaceContentRemaining',
        status: 'True',
        message: 'Some resources are remaining: configmaps has 1 resource instances',
      },
    ]
    await cluster.api.transport().send({
      method: 'PATCH',
      path: '/api/v1/namespaces/stuck/status',
      contentType: 'application/merge-patch+json',
      body: { status: { conditions } },
    })
    const page = await at('/kinds/-/namespaces/-/stuck')
    await page.getByRole('link', { name: 'held' }).click()
    await page.getByRole('heading', { name: 'held' }).waitFor()
    await page.getByText('waits for the finalizer example.test/cleanup').waitFor()
  })

  it('a role says what it allows and who has it', async () => {
    const page = await at('/kinds/rbac.authorization.k8s.io/clusterroles/-/cluster-admin')
    await page.getByText('everything with everything of all groups').waitFor()
    await page.getByText('ServiceAccount kube-system/shoal-dashboard').waitFor()
  })

  it('a followed log goes on after the connection was lost, without a line twice', async () => {
    const page = await at('/pods/default/search-7d4b9-9/log')
    const log = page.getByRole('log')
    await log.getByText('GET / 200').waitFor()
    cluster.cutLogs()
    await log.getByText('after the cut').waitFor()
    equal((await log.innerText()).split('listening on port 8080').length, 2)
    await page.getByLabel('Find lines').fill('cut')
    await page.getByText(/^1 of \d+ lines$/).waitFor()
  })

  it('a Service without endpoints names the Pods that it just misses', async () => {
    await cluster.create('/api/v1/namespaces/default/services', {
      metadata: { name: 'typo' },
      spec: { selector: { app: 'web-servr' }, ports: [{ port: 80 }] },
    })
    const page = await at('/services/default/typo')
    await page.getByText('has app=web-server, not app=web-servr').first().waitFor()
    await page.getByText('kubectl port-forward -n default svc/typo 8080:80').waitFor()
  })

  it('a workload goes back to an earlier revision, whose difference is shown', async () => {
    const made = (await cluster.deploy('orders', 1)) as { metadata: { uid: string } }
    const revision = (number: number, image: string): Promise<unknown> => {
      const labels = { app: 'orders', 'pod-template-hash': `h${number}` }
      return cluster.create('/apis/apps/v1/namespaces/default/replicasets', {
        metadata: {
          name: `orders-h${number}`,
          labels,
          annotations: { 'deployment.kubernetes.io/revision': String(number) },
          ownerReferences: [
            { apiVersion: 'apps/v1', kind: 'Deployment', name: 'orders', uid: made.metadata.uid, controller: true },
          ],
        },
        spec: {
          replicas: 0,
          selector: { matchLabels: labels },
          template: { metadata: { labels }, spec: { containers: [{ name: 'main', image }] } },
        },
      })
    }
    await revision(1, 'example/web:0')
    await revision(2, 'example/web:1')
    const page = await at('/deployments/default/orders/revisions')
    await page.getByText('runs now').waitFor()
    await page.getByRole('button', { name: 'What is different' }).click()
    match(await page.locator('.diff').innerText(), /- +- image: example\/web:1\n\+ +- image: example\/web:0/)
    await page.getByRole('button', { name: 'Roll back' }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Roll back' }).click()
    await page.getByText('goes back to revision 1').waitFor()
    const now = await cluster.api
      .transport()
      .send({ method: 'GET', path: '/apis/apps/v1/namespaces/default/deployments/orders' })
    ok(JSON.stringify(now).includes('example/web:0'))
    ok(!JSON.stringify(now).includes('pod-template-hash'))
  })

  it('text that was typed is not lost without a question', async () => {
    const page = await at('/apply')
    await page.getByLabel('YAML').fill('kind: Pod')
    await page.getByRole('link', { name: 'Pods', exact: true }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Cancel' }).click()
    equal(await page.getByLabel('YAML').inputValue(), 'kind: Pod')
    await page.getByRole('link', { name: 'Pods', exact: true }).click()
    await page.getByRole('dialog').getByRole('button', { name: 'Leave' }).click()
    await page.getByRole('heading', { name: 'Pods' }).waitFor()
  })

  it('keys go to a kind, walk through the rows and open the parts of an object', async () => {
    const page = await at('/')
    await page.keyboard.press('Control+k')
    await page.keyboard.type('po')
    await page.keyboard.press('Enter')
    await page.getByRole('heading', { name: 'Pod', exact: false, level: 1 }).waitFor()
    await page.getByRole('link', { name: 'checkout-7d4b9-6' }).waitFor()
    await page.keyboard.press('j')
    await page.keyboard.press('j')
    await page.keyboard.press('y')
    await page.getByLabel('YAML').getByText('name: checkout-7d4b9-7').waitFor()
    await page.keyboard.press('?')
    await page.getByRole('dialog').getByText('these keys').waitFor()
  })

  it('hears a key and follows a link in the moment in which it appears', async () => {
    const atOnce = async (act: string): Promise<Page> => {
      const opened = await openPage(browser)
      open.push(opened)
      await opened.page.addInitScript(`new MutationObserver((_, observer) => {
        if (document.querySelector('nav') === null) return
        observer.disconnect()
        ${act}
      }).observe(document, { childList: true, subtree: true })`)
      await opened.page.goto(`${cluster.address}#token=${await cluster.token()}`)
      return opened.page
    }
    const pressed = await atOnce('dispatchEvent(new KeyboardEvent("keydown", { key: "k", ctrlKey: true }))')
    await pressed.getByRole('dialog', { name: 'Go to' }).waitFor()
    const followed = await atOnce(
      'history.pushState(null, "", "#/nodes"); dispatchEvent(new HashChangeEvent("hashchange"))',
    )
    await followed.getByRole('heading', { name: 'Nodes', level: 1 }).waitFor()
  })

  it('a script that does not arrive is asked for again, and until then the page says so', async () => {
    const opened = await openPage(browser)
    open.push(opened)
    let refused = 0
    await opened.page.route('**/dashboard/health.ts', (route) => (refused++ < 2 ? route.abort() : route.continue()))
    await opened.page.goto(cluster.address)
    await opened.page.getByLabel('Token').waitFor()
    equal(refused, 3)
    opened.complaints.length = 0
  })
})
