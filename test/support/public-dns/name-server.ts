// Real name servers for the zone example.org: BIND, which takes signed updates, and PowerDNS, whose HTTP API is one of
// Lexicon's providers. Neither recurses or contacts anybody. Tests read them with dig, and not with Shoal's own client.
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { run } from '../clusters/cluster.ts'
import { eventually } from '../eventually.ts'
import type { Place } from '../ingress/pebble.ts'
import { reservePort } from '../network/ports.ts'

/** The zone of both servers. */
export const zone = 'example.org'

const loopback: Place = { address: '127.0.0.1', enter: [] }

const zoneFile = (address: string): string => `$TTL 3600
@ IN SOA ns.${zone}. admin.${zone}. 1 3600 600 86400 5
@ IN NS ns.${zone}.
ns IN A ${address}
`

/** A running server. */
export class NameServer {
  /** `ADDRESS:PORT`. */
  readonly endpoint: string
  /** The flags of `shoal dns setup` for it. */
  flags: readonly string[] = []
  /** The port of PowerDNS's HTTP API. */
  apiPort = 0
  #log = ''
  #child: ChildProcess | undefined
  readonly #folder = mkdtempSync(join(tmpdir(), 'shoal-dns-'))
  readonly #place: Place
  readonly #port: number

  private constructor(place: Place, port: number) {
    this.#place = place
    this.#port = port
    this.endpoint = `${place.address}:${port}`
  }

  /** BIND on port 53, so the place must be a network of the test's own. Its key may not write `locked.example.org`. */
  static async bind(place = loopback): Promise<NameServer> {
    const server = new NameServer(place, 53)
    const key = server.file('key', execFileSync('/usr/sbin/tsig-keygen', ['shoal'], { encoding: 'utf8' }))
    const config = `include "${key}";
      controls {};
      options {
        directory "${server.#folder}"; pid-file none; session-keyfile none;
        listen-on { ${place.address}; }; listen-on-v6 { none; };
        recursion no; dnssec-validation no; notify no; allow-transfer { none; }; check-integrity no;
      };
      zone "${zone}" {
        type primary; file "${server.file('zone', zoneFile(place.address))}";
        update-policy { deny shoal name locked.${zone} ANY; grant shoal zonesub ANY; };
      };`
    server.flags = ['--provider', 'rfc2136', '--name-server', server.endpoint, '--domain', zone, '--token-file', key]
    return server.#start(['/usr/sbin/named', '-g', '-n', '1', '-c', server.file('named.conf', config)])
  }

  /** PowerDNS on loopback. */
  static async powerDns(token: string): Promise<NameServer> {
    const server = new NameServer(loopback, await reservePort())
    server.apiPort = await reservePort()
    const database = join(server.#folder, 'zones.db')
    const schema = '/usr/share/pdns-backend-sqlite3/schema/schema.sqlite3.sql'
    const load = 'import sqlite3, sys; sqlite3.connect(sys.argv[1]).executescript(open(sys.argv[2]).read())'
    execFileSync('/usr/bin/python3', ['-c', load, database, schema])
    const config = `launch=gsqlite3 gsqlite3-database=${database} socket-dir=${server.#folder} security-poll-suffix=
      local-address=${server.endpoint} api=yes api-key=${token} webserver-port=${server.apiPort}
      cache-ttl=0 query-cache-ttl=0 negquery-cache-ttl=0`
    server.file('pdns.conf', `${config.replace(/\s+/g, '\n')}\n`)
    const configFlag = `--config-dir=${server.#folder}`
    const records = server.file('zone', zoneFile(loopback.address))
    execFileSync('pdnsutil', [configFlag, 'load-zone', zone, records], { stdio: 'pipe' })
    server.flags = ['--provider', 'powerdns', '--domain', zone, '--token-file', server.file('token', token)]
    return server.#start(['/usr/sbin/pdns_server', configFlag])
  }

  /** Writes a file that goes with the server, and returns its path. */
  file(name: string, content: string | Buffer): string {
    writeFileSync(join(this.#folder, name), content)
    return join(this.#folder, name)
  }

  /** The response to a query. */
  async records(name: string, type = 'A'): Promise<readonly { readonly value: string; readonly ttlSeconds: number }[]> {
    const server = [`@${this.#place.address}`, '-p', String(this.#port)]
    const answer = await this.#run('dig', ...server, '+noall', '+answer', name, type)
    const lines = [...answer.matchAll(/^\S+\s+(\d+)\s+IN\s+\S+\s+(.*)$/gm)]
    return lines.map(([, ttl, value = '']) => ({ value, ttlSeconds: Number(ttl) }))
  }

  /** Its values, sorted. */
  async values(name: string, type = 'A'): Promise<readonly string[]> {
    return (await this.records(name, type)).map(({ value }) => value).toSorted()
  }

  /** Changes BIND's zone as a person would, with commands of nsupdate. */
  async update(...commands: readonly string[]): Promise<void> {
    const script = [`server ${this.#place.address}`, `zone ${zone}`, ...commands, 'send', ''].join('\n')
    await this.#run('nsupdate', '-k', join(this.#folder, 'key'), this.file('update', script))
  }

  async stop(): Promise<void> {
    if (this.#child?.kill('SIGKILL') === true) await once(this.#child, 'exit')
    rmSync(this.#folder, { recursive: true, force: true })
  }

  async #run(...command: readonly string[]): Promise<string> {
    const [file = '', ...args] = [...this.#place.enter, ...command]
    const { status, stdout, stderr } = await run(file, args)
    if (status !== 0) throw new Error(`${command.join(' ')} ended with ${status}: ${stdout}${stderr}`)
    return stdout
  }

  async #start(command: readonly string[]): Promise<this> {
    const [file = '', ...args] = [...this.#place.enter, 'setpriv', '--pdeathsig', 'KILL', ...command]
    this.#child = spawn(file, args, { stdio: ['ignore', 'ignore', 'pipe'] })
    this.#child.stderr?.on('data', (chunk) => (this.#log += String(chunk)))
    try {
      await eventually('the name server', () => / running$|ready to distribute/m.test(this.#log), 120_000)
    } catch (error) {
      await this.stop()
      throw new Error(`the name server did not start:\n${this.#log}`, { cause: error })
    }
    return this
  }
}
