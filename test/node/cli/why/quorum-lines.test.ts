// What `shoal why` and the API say without a quorum, and that they say nothing of an election.
import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict'
import { broken, reported } from '../../../../node/base/findings/finding.ts'
import { Freshness } from '../../../../node/cli/why/freshness.ts'
import { dashboardToken } from '../../../../node/control/dashboard-access.ts'
import { pod, SmallCluster } from './small-cluster.ts'

const statefulSet = `---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template: {metadata: {labels: {app: db}}, spec: {containers: [{name: c, image: 'busybox:1'}]}}
`

describe('cli / why / without a quorum', function () {
  this.timeout(60_000)
  let cluster: SmallCluster
  let viewer: readonly string[]
  const warningAt = async (path: string) => (await cluster.api.http('GET', path)).headers['warning']

  before(async () => {
    cluster = await SmallCluster.start()
    await cluster.fill('shop', pod('web') + statefulSet)
    viewer = await cluster.viewerOf('shop')
    await cluster.says(['namespace/shop'], /^Nothing in it is in trouble \(2 Pods\)/)
    await dashboardToken(cluster.api.transport(), 600)
    cluster.api.agreed.hasMajority = false
  })
  beforeEach(() => {
    cluster.api.agreed.loss = { forMs: 41_000, lastContactAgoMs: 42_000 }
  })
  afterEach(() => {
    cluster.api.catchUp = undefined
    cluster.api.routes = {}
  })
  after(() => {
    cluster.api.agreed.hasMajority = true
    return cluster.stop()
  })

  it('every form says so first, with the age, and none says that all is well', async () => {
    for (const args of [[], ['namespace/shop'], ['web', '-n', 'shop'], ['node/n1'], ['-n', 'shop', ...viewer]]) {
      const { status, out } = await cluster.why(...args)
      const text = out.join('\n')
      equal(status, 0)
      match(text, /^There is no quorum.* 42s old/)
      match(text, /These stop unless .*: shop\/db-0 on n1\.$/m)
      doesNotMatch(text, /is in trouble|It is Ready/)
    }
  })

  it('on a node that was set back, it says so and names the node to start', async () => {
    cluster.api.catchUp = { node: 'ant', absent: ['bee'] }
    for (const args of [[], ['namespace/shop'], ['--json']]) {
      const { status, out } = await cluster.why(...args)
      equal(status, 0)
      match(out.join('\n'), /ant was set back to a snapshot[^]*Start bee, /)
    }
  })

  it('during a fork, it says that only this side takes no writes', async () => {
    const findings = [reported([], broken('history-forked', 'the history has forked'))]
    cluster.api.routes = { 'GET /history': async () => ({ findings, nodes: [] }), 'GET /fork': async () => ({}) }
    match((await cluster.why()).out.join('\n'), /changed on its side of the fork.*still accepts writes/)
  })

  it('--json has it as a finding', async () => {
    const { findings } = JSON.parse((await cluster.why('--json')).out.join(''))
    equal(findings[0].code, 'no-quorum')
  })

  it('says so of an object that the old copy lacks', async () => {
    const { status, out } = await cluster.why('deployment/new')
    equal(status, 1)
    match(out.join('\n'), /^There is no quorum/)
  })

  it('the API warns in lists, reads of the own copy, watches and "not found"', async () => {
    for (const rest of ['', '?resourceVersion=0', '?watch=true&timeoutSeconds=1', '/none']) {
      match(String(await warningAt(`/api/v1/nodes${rest}`)), /^299 - "no quorum: this answer is about 50s old/)
    }
  })

  it('after a restart the answer is at least as old as the daemon', async () => {
    cluster.api.agreed.loss = { forMs: 3_600_000, lastContactAgoMs: undefined }
    match(String(await warningAt('/api/v1/nodes')), /about 60m old/)
  })

  it('an administrator can still sign in to the dashboard', async () => {
    equal((await dashboardToken(cluster.api.transport(), 600)).token.split('.').length, 3)
  })

  it('the command waits an election out, and takes reads that stay stale for a lost quorum', async () => {
    const stale = { 'x-shoal-revision-age-ms': '7000' }
    for (const [later, ageMs] of [
      [{}, undefined],
      [stale, 7_000],
    ] as const) {
      const freshness = new Freshness()
      let asked = 0
      const ask = (): Promise<number> => {
        freshness.observe(asked === 0 ? stale : later)
        return Promise.resolve(++asked)
      }
      deepEqual([await freshness.afterElection(ask, () => Promise.resolve()), freshness.ageMs], [2, ageMs])
    }
  })
})
