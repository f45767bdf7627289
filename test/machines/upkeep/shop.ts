// The project of `bench uptime` on whole machines: PostgreSQL on the first, a replica of the web service on each, and
// visitors who come through any of them. Nothing here blocks the process, in which the visitors run.
import { type ChildProcess, execFileSync } from 'node:child_process'
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Pod } from '../../../node/objects/generated/core-v1.ts'
import { isPodReady } from '../../../node/objects/pods/lifecycle.ts'
import { host, writeProject } from '../../bench/parts/uptime/project.ts'
import { Visitors } from '../../bench/parts/uptime/visitors.ts'
import { eventually } from '../../support/eventually.ts'
import { kubectlPath } from '../../support/kubectl.ts'
import type { WholeMachines } from '../whole-machines.ts'

const launcher = join(import.meta.dirname, '../../../shoal')

/** For anything that a machine does by itself. */
export const patienceMs = 600_000

/** The times of `bench uptime`, for machines that are seven times slower. */
const times = { timeoutMs: 7 * 5_000, downloadMs: 7 * 8_000 }
const forEmulation = `
services:
  db: { healthcheck: { interval: 21s, timeout: 70s }, stop_grace_period: 21s }
  web: { environment: { PGCONNECT_TIMEOUT: ${7 * 3} } }
`

/** The deployed project. */
export class Shop {
  readonly #folder = mkdtempSync(join(tmpdir(), 'shoal-shop-'))
  readonly #kubeconfig = join(this.#folder, 'kubeconfig')
  readonly #key = join(this.#folder, 'site.key')
  readonly #certificate = join(this.#folder, 'site.crt')
  readonly #relays = new Map<string, ChildProcess>()
  readonly #machines: WholeMachines

  constructor(machines: WholeMachines) {
    this.#machines = machines
  }

  /** Call it before the machines start: their clocks fall behind, and a later certificate would not be valid yet. */
  makeCertificate(): void {
    const newKey = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', this.#key]
    const subject = ['-subj', `/CN=${host}`, '-addext', `subjectAltName=DNS:${host}`]
    execFileSync('openssl', ['req', '-x509', ...newKey, ...subject, '-out', this.#certificate], { stdio: 'pipe' })
  }

  /** Deploys it on the cluster of m1 and m2, which have its image. */
  async deploy(): Promise<void> {
    writeFileSync(this.#kubeconfig, await this.#machines.runAsync('m1', 'shoal kubeconfig'))
    await this.kubectl('wait', '--for=create', 'node/m2', '--timeout=600s')
    await this.kubectl('wait', '--for=condition=Ready', 'nodes', '--all', '--timeout=600s')
    const project = join(this.#folder, 'shop')
    await writeProject(project, { replicas: 1, comesBack: false })
    writeFileSync(join(project, 'compose.override.yaml'), forEmulation)
    await this.kubectl('cordon', 'm2')
    await this.#machines.runBeside(launcher, 'deploy', project, '--timeout=900', `--kubeconfig=${this.#kubeconfig}`)
    await this.kubectl('uncordon', 'm2')
    await this.#addCertificate()
    await this.kubectl('scale', 'deployment/web', '--replicas=2')
    await this.untilReady()
  }

  /** Runs kubectl in the project's namespace. It waits for a daemon that restarts, or is too busy to connect. */
  kubectl(...args: readonly string[]): Promise<string> {
    const command = [kubectlPath(), `--kubeconfig=${this.#kubeconfig}`, '--namespace=shop', ...args]
    const unlessUnconnected = (error: unknown): undefined => {
      if (!/TLS handshake timeout|refused/.test(String(error))) throw error
    }
    const ask = (): Promise<string | undefined> => this.#machines.runBeside(...command).catch(unlessUnconnected)
    return eventually('a connection to the API', ask, patienceMs)
  }

  /** Waits until the database and both replicas are ready, and answers their Pods. */
  untilReady(): Promise<readonly Pod[]> {
    const ask = async (): Promise<readonly Pod[] | undefined> => {
      const list = await this.kubectl('get', 'pods', '--field-selector=status.phase=Running', '--output=json')
      const pods: readonly Pod[] = JSON.parse(list).items
      return pods.length === 3 && pods.every(isPodReady) ? pods : undefined
    }
    return eventually('three ready Pods', ask, patienceMs)
  }

  /** Visitors who come through the Ingress of this machine, until the caller stops them. */
  async visitorsAt(name: string, requestEveryMs: number): Promise<Visitors> {
    // The machines are in another network namespace, which a Unix socket reaches.
    const socket = join(this.#folder, `${name}.sock`)
    if (!this.#relays.has(name)) {
      const ingress = `TCP:192.168.77.1${name.slice(1)}:443`
      this.#relays.set(name, this.#machines.spawnBeside('socat', '-lf/dev/null', `UNIX-LISTEN:${socket},fork`, ingress))
      await eventually('the relay', () => existsSync(socket))
    }
    return new Visitors(() => connect(socket), readFileSync(this.#certificate, 'utf8'), { requestEveryMs, ...times })
  }

  close(): void {
    for (const relay of this.#relays.values()) relay.kill()
    rmSync(this.#folder, { recursive: true })
  }

  async #addCertificate(): Promise<void> {
    await this.kubectl('create', 'secret', 'tls', 'site', '--key', this.#key, '--cert', this.#certificate)
    const patch = { spec: { tls: [{ hosts: [host], secretName: 'site' }] } }
    await this.kubectl('patch', 'ingress', 'web', '--type=merge', '--patch', JSON.stringify(patch))
  }
}
