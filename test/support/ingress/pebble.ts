// A certificate authority for tests: Debian's pebble, which refuses nonces and delays validations, with a DNS server of
// its own that knows only the names that a test gives it. Both run on this host's loopback, or in the network of a test
// cluster. Debian 12's pebble has neither renewal information nor profiles, so that of a later release is used.
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { yardHost } from '../../../node/cli/machines/networks.ts'
import { yardPid } from '../../../node/cli/machines/yard-process.ts'
import { createAuthority, createPrivateKeyPem } from '../../../node/identity/ca.ts'
import { createCsr, issueCertificate, servingRequest } from '../../../node/identity/certificates.ts'
import { rootless, run, type TestCluster } from '../clusters/cluster.ts'
import { eventually } from '../eventually.ts'
import { reservePort } from '../network/ports.ts'

/** How pebble is to behave. */
export interface PebbleOptions {
  /** The port at which it fetches challenges; 80 unless said otherwise. */
  readonly httpPort?: number
  /** Each validation waits for a random number of seconds below this; 2 unless said otherwise. */
  readonly delaySeconds?: number
  /** `ADDRESS:PORT` of the DNS server that it asks in place of its own. */
  readonly resolver?: string
  /** More of its configuration, such as `domainBlocklist`. */
  readonly config?: object
}

/** Where it runs: its address, and the words before a command that is to run there. */
export interface Place {
  readonly address: string
  readonly enter: readonly string[]
}

/** The network between the machines of a cluster of `shoal up`. */
export function yardOf(cluster: TestCluster): Place {
  const address = cluster.address(cluster.names[0] ?? '').replace(/\d+$/, String(yardHost))
  const user = rootless ? ['-U', '--preserve-credentials'] : []
  return { address, enter: ['nsenter', '-t', String(yardPid(cluster.home)), ...user, '-n'] }
}

interface Ports {
  readonly acme: number
  readonly management: number
  readonly dns: number
  readonly dnsManagement: number
}

const dayS = 86_400

export class Pebble {
  readonly directory: string
  /** The file with the root of its own HTTPS certificate, for `--ca`. */
  readonly caFile: string
  /** For `--dns-server`. */
  readonly dnsServer: string
  /** All that it has printed. */
  log = ''
  readonly #folder = mkdtempSync(join(tmpdir(), 'shoal-pebble-'))
  readonly #place: Place
  readonly #ports: Ports
  readonly #children: ChildProcess[] = []

