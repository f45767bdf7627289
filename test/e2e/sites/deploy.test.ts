// `shoal deploy` as a person uses it, against a real cluster: an application with a PostgreSQL is built by buildah,
// deployed again and again under load, broken, and taken out. Each request writes a row, so the database tells whether
// one was lost.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { get } from 'node:http'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { type CommandResult, run, TestCluster } from '../../support/clusters/cluster.ts'
import { eventually } from '../../support/eventually.ts'
import { postgresImage, startDatabase } from '../../support/images/postgres-image.ts'

const launcher = join(import.meta.dirname, '../../../shoal')
const host = 'shop.example.test'
const base = 'FROM localhost/postgres-base'

const core = `
x-database: &database
  PGHOST: db
  PGUSER: postgres
  PGPASSWORD: \${PASSWORD:?set it in .env}

services:
  db:
    build: db
    environment: *database
    volumes: [data:/data]
    networks: [back]
    healthcheck: { test: pg_isready -h 127.0.0.1, interval: 1s, timeout: 10s, retries: 60 }
  migrate:
    build: app
    command: psql -c 'create table if not exists visits (version text)'
    environment: *database
    networks: [back]
    depends_on: { db: { condition: service_healthy } }
  web:
    build: app
    environment: *database
    volumes: [./greeting.txt:/www/greeting.txt:ro]
    networks: [front, back]
    deploy: { replicas: 2 }
    stop_grace_period: 1s
    depends_on: { migrate: { condition: service_completed_successfully } }
    x-shoal: { host: ${host}, port: 8080 }
`
const outsider = `
  outsider:
    image: busybox
    command: sleep 3600
    networks: [front]
    stop_grace_period: 1s
`
const resources = `
volumes: { data: }
networks: { front: , back: }
`

const visit = (version: string): string => `#!/bin/sh
if psql -qc "insert into visits values ('${version}')" >&2; then printf 'Content-Type: text/plain\\r\\n\\r\\n${version}'; else printf 'Status: 500\\r\\n\\r\\n'; fi
`

/** The builder's own, which leaves no mount behind. */
const storageIn = (folder: string): string => `
[storage]
driver = "overlay"
graphroot = "${folder}/images"
runroot = "${folder}/run"
[storage.options.overlay]
skip_mount_home = "true"
`

interface Answer {
  readonly status: number
  readonly body: string
}

