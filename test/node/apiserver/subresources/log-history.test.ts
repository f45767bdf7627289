// Log history through the API server, from the archives of two nodes: who may read what, what becomes of a node that
// fails or lies, and what the command makes of it.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { once } from 'node:events'
import type { ServerResponse } from 'node:http'
import { createServer, type Server } from 'node:https'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { mock } from 'node:test'
import type { KubeletEndpoint } from '../../../../node/apiserver/kubelets/kubelet-connection.ts'
import { guestBudget, withinBudget } from '../../../../node/apiserver/subresources/log-history.ts'
import { readHistory as readForCommand } from '../../../../node/cli/running/log-history.ts'
import { type Client, createClient } from '../../../../node/client/client.ts'
import { namespaces, nodes } from '../../../../node/client/resource-types.ts'
import { readHistory } from '../../../../node/kubelet/logs/history.ts'
import { type HistoryEntry, type HistoryLine, withFormerUid } from '../../../../node/objects/logs/history.ts'
import { managerLabel, projectLabel, serviceLabel } from '../../../../node/objects/pods/projects.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { TestCommand } from '../../../support/cli/command.ts'
import { lineAt, LogBench, timeAt } from '../../../support/kubelet/log-bench.ts'
import { makePod } from '../../../support/kubelet/pod-fixtures.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

