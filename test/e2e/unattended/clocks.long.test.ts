// Clusters that were made at another time than the true one, and start at the true one: 14 months later, or 100 days
// earlier.
import { deepEqual, equal } from 'node:assert/strict'
import type { Event } from '../../../node/objects/generated/core-v1.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import {
  hasGoodToken,
  podOn,
  setClock,
  stampDaysOff,
  withClocksOff,
  withOwnClocks,
} from '../../support/clusters/faked-clocks.ts'

const patienceMs = 180_000
const dayMs = 86_400_000

const everyMinute = `
apiVersion: batch/v1
kind: CronJob
metadata: { name: tick }
spec:
  schedule: '* * * * *'
  jobTemplate: { spec: { template: { spec: { restartPolicy: Never, containers: [{ name: main, image: busybox, imagePullPolicy: IfNotPresent, command: [echo] }] } } } }
`

describe('e2e / unattended / clocks, for long', function () {
  this.timeout(900_000)
  let cluster: TestCluster

  afterEach(() => cluster?.purge())

  const isNow = (stamp: string): boolean => Math.abs(Date.parse(stamp) - Date.now()) < dayMs

  const events = async (): Promise<readonly Event[]> =>
    JSON.parse(await cluster.kubectl.ok(['get', 'events', '-A', '-o', 'json'])).items
  /**
   * One true time is enough. An Event that happens again keeps its old creation time. A machine whose clock is set
   * back last writes its old time into Events that are created at the true one, and these live for their hour.
   */
  function wasSeenNow(event: Event): boolean {
    const reported = event.series?.lastObservedTime ?? event.lastTimestamp ?? event.eventTime
    return isNow(reported ?? '') || isNow(event.metadata.creationTimestamp ?? '')
  }

  async function isWhole(): Promise<void> {
    await eventually('objects with the right time', async () => (await stampDaysOff(cluster)) === 0, patienceMs)
    for (const name of cluster.names)
      await eventually(`a good token in the Pod on ${name}`, () => hasGoodToken(cluster, name), patienceMs)
    await eventually(
      'the CronJob to run',
      async () =>
        isNow(await cluster.kubectl.ok(['get', 'cronjob', 'tick', '-o', 'jsonpath={.status.lastSuccessfulTime}'])),
      patienceMs,
    )
    await eventually('the Events of that time to go', async () => (await events()).every(wasSeenNow), patienceMs)
    deepEqual(cluster.crashes(), [])
  }

  /** At that time kubectl, which has the true one, may take the servers' certificates for expired. */
  async function fill(): Promise<void> {
    await cluster.kubectl.ok(
      ['--insecure-skip-tls-verify', 'apply', '-f', '-'],
      `${cluster.names.map((name) => podOn(name)).join('')}${everyMinute}`,
    )
    await cluster.kubectl.ok([
      '--insecure-skip-tls-verify',
      'wait',
      '--for=condition=Ready',
      'pod',
      ...cluster.names,
      `--timeout=${patienceMs}ms`,
    ])
  }

  for (const [what, days, shape] of [
    ['three peers and a guest that were off for 14 months', -425, ['--guests', '1']],
    ['a single machine that was off for 14 months', -425, ['--peers', '1']],
    ['two peers that were 100 days ahead from the start', 100, ['--peers', '2']],
  ] as const) {
    it(`${what}: all is renewed`, async () => {
      cluster = await withClocksOff(days, () => TestCluster.up(...shape))
      await fill()
      equal((await cluster.shoal('down')).status, 0)
      const { status, stderr } = await cluster.shoal('up', ...shape)
      equal(status, 0, stderr)
      await isWhole()
    })
  }

  it('Pods that run on while all clocks are set back by 100 days get new tokens, and CronJobs go on', async () => {
    cluster = await withOwnClocks(() => TestCluster.up('--peers', '2', '--guests', '1'))
    for (const name of cluster.names) setClock(cluster, name, 100 * dayMs)
    await eventually('objects to be ahead', async () => (await stampDaysOff(cluster)) === 100, patienceMs)
    await fill()
    await eventually(
      'a Job',
      async () =>
        (await cluster.kubectl.ok(['get', 'cronjob', 'tick', '-o', 'jsonpath={.status.lastScheduleTime}'])) !== '',
      patienceMs,
    )
    for (const name of cluster.names) setClock(cluster, name, 0)
    await isWhole()
  })
})
