// Forgets tracked connections by the program conntrack. It never delays the rules: purges wait in a line of their own, and
// what cannot be forgotten is logged, since such a connection only ends later, by its own timeout.
import { BlockList } from 'node:net'
import type { Logger } from '../../base/logger.ts'
import { familyOf } from '../../objects/services/ip-families.ts'
import { runCommand } from '../../platform/processes.ts'
import { commandTimeoutMs, purgesWaiting } from '../limits.ts'
import type { Purge, Target } from './flows-plan.ts'
import { everyPort } from './model.ts'

/** Without them it thinks of IPv4. */
const familyArguments = (address: string): readonly string[] => (address === 'node6' || familyOf(address) === 'IPv6' ? ['-f', 'ipv6'] : [])

const portArguments = (option: string, port: number): readonly string[] => (port === everyPort ? [] : [option, String(port)])

/** The arguments of conntrack for one purge. */
export function purgeArguments(purge: Purge): readonly string[] {
  if (purge.kind !== 'frontend') {
    const { protocol, address, port } = purge.target
    const state = purge.kind === 'unanswered' ? ['--state', 'SYN_SENT'] : []
    return ['-D', ...familyArguments(address), '-p', protocol, ...state, '--dst-nat', address, ...portArguments('--reply-port-src', port)]
  }
  const { frontend, backend } = purge
  return [
    '-D', ...familyArguments(frontend.address), '-p', frontend.protocol, ...(frontend.address.startsWith('node') ? [] : ['--orig-dst', frontend.address]), ...portArguments('--orig-port-dst', frontend.port),
    ...(backend === undefined ? [] : ['--reply-src', backend.address, ...portArguments('--reply-port-src', backend.port)]),
  ]
}

/** The targets in a listing of conntrack: the source of each answer. */
export function targetsIn(listing: string): readonly Target[] {
  return listing.split('\n').flatMap((line) => {
    const [protocol] = line.split(/\s+/, 1)
    const [, address] = [...line.matchAll(/ src=(\S+)/g)].map((match) => match[1])
    const [, port] = [...line.matchAll(/ sport=(\d+)/g)].map((match) => Number(match[1]))
    const isKnown = protocol === 'tcp' || protocol === 'udp' || protocol === 'sctp'
    return isKnown && address !== undefined && port !== undefined ? [{ protocol, address, port }] : []
  })
}

export class FlowsDriver {
  readonly #logger: Logger
  readonly #cluster = new BlockList()
  readonly #families: readonly ('ipv4' | 'ipv6')[]
  #waiting = 0
  #stopped = false
  #line: Promise<void> = Promise.resolve()

  /** Of connections that an earlier life of the daemon made, those into `clusterCidrs` are ours; there is one of each family that the machine has. */
  constructor(clusterCidrs: readonly string[], logger: Logger) {
    this.#families = clusterCidrs.map((cidr) => (familyOf(cidr) === 'IPv4' ? 'ipv4' : 'ipv6'))
    for (const [at, cidr] of clusterCidrs.entries()) {
      const [network = '', prefix = ''] = cidr.split('/')
      this.#cluster.addSubnet(network, Number(prefix), this.#families[at])
    }
    this.#logger = logger
  }

  /** Where connections lead now, as far as they were redirected to Pods; empty when that cannot be found out. */
  async targets(): Promise<readonly Target[]> {
    const found: Target[] = []
    for (const family of this.#families) {
      const { status, stdout, stderr } = await runCommand('conntrack', ['-L', '-f', family, '--dst-nat'], { timeoutMs: commandTimeoutMs })
      if (status !== 0) this.#logger.warn('tracked connections cannot be listed; those to Pods that are gone end by their own timeout', { reason: stderr.trim() })
      else found.push(...targetsIn(stdout).filter(({ address }) => this.#cluster.check(address, family)))
    }
    return found
  }

  /** Forgets, in the background. */
  purge(purges: readonly Purge[]): void {
    const taken = purges.slice(0, Math.max(0, purgesWaiting - this.#waiting))
    if (taken.length < purges.length) this.#logger.warn('too many connections to forget at once; some end by their own timeout', { left: purges.length - taken.length })
    this.#waiting += taken.length
    for (const purge of taken) this.#line = this.#line.then(() => this.#forget(purge)).finally(() => { this.#waiting-- })
  }

  /** Resolves when everything that waits is done; for tests. */
  idle(): Promise<void> {
    return this.#line
  }

  /** Lets what waits be; the next life looks for itself. */
  async stop(): Promise<void> {
    this.#stopped = true
    await this.#line
  }

  async #forget(purge: Purge): Promise<void> {
    if (this.#stopped) return
    const { status, stderr } = await runCommand('conntrack', purgeArguments(purge), { timeoutMs: commandTimeoutMs })
    // It also ends with 1 when there was nothing to forget, and says so.
    if (status !== 0 && !stderr.includes('0 flow entries')) this.#logger.warn('tracked connections could not be forgotten', { purge, reason: stderr.trim() })
  }
}
