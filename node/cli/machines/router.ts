// The router of one home: a network namespace with a LAN, a line to the router in the middle, and a management link by
// which the yard reaches the home's machines. router-rules.ts says what it does to packets.
import { required } from '../../../protocol/base/assert.ts'
import { runCommand } from '../../platform/processes.ts'
import { yardFailed } from '../errors.ts'
import { ip, nft, runIn, startUntilReady } from './commands.ts'
import { hardwareAddress, type YardConfig } from './layout.ts'
import { Line } from './line.ts'
import { homeOf, lanPrefix, managementPrefix, type Networks, routerHost, routersPrefix, yardHost } from './networks.ts'
import { homeRouterRules } from './router-rules.ts'

/** The yard's bridge on which the lines of all homes end. */
export const routersBridge = 'routers0'

/** A router has no neighbour but the one in the middle, so that every packet between two homes passes that. */
const publicAddressCommands = (host: number): readonly string[] => [
  `addr add ${routersPrefix}.${host}/32 dev wan`,
  `route replace default via ${routersPrefix}.${yardHost} dev wan onlink`,
]

/** A router that runs. It ends with the yard. */
export class Router {
  /** The process that holds its namespace. */
  readonly pid: number
  readonly line: Line
  readonly #home: number

  private constructor(pid: number, line: Line, home: number) {
    this.pid = pid
    this.line = line
    this.#home = home
  }

  /** Makes the router of `home`. */
  static async start(config: YardConfig, networks: Networks, home: number): Promise<Router> {
    const hold = 'echo 1 > /proc/sys/net/ipv4/ip_forward && echo ready && exec sleep infinity'
    const holder = await startUntilReady(`start the router of home ${home}`, 'unshare', ['--net', 'sh', '-c', hold])
    const pid = required(holder.pid, 'the process of a router')
    const port = `line${home}`
    const management = `manage${home}`
    const managed = `${managementPrefix}.${home}`
    await ip(
      undefined,
      `link add ${port} up type veth peer name wan netns ${pid}`,
      `link add ${management} up type veth peer name manage netns ${pid}`,
      `addr add ${managed}.${yardHost}/32 dev ${management}`,
      `route add ${managed}.0/24 via ${managed}.${routerHost} dev ${management} onlink`,
    )
    await ip(
      pid,
      'link set lo up',
      `link add lan address ${hardwareAddress(home, yardHost - 1)} up type bridge`,
      `addr add ${lanPrefix}.${routerHost}/24 dev lan`,
      'link set manage up',
      `addr add ${managed}.${routerHost} peer ${managed}.${yardHost} dev manage`,
      'link set wan up',
      ...publicAddressCommands(homeOf(networks, home).host),
    )
    const router = new Router(pid, new Line(config, port, routersBridge), home)
    await router.writeRules(networks)
    await router.line.plugIn()
    return router
  }

  /** Makes the rules fit the machines of the home. Flows stay; a full cone notes its mappings anew. */
  writeRules(networks: Networks): Promise<void> {
    return nft(this.pid, homeRouterRules(networks, this.#home))
  }

  /** Forgets all flows and mappings, but those of the management link: a real router has none. */
  async restart(networks: Networks): Promise<void> {
    const flows = await runIn(this.pid, ['conntrack', '--dump'])
    const sources = new Set(flows.split('\n').flatMap((flow) => /src=(\S+)/.exec(flow)?.[1] ?? []))
    sources.delete(`${managementPrefix}.${this.#home}.${yardHost}`)
    await this.writeRules(networks)
    for (const source of sources) await forgetFlows(this.pid, source)
  }

  /** Takes the public address that `networks` gives it, and restarts. */
  async readdress(networks: Networks): Promise<void> {
    await ip(this.pid, 'addr flush dev wan scope global', ...publicAddressCommands(homeOf(networks, this.#home).host))
    await this.restart(networks)
  }
}

/**
 * conntrack fails if it finds nothing to delete, as when the last flow has just ended; its words tell that from a
 * failure.
 */
async function forgetFlows(pid: number, source: string): Promise<void> {
  const { stderr } = await runCommand('nsenter', [
    '-t',
    String(pid),
    '-n',
    'conntrack',
    '--delete',
    '--orig-src',
    source,
  ])
  if (!stderr.includes('have been deleted')) throw yardFailed.make({ step: 'restart a router', reason: stderr.trim() })
}
