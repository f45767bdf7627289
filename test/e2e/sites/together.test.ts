// Deployed projects on a public server and two homes: each stays together on the server, a replica at home costs no
// request when its line drops, and a displaced Pod comes back under load.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { get, type IncomingMessage } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { yardLayout } from '../../../node/cli/machines/layout.ts'
import { openTunnel } from '../../../node/cli/machines/tunnel.ts'
import { pods } from '../../../node/client/resource-types.ts'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { isPodReady } from '../../../node/objects/pods/lifecycle.ts'
import { serviceLabel } from '../../../node/objects/pods/projects.ts'
import { until } from '../../bench/parts/uptime/site.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'

const server = 'peer-1'
const patienceMs = 180_000
const hostOf = (project: string): string => `${project}.example.test`

/** The web service answers with the address of its Pod. */
const composeFile = (dependencies: string): string => `
services:
  web:
    image: busybox
    command: sh -c 'mkdir -p /www && hostname -i > /www/index.html && exec httpd -f -p 8080 -h /www'
    expose: [8080]
    stop_grace_period: 1s
    depends_on: [${dependencies}]
  db: { image: busybox, command: sleep 3600, volumes: [data:/data], stop_grace_period: 1s }
volumes: { data: }
`

describe('e2e / sites / together', () => {
  let cluster: TestCluster
  before(async () => {
    cluster = await TestCluster.up('--homes', 'public,restricted,cone')
  })
  after(() => cluster?.purge())

  const kubectl = (...args: string[]): Promise<string> => cluster.kubectl.ok(['--namespace', 'shop', ...args])
  const setLine = (name: string, isUp: boolean) => cluster.local.cause(name, { kind: 'line', change: { isUp } })
  const placeOf = ({ spec }: Pod): string => spec?.nodeName ?? ''

  async function deploy(project: string, dependencies = ''): Promise<void> {
    const file = cluster.file(`${project}.yaml`, composeFile(dependencies))
    const flags = ['-f', file, '-p', project, '--host', `web=${hostOf(project)}`, '--kubeconfig', cluster.kubeconfig]
    const { status, stderr } = await cluster.shoal('deploy', ...flags)
    equal(status, 0, stderr)
  }

  async function podsOf(namespace: string, labelSelector = serviceLabel): Promise<readonly Pod[]> {
    return (await cluster.local.client().resource(pods).list({ namespace, labelSelector })).items
  }

  /** The Pods of the web service, once all are ready and their machines are as wanted. */
  async function webPods(what: string, isWanted: (places: readonly string[]) => boolean): Promise<readonly Pod[]> {
    let all: readonly Pod[] = []
    await until(what, async () => {
      all = await podsOf('shop', `${serviceLabel}=web`)
      return all.every(isPodReady) && isWanted(all.map(placeOf))
    })
    return all
  }

  function readyOutside(...machines: readonly string[]): Promise<void> {
    const isReplacement = (pod: Pod): boolean => isPodReady(pod) && !machines.includes(placeOf(pod))
    return until('a replacement', async () => (await podsOf('shop')).some(isReplacement))
  }

  /** The body of the answer at the server's Ingress. */
  async function visit(): Promise<string> {
    const socket = await openTunnel(yardLayout(cluster.home).tunnel, cluster.address(server), 80)
    const options = { createConnection: () => socket.resume(), headers: { host: hostOf('shop') } }
    const response = await new Promise<IncomingMessage>((resolve, reject) => get(options, resolve).on('error', reject))
    return (await text(response)).trim()
  }

  /** All different answers and errors that a visitor gets during `work`. */
  async function answersDuring(work: () => Promise<unknown>): Promise<readonly string[]> {
    const answers = new Set<string>()
    const over = new AbortController()
    const browse = async (): Promise<void> => {
      while (!over.signal.aborted) {
        answers.add(await visit().catch(String))
        await sleep(50)
      }
    }
    await Promise.all([browse(), work().finally(() => over.abort())])
    return [...answers]
  }

  it('puts 10 of 10 projects on the server, with and without depends_on', async () => {
    const others = Array.from({ length: 9 }, (_, index) => `other-${index}`)
    const projects = ['shop', ...others]
    for (let at = 0; at < projects.length; at += 2) {
      await Promise.all(projects.slice(at, at + 2).map((project, index) => deploy(project, index === 0 ? '' : 'db')))
    }
    for (const project of projects) deepEqual((await podsOf(project)).map(placeOf), [server, server], project)
    await kubectl('delete', 'namespace', ...others, '--wait=false')
  }).timeout(2 * patienceMs)

  it('restarts nothing for an unchanged deployment', async () => {
    const uids = async (): Promise<unknown> => (await podsOf('shop')).map(({ metadata }) => metadata.uid)
    const before = await uids()
    await deploy('shop')
    deepEqual(await uids(), before)
  })

  it('sends no request to a replica at home, so that its line may drop', async () => {
    await kubectl('scale', 'deployment/web', '--replicas=2')
    const replicas = await webPods('replicas on two machines', (places) => new Set(places).size === 2)
    const near = replicas.find((pod) => placeOf(pod) === server)?.status?.podIP
    const home = replicas.map(placeOf).find((name) => name !== server) ?? ''
    const script = 'for i in $(seq 20); do wget -qO- web:8080; done'
    const byName = await kubectl('exec', 'deployment/db', '--', 'sh', '-c', script)
    deepEqual(new Set(byName.trim().split(/\s+/)), new Set([near]))
    const answers = await answersDuring(async () => {
      await setLine(home, false)
      await readyOutside(server, home)
      await setLine(home, true)
      await kubectl('scale', 'deployment/web', '--replicas=1')
      await webPods('one replica', (places) => places.length === 1)
    })
    deepEqual(answers, [near])
  }).timeout(patienceMs)

  it('brings back a Pod that was placed while the server was off, within its disruption budget', async () => {
    await kubectl('create', 'pdb', 'web', `--selector=${serviceLabel}=web`, '--min-available=1')
    await kubectl('wait', '--for=condition=Ready', 'nodes', '--all')
    await cluster.local.killMachine(server)
    const labelSelector = `${serviceLabel}=web`
    await readyOutside(server)
    // Otherwise the server would start its earlier Pod again, and none would have to move.
    await kubectl('delete', 'pods', '-l', labelSelector, `--field-selector=spec.nodeName=${server}`, '--force')
    const [away] = await webPods('one Pod at home', (places) => places.length === 1)
    await cluster.local.startMachine(server)
    await until('the site to be served from home', async () => (await visit()) === away?.status?.podIP)

    const isBack = (places: readonly string[]): boolean => places.join() === server
    const answers = await answersDuring(() => webPods('the way back', isBack))
    const [back] = await podsOf('shop', labelSelector)
    deepEqual(answers, [away?.status?.podIP, back?.status?.podIP])
    ok((await kubectl('get', 'events')).includes('Returning'))
  }).timeout(2 * patienceMs)
})
