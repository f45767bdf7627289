// `node test/browser/pictures.ts`: makes the pictures of docs/dashboard.md anew, of the cluster that the tests of the
// dashboard use.
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { BrowserCluster } from '../support/browser/cluster.ts'
import { openPage, startBrowser } from '../support/browser/page.ts'
import { addVolumes } from '../support/browser/volumes.ts'

const folder = join(import.meta.dirname, '../../docs/dashboard')
/** What is drawn when the data have arrived. */
const settledMs = 1_500

const pages = {
  overview: '/',
  sites: '/sites',
  nodes: '/nodes',
  workloads: '/workloads',
  pods: '/pods',
  pod: '/pods/default/checkout-7d4b9-8',
  log: '/deployments/default/web-server/log',
  services: '/services/default/shop',
  timeline: '/timeline',
  events: '/events',
  autoscalers: '/autoscalers',
  kinds: '/kinds',
  secret: '/kinds/-/secrets/default/database',
  volumes: '/volumes',
  claim: '/persistentvolumeclaims/default/orders',
} as const

mkdirSync(folder, { recursive: true })
const cluster = await BrowserCluster.start('')
await cluster.fill()
await cluster.sites()
await addVolumes(cluster)
await cluster.create('/api/v1/namespaces/default/secrets', {
  metadata: { name: 'database' },
  data: { password: 'aHVudGVyMg==', user: 'c2hvcA==' },
})
await cluster.create('/api/v1/namespaces/default/services', {
  metadata: { name: 'shop' },
  spec: { selector: { app: 'web-servr' }, ports: [{ port: 80 }] },
})
const browser = await startBrowser()
const { page } = await openPage(browser)
const data = [{ name: 'photos', kind: 'volume', state: 'scheduled', savedMs: Date.now() - 5 * 3_600_000 }]
const projects = [{ namespace: 'default', data, restoredMs: Date.now() - 3 * 86_400_000 }]
await page.route('**/shoal/protection', (route) => route.fulfill({ json: { projects, advice: [], dismissed: [] } }))
await page.goto(`${cluster.address}#token=${await cluster.token()}`)
await page.getByRole('navigation', { name: 'Pages' }).waitFor()
for (const [name, place] of Object.entries(pages)) {
  await page.evaluate(`location.hash = ${JSON.stringify(place)}`)
  await page.waitForTimeout(settledMs)
  await page.screenshot({ path: join(folder, `${name}.png`) })
}
await browser.close()
await cluster.stop()
// Watches of the page may keep the process for some seconds.
process.exit(0)
