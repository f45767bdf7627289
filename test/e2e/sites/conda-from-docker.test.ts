// The guide "Move from Docker Compose", typed as it stands on a server with real Docker, Traefik and PostgreSQL.
// Visitors write rows all the time. Needs root.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { run } from '../../support/clusters/cluster.ts'
import { type SshMachine, SshMachines } from '../../support/clusters/ssh-machines.ts'
import { sites, startHomeServer, stopDocker } from '../../support/docker/home-server.ts'
import { missingLines, pageBlocks, Shell } from '../../support/docs/start-page.ts'
import { eventually } from '../../support/eventually.ts'
import { Pebble } from '../../support/ingress/pebble.ts'

type Site = (typeof sites)[number]

const blocks = pageBlocks(readFileSync(join(import.meta.dirname, '../../../docs/from-docker.md'), 'utf8'))
const [install, loadImages, prepare, change, goBack, forget, takePorts, returnPorts, cleanUp, ...untyped] = blocks

/** What the guide promises. The copies here take about a second, and are not subtracted. */
const mostDowntimeMs = 60_000
const visitEveryMs = 500
const stepTimeoutMs = 600_000

describe('e2e / sites / move from Docker Compose', function () {
  this.timeout(2 * stepTimeoutMs)
  this.bail(true)
  const lab = new SshMachines()
  const visiting = new AbortController()
  /** The rows that a site has acknowledged, with the time of each. */
  const visits = new Map<Site, { readonly row: number; readonly atMs: number }[]>(sites.map((site) => [site, []]))
  const visitors: Promise<void>[] = []
  let laptop: SshMachine
  let server: SshMachine
  let pebble: Pebble
  let shell: Shell
  /** Until Shoal has the ports, the certificate is Traefik's default one. */
  let trust: readonly string[] = ['--insecure']

  /** The lines of an answer that ends with `ok`. */
  async function ask(site: Site, query = ''): Promise<readonly string[] | undefined> {
    const host = `${site}.example.org`
    const curl = ['curl', '-s', '-m', '5', '--noproxy', '*', ...trust, '--resolve', `${host}:443:${server.address}`]
    const url = `https://${host}/cgi-bin/rows${query}`
    const lines = (await run('nsenter', ['--target', laptop.pid, '--net', ...curl, url])).stdout.trim().split('\n')
    return lines.at(-1) === 'ok' ? lines : undefined
  }

  async function visit(site: Site): Promise<void> {
    for (let row = 1; !visiting.signal.aborted; row++) {
      if ((await ask(site, `?${row}`)) !== undefined) visits.get(site)?.push({ row, atMs: performance.now() })
      await sleep(visitEveryMs)
    }
  }

  /** Types a block of the guide for one project, as its reader would adapt it. */
  async function type(block: (typeof blocks)[number] | undefined, site: Site = 'shop'): Promise<void> {
    ok(block !== undefined)
    const commands = block.commands
      .replace(/data=.*shop_db\)/, site === 'wiki' ? 'data=./data' : '$&')
      .replace('shop/db', site === 'wiki' ? 'wiki/folder-data' : '$&')
      .replaceAll(/shop(?=$|-forward)/gm, site)
      .replaceAll('8081', String(8081 + sites.indexOf(site)))
    // The shell's own input holds the commands that follow.
    const output = await shell.run(`{\n${commands}\n} < /dev/null`, stepTimeoutMs)
    if (site === 'shop') deepEqual(missingLines(block, output), [], output)
  }

  /** Waits until every site takes rows, and checks that none was down for long or has lost one. */
  async function checkSites(sinceMs: number): Promise<void> {
    const doneMs = performance.now()
    for (const [site, seen] of visits) {
      await eventually(`rows at ${site}`, () => seen.filter(({ atMs }) => atMs > doneMs).length >= 3, 120_000)
      const acknowledged = [...seen]
      const stored = new Set(await eventually(`the rows of ${site}`, () => ask(site), 30_000))
      const lost = acknowledged.filter(({ row }) => !stored.has(String(row)))
      deepEqual(lost, [], `rows that ${site} has lost`)
      const times = [sinceMs, ...acknowledged.map(({ atMs }) => atMs).filter((atMs) => atMs > sinceMs)]
      const gapMs = Math.max(...times.slice(1).map((atMs, index) => atMs - (times[index] ?? atMs)))
      process.stdout.write(`        ${site}: ${acknowledged.length} rows, longest gap ${Math.round(gapMs / 1000)} s\n`)
      gaps.push({ site, gapMs })
    }
  }
  const gaps: { readonly site: Site; readonly gapMs: number }[] = []

  function step(title: string, work: () => Promise<void>): void {
    it(title, async () => {
      const sinceMs = performance.now()
      await work()
      await checkSites(sinceMs)
    })
  }

  async function move(site: Site): Promise<void> {
    for (const block of [loadImages, prepare, change]) await type(block, site)
    equal(await server.sh(`cd /srv/${site} && docker compose ps --quiet`), '')
  }

  before(async () => {
    deepEqual(untyped, [])
    laptop = await lab.start()
    pebble = await Pebble.at({ address: laptop.address, enter: ['nsenter', '--target', laptop.pid, '--net'] })
    server = await lab.machineForPods('server')
    await startHomeServer(server)
    const onLaptop = lab.shell({})
    const clone = (await onLaptop.run('pwd').finally(() => onLaptop.end())).trim()
    const environment = { PATH: '/usr/local/bin:/usr/sbin:/usr/bin', HOME: '/run/home/root', ...pebble.environment }
    shell = new Shell('the server', 'nsenter', server.entering(`cd ${clone} && exec bash`), environment)
    for (const site of sites) {
      await pebble.point(`${site}.example.org`, server.address)
      await eventually(`${site} under Docker`, () => ask(site, '?0'), 180_000)
      visitors.push(visit(site))
    }
  })
  after(async () => {
    visiting.abort()
    await Promise.all(visitors)
    shell?.end()
    await pebble?.stop()
    if (server !== undefined) await stopDocker(server)
    await lab.end()
  })

  step('installs Shoal beside Docker', () => type(install))
  for (const site of ['wiki', 'shop', 'blog'] as const) step(`moves ${site}`, () => move(site))

  for (const site of ['shop', 'wiki'] as const) {
    step(`takes ${site} back to Docker, with the rows that were written meanwhile`, async () => {
      await type(goBack, site)
      await type(forget, site)
    })
    step(`moves ${site} again`, () => type(change, site))
  }

  step('hands over ports 80 and 443, with certificates', async () => {
    const root = await pebble.rootFile()
    trust = ['--cacert', root]
    await type(takePorts)
  })

  step('gives the ports back', async () => {
    trust = ['--insecure']
    await type(returnPorts)
  })

  step('takes the ports again, and cleans up', async () => {
    for (const site of sites)
      await shell.run(`cd /srv/${site} && shoal deploy -f compose.yaml -f moving.yaml --routes all`)
    await type(takePorts)
    for (const site of sites) await type(cleanUp, site)
    equal(await server.sh('docker ps --quiet'), '')
  })

  it('has had no site down for a minute', () => {
    const long = gaps.filter(({ gapMs }) => gapMs >= mostDowntimeMs)
    deepEqual(long, [])
  })
})