  private constructor(place: Place, ports: Ports) {
    this.#place = place
    this.#ports = ports
    this.directory = `https://${place.address}:${ports.acme}/dir`
    this.dnsServer = `${place.address}:${ports.dns}`
    this.caFile = join(this.#folder, 'ca.pem')
  }

  /** On this host's loopback. */
  static start(options: PebbleOptions = {}): Promise<Pebble> {
    return Pebble.at({ address: '127.0.0.1', enter: [] }, options)
  }

  /** On the network of a cluster of `shoal up`, where it reaches every machine and every machine reaches it. */
  static beside(cluster: TestCluster, options: PebbleOptions = {}): Promise<Pebble> {
    return Pebble.at(yardOf(cluster), options)
  }

  /** Anywhere else. */
  static async at(place: Place, options: PebbleOptions = {}): Promise<Pebble> {
    const pebble = new Pebble(place, {
      acme: await reservePort(),
      management: await reservePort(),
      dns: await reservePort(),
      dnsManagement: await reservePort(),
    })
    try {
      await pebble.#start(options)
    } catch (error) {
      await pebble.stop()
      throw new Error(`pebble did not start:\n${pebble.log}`, { cause: error })
    }
    return pebble
  }

  /** With these variables, `shoal deploy --email` and `shoal acme setup` take this authority. */
  get environment(): { readonly [name: string]: string } {
    return { SHOAL_ACME_DIRECTORY: this.directory, SHOAL_ACME_CA: this.caFile, SHOAL_ACME_DNS_SERVER: this.dnsServer }
  }

  /** How many orders it has taken, and how many certificates it has issued. */
  get counts(): { readonly orders: number; readonly certificates: number } {
    return {
      orders: this.log.split('Added order').length - 1,
      certificates: this.log.split('Issued certificate serial').length - 1,
    }
  }

  /** Gives a name these A and AAAA records, and no others. */
  async point(host: string, ...addresses: readonly string[]): Promise<void> {
    for (const [type, isV6] of [
      ['a', false],
      ['aaaa', true],
    ] as const) {
      const own = addresses.filter((address) => address.includes(':') === isV6)
      await this.tellDns(`clear-${type}`, { host })
      if (own.length > 0) await this.tellDns(`add-${type}`, { host, addresses: own })
    }
  }

  /** Any other order to the DNS server, such as `set-servfail`. */
  async tellDns(order: string, body: object): Promise<void> {
    await this.curl(
      `http://${this.#place.address}:${this.#ports.dnsManagement}/${order}`,
      '--data',
      JSON.stringify(body),
    )
  }

  /** A request to its management interface, such as `set-renewal-info/`. */
  manage(path: string, body?: object): Promise<string> {
    const data = body === undefined ? [] : ['--data', JSON.stringify(body)]
    return this.curl(
      '--cacert',
      this.caFile,
      `https://${this.#place.address}:${this.#ports.management}/${path}`,
      ...data,
    )
  }

  /** A file with the root of the certificates that it issues. */
  async rootFile(): Promise<string> {
    const path = join(this.#folder, 'root.pem')
    writeFileSync(path, await this.manage('roots/0'))
    return path
  }

  /** What curl prints where pebble runs. Rejects if it fails. */
  async curl(...args: readonly string[]): Promise<string> {
    const [file = '', ...words] = [
      ...this.#place.enter,
      'curl',
      '--silent',
      '--show-error',
      '--fail',
      '--noproxy',
      '*',
      '--max-time',
      '20',
      ...args,
    ]
    const { status, stdout, stderr } = await run(file, words)
    if (status !== 0) throw new Error(`curl ${args.join(' ')} ended with ${status}: ${stderr}`)
    return stdout
  }

  /** Holds the authority still while `work` runs, so that an order stays where it is. */
  async whilePaused(work: () => Promise<void>): Promise<void> {
    for (const child of this.#children) child.kill('SIGSTOP')
    try {
      await work()
    } finally {
      for (const child of this.#children) child.kill('SIGCONT')
    }
  }

  async stop(): Promise<void> {
    const living = this.#children
      .splice(0)
      .filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null)
    await Promise.all(living.map((child) => child.kill('SIGKILL') && once(child, 'exit')))
    rmSync(this.#folder, { recursive: true, force: true })
  }

  async #start({ httpPort = 80, delaySeconds = 2, resolver = this.dnsServer, config }: PebbleOptions): Promise<void> {
    const { address } = this.#place
    const programs = join(
      execFileSync(join(import.meta.dirname, '../../later-package.sh'), ['forky', 'pebble'], {
        encoding: 'utf8',
      }).trim(),
      'usr/bin',
    )
    const pebble = {
      ...(await this.#ownCertificate()),
      listenAddress: `${address}:${this.#ports.acme}`,
      managementListenAddress: `${address}:${this.#ports.management}`,
      httpPort,
      keyAlgorithm: 'ecdsa',
      retryAfter: { authz: 1, order: 1 },
      profiles: { default: { description: 'ninety days', validityPeriod: 90 * dayS } },
      ...config,
    }
    const configFile = this.#file('config.json', JSON.stringify({ pebble }))
    const unused = ['-defaultIPv4', '-defaultIPv6', '-doh', '-http01', '-https01', '-tlsalpn01'].map(
      (flag) => `${flag}=`,
    )
    this.#spawn(
      [
        join(programs, 'pebble-challtestsrv'),
        ...unused,
        '-dnsserver',
        this.dnsServer,
        '-management',
        `${address}:${this.#ports.dnsManagement}`,
      ],
      {},
    )
    this.#spawn([join(programs, 'pebble'), '-strict', '-config', configFile, '-dnsserver', resolver], {
      PEBBLE_WFE_NONCEREJECT: '15',
      PEBBLE_VA_SLEEPTIME: String(delaySeconds),
    })
    const answers = (): Promise<unknown> =>
      Promise.all([
        this.curl('--cacert', this.caFile, this.directory),
        this.manage('roots/0'),
        this.tellDns('clear-a', { host: 'a.test' }),
      ])
    await eventually('pebble to answer', () => answers().catch(() => false), 30_000)
  }

  async #ownCertificate(): Promise<{ readonly certificate: string; readonly privateKey: string }> {
    const [authority, key] = [await createAuthority('pebble', Date.now()), createPrivateKeyPem()]
    const certificate = await issueCertificate(
      authority,
      servingRequest('pebble', [this.#place.address], await createCsr(key)),
      Date.now(),
    )
    writeFileSync(this.caFile, authority.certificate)
    return { certificate: this.#file('certificate.pem', certificate), privateKey: this.#file('key.pem', key) }
  }

  #file(name: string, text: string): string {
    writeFileSync(join(this.#folder, name), text)
    return join(this.#folder, name)
  }

  /** It ends with this process, should that be killed. */
  #spawn(command: readonly string[], environment: { readonly [name: string]: string }): void {
    const [file = '', ...words] = [...this.#place.enter, 'setpriv', '--pdeathsig', 'KILL', ...command]
    const child = spawn(file, words, {
      env: { PATH: process.env['PATH'], ...environment },
      stdio: ['ignore', 'pipe', 'pipe'],
    })
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (chunk: Buffer) => (this.log += chunk.toString()))
    this.#children.push(child)
  }
}
