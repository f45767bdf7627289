// Network policies between real Pods, on one machine and on two: who is let through, and who is not; through a Service too, and from a new
// Pod's first moment on. Before that, Prometheus reads what there is to know of these Pods and their cluster.
import { deepEqual, equal, match, notEqual } from 'node:assert/strict'
import { isDeepStrictEqual } from 'node:util'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { report, TestCluster } from '../../support/clusters/cluster.ts'
import { dashboardQuestions } from '../../support/monitoring/dashboard-questions.ts'
import { eventually } from '../../support/eventually.ts'
import { passerBy, prometheusArchive, prometheusObjects, prometheusPort, wantedTargets } from '../../support/monitoring/monitoring.ts'

const pod = (name: string, node: string, labels: string, command: string): string => `
apiVersion: v1
kind: Pod
metadata: { name: ${name}, labels: { ${labels} } }
spec:
  terminationGracePeriodSeconds: 0
  nodeName: ${node}
  containers: [{ name: main, image: busybox, imagePullPolicy: IfNotPresent, command: [sh, -c, '${command}'], ports: [{ name: http, containerPort: 8080 }] }]
---`

const policy = (name: string, spec: object): string => JSON.stringify({ apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy', metadata: { name }, spec })

describe('e2e / policies', function () {
  this.timeout(60_000)
  let cluster: TestCluster
  let address = ''
  let service = ''

  before(async function () {
    this.timeout(180_000)
    cluster = await TestCluster.up('--peers', '2')
    const [near = '', far = ''] = cluster.names
    const serve = 'echo page > /tmp/index.html; httpd -p 8081 -h /tmp; exec httpd -f -p 8080 -h /tmp'
    await cluster.apply([
      pod('server', near, 'app: server', serve), pod('near', near, 'app: client', 'sleep 100000'), pod('far', far, 'app: client', 'sleep 100000'), pod('stranger', near, 'app: stranger', 'sleep 100000'),
      'apiVersion: v1\nkind: Service\nmetadata: { name: server }\nspec: { selector: { app: server }, ports: [{ port: 80, targetPort: 8080 }] }',
    ].join('\n'))
    await cluster.kubectl.ok(['wait', '--for=condition=Ready', 'pod', '--all', '--timeout=60s'])
    await cluster.favourPods()
    address = (await cluster.get<Pod>('pod', 'server')).status?.podIP ?? ''
    service = await cluster.kubectl.ok(['get', 'service', 'server', '-o', 'jsonpath={.spec.clusterIP}'])
  })
  after(async function () {
    this.timeout(60_000)
    await cluster?.purge()
  })

  /** Whether a Pod gets the page at a host and port within a second. */
  const gets = async (from: string, host: string, port: number): Promise<boolean> =>
    (await cluster.kubectl.run(['exec', from, '--', 'timeout', '1', 'wget', '-q', '-O', '-', `http://${host}:${port}/`])).stdout === 'page\n'

  /** Who gets the page where: at the address, at a second port of it, and through the Service. */
  const reach = async (from: string): Promise<string> =>
    (await Promise.all([gets(from, address, 8080), gets(from, address, 8081), gets(from, service, 80)])).map((isThere) => (isThere ? '+' : '-')).join('')

  const reached = (): Promise<readonly string[]> => Promise.all(['near', 'far', 'stranger'].map(reach))
  const becomes = (...wanted: readonly string[]): Promise<boolean> => eventually(`the reach ${wanted.join()}`, async () => (await reached()).join() === wanted.join(), 15_000)

  it('without policies everybody reaches everybody', () => becomes('+++', '+++', '+++'))

  it('Prometheus finds and reads all targets by the token of its account, and every question of the dashboards has an answer', async function () {
    this.timeout(180_000)
    const archive = await prometheusArchive()
    const startMs = performance.now()
    equal((await cluster.shoal('image', 'load', archive)).status, 0)
    report('image loaded', startMs)
    await cluster.apply(prometheusObjects((await cluster.get<{ readonly items: readonly Pod[] }>('pods')).items))
    await cluster.kubectl.ok(['wait', '--for=condition=Ready', 'pod', '--all', '--namespace=monitoring', '--timeout=60s'])
    report('by then Prometheus ready', startMs)
    const ask = async <T>(path: string): Promise<T | undefined> => {
      const answer = await cluster.local.fetch(cluster.address(cluster.names[0] ?? ''), prometheusPort, `/api/v1/${path}`, 5_000)
      return answer.ok ? JSON.parse(answer.body).data : undefined
    }
    interface Targets { readonly activeTargets: readonly { readonly labels: { readonly job: string }; readonly health: string; readonly scrapeUrl: string; readonly lastError: string }[] }
    /** How many of each job are up, and what is wrong with the others. */
    const targets = async (): Promise<{ readonly [job: string]: unknown }> => {
      const all = (await ask<Targets>('targets?state=active'))?.activeTargets ?? []
      const up = [...Map.groupBy(all.filter(({ health }) => health === 'up'), ({ labels }) => labels.job)].map(([job, own]) => [job, own.length] as const)
      return Object.fromEntries([...up, ...all.filter(({ health }) => health !== 'up').map(({ scrapeUrl, lastError }) => [scrapeUrl, lastError] as const)])
    }
    const wanted = wantedTargets(cluster.names.length)
    await eventually('all targets to be up', async () => isDeepStrictEqual(await targets(), wanted), 20_000).catch(async () => deepEqual(await targets(), wanted))
    report('by then all targets up', startMs)
    const unanswered = new Map(Object.entries(dashboardQuestions))
    let passed = 0
    await eventually('an answer to every question', async () => {
      if (passed < 5) await cluster.apply(passerBy(passed++))
      await Promise.all([...unanswered].map(async ([what, question]) => {
        const answer = await ask<{ readonly result: readonly { readonly value: readonly [number, string] }[] }>(`query?query=${encodeURIComponent(question)}`)
        // What nobody has counted in the last minute has no quantiles.
        if (answer?.result.some(({ value }) => value[1] !== 'NaN') === true) unanswered.delete(what)
      }))
      return unanswered.size === 0
    }, 20_000).catch(() => deepEqual(unanswered, new Map()))
    report(`by then ${Object.keys(dashboardQuestions).length} questions answered`, startMs)
    await cluster.kubectl.ok(['delete', 'namespace', 'monitoring', '--wait=false'])
  })

  it('a policy that allows nothing lets nobody in, also not from the same machine', async () => {
    const startMs = performance.now()
    await cluster.apply(policy('closed', { podSelector: { matchLabels: { app: 'server' } } }))
    await becomes('---', '---', '---')
    report('closed', startMs)
    // The machine itself asks whether a Pod is well.
    equal((await cluster.kubectl.run(['exec', 'server', '--', 'wget', '-q', '-O', '-', `http://${address}:8080/`])).stdout, 'page\n')
  })

  it('a second one lets Pods with a label in, at a port by its name', async () => {
    await cluster.apply(policy('clients', { podSelector: { matchLabels: { app: 'server' } }, ingress: [{ from: [{ podSelector: { matchLabels: { app: 'client' } } }], ports: [{ port: 'http' }] }] }))
    await becomes('+-+', '+-+', '---')
  })

  it('a new Pod is let in by its label, and without it not once', async () => {
    const [near = ''] = cluster.names
    const ask = `for i in 1 2 3; do timeout 1 wget -q -O - http://${address}:8080/; done; echo asked; sleep 100000`
    await cluster.apply([pod('guest', near, 'app: client', ask), pod('thief', near, 'app: thief', ask)].join('\n'))
    const answers = (name: string): Promise<string> => eventually(`the answers to ${name}`, async () => {
      const { stdout } = await cluster.kubectl.run(['logs', name])
      // What the shell says of a command that ran out of time comes by another pipe, and may come later.
      return /^asked$/m.test(stdout) ? stdout : undefined
    }, 20_000)
    match(await answers('guest'), /page/)
    equal((await answers('thief')).includes('page'), false)
  })

  it('a Pod that may not speak to others may still ask for names', async () => {
    await cluster.apply(policy('quiet', { podSelector: { matchLabels: { app: 'client' } }, policyTypes: ['Egress'] }))
    await becomes('---', '---', '---')
    equal((await cluster.kubectl.run(['exec', 'far', '--', 'nslookup', 'server.default.svc.cluster.local'])).status, 0)
    await cluster.kubectl.ok(['delete', 'networkpolicy', 'quiet'])
    await becomes('+-+', '+-+', '---')
  })

  it('policies hold while the daemon is away, and are gone when they are deleted', async () => {
    const [near = ''] = cluster.names
    await cluster.local.killDaemon(near)
    notEqual(await reach('stranger'), '+++')
    await cluster.kubectl.ok(['delete', 'networkpolicy', '--all'])
    await becomes('+++', '+++', '+++')
  })
})