describe('e2e / sites / deploy', () => {
  const laptop = mkdtempSync(join(tmpdir(), 'shoal-laptop-'))
  const folder = join(laptop, 'shop')
  let cluster: TestCluster
  const builder = { ...process.env, SHOAL_BUILDER: 'buildah', CONTAINERS_STORAGE_CONF: join(laptop, 'storage.conf') }

  function write(name: string, text: string, mode = 0o644): void {
    mkdirSync(dirname(join(folder, name)), { recursive: true })
    writeFileSync(join(folder, name), text, { mode })
  }

  /** The command in the project's folder, on a machine that knows the cluster by a kubeconfig alone. */
  async function shoal(...args: readonly string[]): Promise<CommandResult> {
    const own = { SHOAL_HOME: join(laptop, 'home'), KUBECONFIG: cluster.kubeconfig }
    const result = await run('env', ['-C', folder, launcher, ...args], { ...builder, ...own }, undefined, 380_000)
    process.stdout.write(`${result.stderr}${result.stdout}`.replaceAll(/^(?=.)/gm, '        '))
    return result
  }

  async function deploy(): Promise<CommandResult> {
    const result = await shoal('deploy')
    equal(result.status, 0)
    return result
  }

  const request = (peer: string, path: string): Promise<Answer> =>
    new Promise((resolve) => {
      const fail = (error: Error): void => resolve({ status: 0, body: error.message })
      get({ host: cluster.address(peer), path, headers: { host }, agent: false }, (answer) => {
        answer.toArray().then((chunks) => resolve({ status: answer.statusCode ?? 0, body: chunks.join('') }), fail)
      }).on('error', fail)
    })

  const answers: Answer[] = []

  /** Runs `work` while a visitor at each peer asks again and again. None of their requests may fail. */
  async function underLoad<T>(work: () => Promise<T>): Promise<T> {
    let isOn = true
    const visitors = cluster.names.map(async (peer) => {
      do {
        answers.push(await request(peer, '/cgi-bin/visit'))
        await new Promise((resolve) => setTimeout(resolve, 40))
      } while (isOn)
    })
    const result = await work().finally(() => {
      isOn = false
      return Promise.all(visitors)
    })
    deepEqual(
      answers.filter(({ status }) => status !== 200),
      [],
    )
    return result
  }

  const kubectl = (...args: readonly string[]): Promise<string> => cluster.kubectl.ok(['-n', 'shop', ...args])
  const page = async (path: string): Promise<string> => (await request(cluster.names[0] ?? '', path)).body
  const rows = async (): Promise<number> =>
    Number(await kubectl('exec', 'deployment/db', '--', 'psql', '-Atc', 'select count(*) from visits'))

  /** Changes if a Pod is replaced or a container restarted. */
  async function containers(): Promise<readonly string[]> {
    const { items } = await cluster.get<{ readonly items: readonly Pod[] }>('pods', '-n', 'shop')
    const staying = items.filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    return staying.map(({ metadata, status }) => `${metadata.name} ${status?.containerStatuses?.[0]?.containerID}`)
  }

  before(async () => {
    writeFileSync(builder.CONTAINERS_STORAGE_CONF, storageIn(laptop))
    // The archive has no history, without which buildah cannot add layers to it.
    const withHistory = 'buildah commit --quiet --rm --squash "$(buildah from --quiet "$0")" postgres-base'
    const loaded = await run('sh', ['-c', withHistory, `docker-archive:${await postgresImage()}`], builder)
    equal(loaded.status, 0, loaded.stderr)
    write('compose.yaml', core + outsider + resources)
    write('.env', `PASSWORD='pa$$ "word" $(PGUSER)'\n`)
    write('greeting.txt', 'hello')
    write('db/Dockerfile', `${base}\nCOPY start /start\nSTOPSIGNAL SIGINT\nCMD ["sh", "/start"]\n`)
    write('db/start', startDatabase)
    write('app/Dockerfile', `${base}\nCOPY visit /www/cgi-bin/\nCMD ["httpd", "-f", "-p", "8080", "-h", "/www"]\n`)
    write('app/visit', visit('one'), 0o755)
    cluster = await TestCluster.up('--peers', '2')
  })

  after(async () => {
    await cluster?.purge()
    await run('buildah', ['rm', '--all'], builder)
    rmSync(laptop, { recursive: true })
  })

  it('builds the application, starts its services in their order, and ends with its URL', async () => {
    const { stdout, stderr } = await deploy()
    equal(stdout, `http://${host}\n`)
    match(stderr, /db: ready\n[^]*migrate: completed\n[^]*web: ready, 2 containers\n/)
    await eventually('every peer to serve it', async () => {
      const pages = await Promise.all(cluster.names.map((peer) => request(peer, '/greeting.txt')))
      return pages.every(({ body }) => body === 'hello')
    })
    equal(await kubectl('exec', 'deployment/web', '--', 'sh', '-c', 'printf %s "$PGPASSWORD"'), 'pa$$ "word" $(PGUSER)')
  })

  it('lets only the services of one network reach each other', async () => {
    equal(await kubectl('exec', 'deployment/outsider', '--', 'wget', '-qO-', 'http://web:8080/greeting.txt'), 'hello')
    const address = await kubectl(
      'get',
      'pods',
      '-l',
      'app.kubernetes.io/name=db',
      '-o',
      'jsonpath={.items[0].status.podIP}',
    )
    const knock = (service: string): Promise<string> =>
      kubectl(
        'exec',
        `deployment/${service}`,
        '--',
        'sh',
        '-c',
        `nc -w 2 ${address} 5432 < /dev/null 2> /dev/null; echo $?`,
      )
    deepEqual([await knock('web'), await knock('outsider')], ['0\n', '1\n'])
  })

  it('deploys a new version, and then a new file and one service less: no request fails, and each has its row', async () => {
    write('app/visit', visit('two'), 0o755)
    await underLoad(deploy)
    write('greeting.txt', 'good evening')
    write('compose.yaml', core + resources)
    await underLoad(deploy)
    deepEqual([...new Set(answers.map(({ body }) => body))], ['one', 'two'])
    await eventually('the new file', async () => (await page('/greeting.txt')) === 'good evening')
    equal(await rows(), answers.length)
    ok(!(await kubectl('get', 'deployments,services,pods', '-o', 'name')).includes('outsider'))
  })

  it('restarts nothing if nothing has changed', async () => {
    const before = await containers()
    match((await deploy()).stderr, /shop is up to date/)
    deepEqual(await containers(), before)
  })

  it('tells why a broken version fails, and goes back while no request fails', async () => {
    const before = await containers()
    write('compose.override.yaml', 'services: { web: { command: [sh, -c, "echo no such table: carts; exit 3"] } }\n')
    const { status, stderr } = await underLoad(() => shoal('deploy'))
    rmSync(join(folder, 'compose.override.yaml'))
    equal(status, 1)
    match(stderr, /status 3[^]*no such table: carts[^]*web does not stay up; the previous version is running again/)
    deepEqual(await containers(), before)
  })

  it('keeps the rows when the project is taken out and deployed again', async () => {
    match((await shoal('undeploy')).stdout, /Its volumes stay for the next deployment: data\./)
    deepEqual(await containers(), [])
    await deploy()
    equal(await rows(), answers.length)
  })
})
