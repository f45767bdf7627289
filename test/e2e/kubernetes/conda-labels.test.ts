// Runs projects with labels under Docker behind real Traefik, and under Shoal alone, and compares the answers.
import { deepEqual, equal, match } from 'node:assert/strict'
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { TestCommand } from '../../support/cli/command.ts'
import { TestCluster } from '../../support/clusters/cluster.ts'
import { condaProgram } from '../../support/conda.ts'
import { type DockerDaemon, startDockerDaemon } from '../../support/docker/daemon.ts'
import { type Engine, underDocker, underShoal, withDaemon } from '../../support/docker/engines.ts'
import { dynamicFile, labelRequests, loginProject, siteProject } from '../../support/docker/label-cases.ts'
import { eventually } from '../../support/eventually.ts'
import { writeFiles } from '../../support/projects/folders.ts'

const comparedHeaders = /^(location|www-authenticate|x-powered-by|x-frame-options|access-control-allow-origin):/i
const separator = '=== next ==='

interface Answer {
  readonly status: number
  readonly headers: readonly string[]
  /** Only if a container has written it. */
  readonly body: string
}

function answerOf(output: string): Answer {
  const [head = '', body = ''] = output.trim().split('\r\n\r\n')
  const lines = head.split('\r\n')
  const headers = lines.filter((line) => comparedHeaders.test(line))
  return {
    status: Number(lines[0]?.split(' ')[1]),
    headers: headers.map((line) => line.toLowerCase().replace(', charset="utf-8"', '')).toSorted(),
    body: /^(8[01] |not for you)/.test(body) ? body : '',
  }
}

async function ask(engine: Engine, requests: readonly string[]): Promise<readonly Answer[]> {
  const curl = `curl -sik --noproxy '*' -m 30 --path-as-is --connect-to "::$HOST:"`
  const script = requests.map((args) => `${curl} ${args}; echo '${separator}'`).join('\n')
  const output = await engine.onHost(['bash', '-fc', script])
  return output.split(separator).slice(0, -1).map(answerOf)
}

describe('e2e / kubernetes / labels under Traefik and Shoal', function () {
  this.timeout(600_000)
  const folder = mkdtempSync('/var/tmp/shoal-labels-')
  const command = new TestCommand()
  let cluster: TestCluster
  let daemon: DockerDaemon
  let traefik: ChildProcess | undefined
  let underTraefik: readonly Answer[] = []
  let underIngress: readonly Answer[] = []

  const inShoal = (name: string, ...flags: readonly string[]): Engine => {
    const context = { ...command.context, environment: { KUBECONFIG: cluster.kubeconfig } }
    return underShoal(cluster, context, join(folder, name), flags)
  }

  async function up(engine: Engine): Promise<string> {
    const { isUp, said } = await engine.up()
    equal(isUp, true, said)
    return said
  }

  async function askAll(engine: Engine): Promise<readonly Answer[]> {
    const isServed = async (): Promise<boolean> => {
      const answers = await ask(engine, ['http://sso.test/ -b session=good', 'https://tls.test/ -u ada:secret'])
      return answers.every(({ status }) => status === 200)
    }
    await eventually('the routes', isServed, 120_000)
    return ask(
      engine,
      labelRequests.map(([args]) => args),
    )
  }

  async function askTraefik(): Promise<void> {
    daemon = await startDockerDaemon(folder)
    await withDaemon(daemon, ['docker', 'load', '--input', join(cluster.home, 'images', 'nginx.tar')])
    // Traefik is in no container, so it reaches the server for authentication at a published port.
    writeFiles(join(folder, 'docker/login'), loginProject('127.0.0.1'))
    const volume = `${join(folder, 'docker/login/nginx.conf')}:/nginx.conf:ro`
    const server = ['--entrypoint=nginx', 'nginx', '-c', '/nginx.conf', '-g', 'daemon off;']
    await withDaemon(daemon, ['docker', 'run', '-d', '--pull=never', '-p', '9091:9091', '-v', volume, ...server])
    const site = underDocker(daemon, join(folder, 'site'))
    await Promise.all([up(underDocker(daemon, join(folder, 'docker/login'))), up(site)])
    const flags = [
      '--global.checknewversion=false',
      '--entrypoints.web.address=:80',
      '--entrypoints.websecure.address=:443',
      `--providers.docker.endpoint=${daemon.environment['DOCKER_HOST']}`,
      '--providers.docker.exposedbydefault=false',
      `--providers.file.filename=${join(folder, 'dynamic.yaml')}`,
    ]
    traefik = spawn('nsenter', ['-t', String(daemon.pid), '-n', condaProgram('traefik'), ...flags], { stdio: 'ignore' })
    underTraefik = await askAll(site)
  }

  /** Traefik makes up a certificate where it has none. */
  async function addCertificate(): Promise<void> {
    const [key, certificate] = [join(folder, 'key.pem'), join(folder, 'certificate.pem')]
    const subject = ['-subj', '/CN=tls.test', '-addext', 'subjectAltName=DNS:tls.test']
    const files = ['-keyout', key, '-out', certificate]
    execFileSync('openssl', ['req', '-x509', '-newkey', 'rsa:2048', '-nodes', ...subject, ...files], { stdio: 'pipe' })
    await cluster.kubectl.ok(['-n', 'site', 'create', 'secret', 'tls', 'own', '--key', key, '--cert', certificate])
    await cluster.kubectl.ok(['-n', 'site', 'create', 'ingress', 'own', '--rule=tls.test/own=web-http:80,tls=own'])
  }

  async function askShoal(): Promise<void> {
    writeFiles(join(folder, 'login'), loginProject('web'))
    await up(inShoal('login', '--routes=none'))
    const said = await up(inShoal('site', '--yes'))
    match(said, /sso\.test -> web: everyone .*; guarded by sso of the project login/)
    match(said, /unknown\.test is closed \(503\): the middleware missing@file is not defined/)
    await addCertificate()
    underIngress = await askAll(inShoal('site'))
  }

  before(async () => {
    cluster = await TestCluster.up('--peers', '1')
    await cluster.favourPods()
    writeFiles(folder, { 'dynamic.yaml': dynamicFile })
    writeFiles(join(folder, 'site'), siteProject)
    for (const result of await Promise.allSettled([askTraefik(), askShoal()]))
      if (result.status === 'rejected') throw result.reason
  })
  after(async () => {
    if (traefik?.kill() === true) await once(traefik, 'exit')
    await Promise.all([daemon?.stop(), cluster?.purge(), command.end()])
    rmSync(folder, { recursive: true, force: true })
  })

  for (const [at, [args, status, other]] of labelRequests.entries()) {
    it(`${args}: ${other === undefined ? `${status} under both` : `${other} instead of ${status}`}`, () => {
      equal(underTraefik[at]?.status, status)
      deepEqual(underIngress[at], { ...underTraefik[at], status: other ?? status })
    })
  }

  it('serves the host of a deployed project only when asked, and keeps its limit', async () => {
    const statusOf = async (): Promise<number | undefined> =>
      (await ask(inShoal('login'), ['http://login.test/']))[0]?.status
    match(await up(inShoal('login', '--yes')), /not served: login\.test/)
    equal(await statusOf(), 404)
    await up(inShoal('login', '--routes=192.0.2.0/24'))
    await eventually('the limit', async () => (await statusOf()) === 403)
    match(await up(inShoal('login', '--yes')), /login is up to date/)
    await up(inShoal('login', '--routes=site'))
    await eventually('the LAN to be admitted', async () => (await statusOf()) === 200)
  })
})