describe('apiserver / subresources / log history', function () {
  this.timeout(60_000)
  const endpoints = new Map<string, KubeletEndpoint>()
  const started: { server: Server; bench: LogBench }[] = []
  let api: ApiFixture
  let client: Client
  let first: LogBench
  /** What the second node does instead of answering. */
  let fault: ((response: ServerResponse) => void) | undefined

  async function startNode(name: string): Promise<LogBench> {
    const bench = new LogBench(client)
    const { certificate: cert, privateKey: key } = await api.serving()
    const server = createServer({ cert, key }, ({ url = '' }, response) => {
      if (name === 'n2' && fault !== undefined) return fault(response)
      const { searchParams } = new URL(url, 'https://kubelet')
      Readable.from(readHistory(bench.keeper, searchParams, new AbortController().signal)).pipe(response)
    })
    await once(server.listen(0, '127.0.0.1'), 'listening')
    const address = server.address()
    const port = typeof address === 'string' ? 0 : (address?.port ?? 0)
    endpoints.set(name, {
      ...api.admin,
      host: '127.0.0.1',
      port,
      ca: api.authority.certificate,
      serverName: 'localhost',
    })
    started.push({ server, bench })
    await client.resource(nodes).create({ metadata: { name } })
    return bench
  }

  async function reader(name: string, namespace: string, resourceNames: string[] = []) {
    const group = 'rbac.authorization.k8s.io'
    const post = (resource: string, fields: object) =>
      api.transport().send({
        method: 'POST',
        path: `/apis/${group}/v1/namespaces/${namespace}/${resource}`,
        body: { metadata: { name }, ...fields },
      })
    await post('roles', { rules: [{ apiGroups: [''], resources: ['pods/log'], verbs: ['get'], resourceNames }] })
    await post('rolebindings', { roleRef: { apiGroup: group, kind: 'Role', name }, subjects: [{ kind: 'User', name }] })
    return api.user(name, [])
  }

  /** The lines and warnings, or the status of a refusal. */
  async function read({ namespace = 'default', pod = '-', query = '', as = api.admin } = {}): Promise<string> {
    const path = `/api/v1/namespaces/${namespace}/pods/${pod}/log?history=true&${query}`
    const { status, text } = await api.http('GET', path, { as })
    if (status !== 200) return String(status)
    const entries = (text.match(/.+/g) ?? []).map((json): HistoryEntry => JSON.parse(json))
    return entries.map((entry) => ('warning' in entry ? entry.warning : entry.text)).join()
  }

  async function command({ certificate, privateKey: key } = api.admin) {
    const server = `https://127.0.0.1:${api.server.port}`
    const access = { server, ca: api.authority.certificate, certificate, key, token: undefined }
    const warnings: string[] = []
    const { lines, uncovered } = await readForCommand({
      project: { access, namespace: 'default' },
      query: new URLSearchParams(),
      pods: [makePod(), makePod({ nodeName: 'n2' }, { name: 'db' })],
      wantsAll: true,
      warn: (message, isFailure) => warnings.push(`${isFailure ? 'failure' : 'note'}: ${message}`),
    })
    const all: HistoryLine[] = await Readable.from(lines).toArray()
    return { lines: all, uncovered, warnings: warnings.join('\n') }
  }

  before(async () => {
    api = await ApiFixture.start({ endpoint: (node) => endpoints.get(node) })
    client = createClient(api.transport())
    first = await startNode('n1')
    await first.runPod('web', lineAt(1, 'one') + lineAt(3, 'three'))
    await (await startNode('n2')).runPod('db', lineAt(2, 'two'))
  })
  afterEach(() => {
    fault = undefined
    api.guests.clear()
  })
  after(async () => {
    await api.stop()
    for (const { server, bench } of started) {
      server.close()
      bench.remove()
    }
  })

  it('merges the nodes by time', async () => {
    equal(await read({ as: await reader('all', 'default') }), 'one,two,three')
  })

  it('refuses what it cannot honour', async () => {
    for (const query of ['follow=true', 'sinceTime=yesterday', 'tailLines=-1', 'labelSelector=((']) {
      equal(await read({ query }), '400', query)
    }
    equal(await read({ namespace: 'none' }), '404')
  })

  it('keeps to namespaces and resourceNames', async () => {
    equal(await read({ as: await reader('elsewhere', 'kube-system') }), '403')
    const as = await reader('named', 'default', ['db', '-'])
    equal(await read({ as }), '403')
    equal(await read({ as, pod: 'web' }), '403')
    equal(await read({ as, pod: 'db', query: 'pod=web' }), 'two')
    const { lines, warnings } = await command(as)
    equal(lines.map(({ text }) => text).join(), 'two')
    match(warnings, /^note: .* of all containers: .*\nfailure: .* of web: .*forbidden/)
  })

  it('hides the logs from a new namespace, except after an undo from those who may read all namespaces', async () => {
    const namespace = 'shop'
    const fresh = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } }
    const { uid = '' } = (await client.resource(namespaces).create(fresh)).metadata
    async function recreate(body: object): Promise<void> {
      await api.http('DELETE', '/api/v1/namespaces/shop')
      await api.transport().send({ method: 'PUT', path: '/api/v1/namespaces/shop/finalize', body: fresh })
      await api.http('DELETE', '/api/v1/namespaces/shop')
      await api.transport().send({ method: 'POST', path: '/api/v1/namespaces', body })
    }
    await first.runPod('till', lineAt(1, 'private'), { namespace })
    equal(await read({ namespace }), 'private')
    await recreate(fresh)
    equal(await read({ namespace, query: `namespaceUid=${uid}` }), '')
    await recreate(withFormerUid(withFormerUid(fresh, uid), 'later'))
    equal(await read({ namespace }), 'private')
    equal(await read({ namespace, as: await reader('tenant', namespace) }), '')
  })

  it('reports a node that is away, hangs or sends nonsense, and shows the others', async () => {
    fault = (response) => response.destroy()
    match((await command()).warnings, /^failure: logs of node n2 are missing/)
    fault = (response) => response.end(JSON.stringify({ time: timeAt(1), pod: 'web |', text: '' }))
    equal(await read(), 'logs of node n2 are missing: its response is malformed,one,three')
    fault = () => undefined
    equal(await read(), 'logs of node n2 are missing: it did not answer for 10 s,one,three')
  })

  it('leaves the Pods of a node with an older version to the command', async () => {
    fault = (response) => response.writeHead(404).end('there is nothing at this path')
    const { lines, uncovered, warnings } = await command()
    deepEqual([lines.length, uncovered.map(({ metadata }) => metadata.name)], [2, ['db']])
    match(warnings, /^note: .* n2 .* until it is upgraded$/)
  })

  it('lets `shoal logs --since` name a service that has been removed', async () => {
    const labels = { [managerLabel]: 'shoal', [projectLabel]: 'blog' }
    await client.resource(namespaces).create({ metadata: { name: 'blog', labels } })
    for (const name of ['old-worker', 'other'])
      await first.runPod(name, lineAt(1, 'bye'), { namespace: 'blog', labels: { ...labels, [serviceLabel]: name } })
    const shoal = new TestCommand()
    const logs = (...flags: string[]) =>
      shoal.run('logs', 'Old_worker', '-p', 'blog', '--kubeconfig', join(api.directory, 'config'), ...flags)
    const printed: string[] = []
    const write = mock.method(process.stdout, 'write', (text: string) => printed.push(text) > 0)
    try {
      const { status, err } = await logs('--no-color', '--since', '2020-01-01T00:00:00Z')
      deepEqual(err, ['warning: blog has no deployed service Old_worker; it has: none'])
      deepEqual([status, printed], [0, ['old-worker | bye\n']])
      match((await logs()).err.join(), /SHOAL_NO_SUCH_SERVICE/)
    } finally {
      write.mock.restore()
      await shoal.end()
    }
  })

  it('drops lines outside the period', async () => {
    const lines = [1, 2, 4].map((second) => JSON.stringify({ time: timeAt(second), pod: 'db', text: `at ${second}` }))
    fault = (response) => response.end(lines.join('\n'))
    equal(await read({ query: `sinceTime=${timeAt(2)}&untilTime=${timeAt(4)}` }), 'at 2,three')
  })

  it('gives up a guest that sends too many warnings or lines, and shows the others', async () => {
    const warnings = '{"warning":"again"}\n'.repeat(11)
    fault = (response) => response.end(warnings)
    match(await read(), /^([^,]+ again,){11}one,three$/)
    api.guests.add('n2')
    fault = (response) => response.write(warnings)
    match(await read(), /^([^,]+ again,){10}[^,]+ too many warnings,one,three$/)
    const line = JSON.stringify({ time: timeAt(0), pod: 'db', text: 'early' }).padEnd(1024 ** 2)
    fault = (response) => Readable.from(Array.from({ length: 65 }, () => `${line}\n`)).pipe(response, { end: false })
    match(await read(), /^(early,){63}[^,]+ more than 64 MiB[^,]+,one,three$/)
  })

  it('adds up the time that a guest takes, but not that of a slow reader', async () => {
    const clock = new ManualClock()
    const body = new Readable({ read: () => undefined })
    const chunks = withinBudget(clock, body, guestBudget)
    for (const waitMs of [14_000, 15_000]) {
      const next = chunks.next()
      clock.advance(waitMs)
      body.push(' ')
      equal((await next).done, false)
      clock.advance(3_600_000)
    }
    const last = chunks.next()
    clock.advance(1_000)
    await rejects(last, /more than 30 s/)
  })

  it('marks the lines of a guest, whatever it claims', async () => {
    api.guests.add('n2')
    const forged = { time: timeAt(2), pod: 'web', uid: 'web', node: 'n1', guest: false, text: '\u001b[2K\ra\nb' }
    fault = (response) => response.end(JSON.stringify(forged))
    const { lines, warnings } = await command()
    deepEqual(lines[1], { ...forged, node: 'n2', guest: true, text: ' a b' })
    match(warnings, /guest n2/)
  })
})
