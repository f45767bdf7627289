// The dashboard draws its lists and the pages of objects of every kind, in a cluster full of odd objects.
import { deepEqual } from 'node:assert/strict'
import type { Browser } from 'playwright-core'
import { stringIn } from '../../node/objects/access.ts'
import { BrowserCluster } from '../support/browser/cluster.ts'
import { openPage, startBrowser } from '../support/browser/page.ts'
import { withControlLoops } from '../support/odd-objects/control-loops.ts'
import { OddObjects, oddSeeds, type StoredObject } from '../support/odd-objects/odd-objects.ts'

const lists = ['', 'sites', 'nodes', 'workloads', 'pods', 'services', 'volumes', 'timeline', 'events', 'autoscalers']
const withOwnPage = [
  'deployments',
  'statefulsets',
  'daemonsets',
  'jobs',
  'cronjobs',
  'pods',
  'services',
  'persistentvolumeclaims',
  'horizontalpodautoscalers',
  'nodes',
]

function placeOf({ kind: { resource, namespaced }, object }: StoredObject): string {
  const name = encodeURIComponent(stringIn(object, 'metadata', 'name'))
  if (withOwnPage.includes(resource)) return `/${resource}${namespaced ? '/default' : ''}/${name}`
  const [, group = '-'] = stringIn(object, 'apiVersion').split('/').toReversed()
  return `/kinds/${group}/${resource}/${namespaced ? 'default' : '-'}/${name}`
}

describe('browser / odd objects', function () {
  this.timeout(900_000)
  let browser: Browser
  let cluster: BrowserCluster
  before(async () => {
    browser = await startBrowser()
  })
  beforeEach(async () => {
    cluster = await BrowserCluster.start()
  })
  afterEach(() => cluster.stop())
  after(() => browser.close())

  for (const seed of oddSeeds()) {
    it(`no view throws on the objects of seed ${seed}`, async () => {
      const odd = new OddObjects(cluster.api, seed)
      await withControlLoops(cluster.api, () => odd.addBundledKinds())
      await odd.create()
      await odd.changeStatuses()
      const { page, context, complaints } = await openPage(browser)
      await page.emulateMedia({ reducedMotion: 'reduce' })
      await page.goto(`${cluster.address}#token=${await cluster.token()}`)
      await page.getByRole('navigation', { name: 'Pages' }).waitFor()
      const visit = async (place: string, shown: string): Promise<void> => {
        // An empty page in between, so that what is awaited is not left from the last one.
        await page.evaluate('location.hash = "/none"')
        await page.getByText('There is no such page').waitFor()
        await page.evaluate(`location.hash = ${JSON.stringify(place)}`)
        await page
          .locator(shown)
          .first()
          .waitFor({ state: 'attached' })
          .catch(async () => {
            complaints.push(`not drawn: ${await page.locator('main').innerText()}`)
          })
        deepEqual({ place, complaints }, { place, complaints: [] })
      }
      try {
        for (const list of lists) await visit(`/${list}`, 'main :is(.row, .card, :text("Nothing has failed"))')
        const oneOfEachKind = new Map(odd.stored.map((stored) => [stored.kind.resource, stored]))
        const ownPages = odd.stored.filter(({ kind }) => withOwnPage.includes(kind.resource))
        for (const stored of new Set([...ownPages, ...oneOfEachKind.values()])) {
          await visit(placeOf(stored), 'main .facts')
        }
      } finally {
        await context.close()
      }
    })
  }
})
