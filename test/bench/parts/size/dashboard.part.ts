// The dashboard in Debian's chromium before 1,000 Nodes with 30,000 Pods, of which a hundred change each second: how
// much each page draws, and what share of its thread it takes. The objects are put straight into the state of a real
// API server.
import { existsSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Page } from 'playwright-core'
import { encodeObject } from '../../../../node/objects/encoding.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import type { Write } from '../../../../protocol/message/transaction.ts'
import { BrowserCluster } from '../../../support/browser/cluster.ts'
import { openPage, startBrowser } from '../../../support/browser/page.ts'
import { count, type Figure, ratio, shown } from '../../figures.ts'
import { machineCounts, runPart } from './part.ts'

const bounds = { elements: 4_000, busyShare: 0.3 } as const
const podsEach = 30
const watchedSeconds = 8
const changesPerSecond = 100
const loadTimeoutMs = 180_000
const created = '2026-01-01T00:00:00Z'

const putObject = (path: string, object: JsonObject): Write => ({
  kind: 'put',
  key: `/registry/core/${path}`,
  value: encodeObject(object),
  terminating: false,
})

function nodeWrite(number: number): Write {
  const name = `m${number}`
  const metadata = {
    name,
    uid: `node-${number}`,
    creationTimestamp: created,
    labels: { 'kubernetes.io/hostname': name },
  }
  const amounts = { cpu: '4', memory: '8Gi', pods: '110' }
  const status = { capacity: amounts, allocatable: amounts, conditions: [{ type: 'Ready', status: 'True' }] }
  return putObject(`nodes/${name}`, { metadata, spec: {}, status })
}

function podWrite(number: number, restartCount = 0): Write {
  const name = `web-${number}`
  const metadata = {
    name,
    namespace: 'default',
    uid: `pod-${number}`,
    creationTimestamp: created,
    labels: { app: `web-${number % 100}` },
  }
  const spec = { nodeName: `m${Math.floor(number / podsEach)}`, containers: [{ name: 'main', image: 'example/web:1' }] }
  const conditions = ['PodReadyToStartContainers', 'Initialized', 'Ready', 'ContainersReady', 'PodScheduled'].map(
    (type) => ({ type, status: 'True', lastTransitionTime: created }),
  )
  const containerStatuses = [
    {
      name: 'main',
      ready: true,
      restartCount,
      image: 'example/web:1',
      imageID: '',
      state: { running: { startedAt: created } },
    },
  ]
  const status = { phase: 'Running', podIP: '10.244.0.2', conditions, containerStatuses }
  return putObject(`pods/default/${name}`, { metadata, spec, status })
}

/** Seconds of processor time that the page's thread has used. */
async function threadClock(page: Page): Promise<() => Promise<number>> {
  const session = await page.context().newCDPSession(page)
  await session.send('Performance.enable', { timeDomain: 'threadTicks' })
  return async () =>
    (await session.send('Performance.getMetrics')).metrics.find(({ name }) => name === 'TaskDuration')?.value ??
    Number.NaN
}

async function measure(cluster: BrowserCluster, page: Page, machines: number): Promise<readonly Figure[]> {
  const pods = machines * podsEach
  const put = (writes: readonly Write[]): Promise<unknown> => cluster.api.agreed.commit({ conditions: [], writes })
  for (let machine = 0; machine < machines; machine++)
    await put([nodeWrite(machine), ...Array.from({ length: podsEach }, (_, at) => podWrite(machine * podsEach + at))])
  const used = await threadClock(page)
  await page.goto(`${cluster.address}#token=${await cluster.token()}`)
  await page.getByRole('link', { name: String(pods), exact: true }).waitFor({ timeout: loadTimeoutMs })
  const figures = [shown(`${pods} Pods: CPU time of the dashboard until it has counted them`, await used(), 's')]
  let changes = 0
  for (const [name, path, mark] of [
    ['overview', '/', '.tallies'],
    ['Nodes', '/nodes', '.machine'],
    ['Pods', '/pods', '.table'],
  ] as const) {
    await page.evaluate(`location.hash = '${path}'`)
    await page.locator(mark).first().waitFor({ timeout: loadTimeoutMs })
    const [before, beganMs] = [await used(), performance.now()]
    for (let tenth = 0; tenth < watchedSeconds * 10; tenth++) {
      await put(Array.from({ length: changesPerSecond / 10 }, () => podWrite(++changes % pods, changes)))
      await sleep(100)
    }
    const share = ((await used()) - before) / ((performance.now() - beganMs) / 1000)
    figures.push(
      count(`${pods} Pods: elements on the dashboard's page ${name}`, await page.locator('*').count(), '', {
        atMost: bounds.elements,
      }),
      ratio(`${pods} Pods: share of its thread that the page ${name} takes`, share, { atMost: bounds.busyShare }),
    )
  }
  return figures
}

await runPart(async (options) => {
  if (!existsSync('/usr/bin/chromium')) {
    process.stderr.write('the dashboard is not measured: it needs the package chromium\n')
    return []
  }
  const [cluster, browser] = await Promise.all([BrowserCluster.start(), startBrowser()])
  try {
    return await measure(cluster, (await openPage(browser)).page, Math.max(...machineCounts(options)))
  } finally {
    await browser.close()
    await cluster.stop()
  }
})
