// Shoal's routing rules. They put the cluster's routes ahead of other programs' routing tables: Tailscale with an exit
// node or a wide subnet route would otherwise take the packets for Pods into its VPN. And they keep Pods' packets to
// Services from the default route. Source: ip-rule(8).
import { commandFailed } from '../errors.ts'
import { ip, listed } from '../iproute.ts'
import { absent } from './devices.ts'

/** Ahead of the rules of Tailscale (from 5210) and those that cloud images add for a second interface (from 100). */
const rulePriority = 90

/** Of the rules for the packets of external clients (../clients/device.ts), which must come before those. */
export const clientsRulePriority = rulePriority - 1

/** Of the two rules for Services. Only the main table, which has the default route, must come after them. */
const servicePriorities = { known: 32_700, dropped: 32_701 } as const

/** The priorities of the rules that every node has. */
const builtInPriorities: ReadonlySet<number> = new Set([
  0,
  clientsRulePriority,
  ...Object.values(servicePriorities),
  32_766,
  32_767,
])

/** Without the default route, such a rule has no effect once the other routes are gone. */
const lookUpMain = 'lookup main suppress_prefixlength 0'

/** The networks that rules are wanted for, of both families. */
export interface RuledNetworks {
  /** Those of Pods and of the tunnel. */
  readonly networks: readonly string[]
  /** Those of Services, and the bridge from which Pods send to them. */
  readonly services?: { readonly networks: readonly string[]; readonly bridge: string }
}

interface PrintedRule {
  readonly priority: number
  readonly iif?: string
  readonly dst?: string
  readonly dstlen?: number
}

/** Undefined if the kernel was built without policy routing. */
async function rulesOf(family: string): Promise<readonly PrintedRule[] | undefined> {
  try {
    return await listed<PrintedRule>('ip', family, 'rule', 'show')
  } catch (error) {
    if (commandFailed.is(error) && error.message.includes('not supported')) return undefined
    throw error
  }
}

const destinationOf = ({ dst, dstlen }: PrintedRule): string => `${dst}/${dstlen}`

/** Adds the rules that are missing, and removes those for the Services of a former cluster. */
export async function keepRoutingRules({ networks, services }: RuledNetworks): Promise<void> {
  const familyOf = (network: string): string => (network.includes(':') ? '-6' : '-4')
  for (const family of new Set([...networks, ...(services?.networks ?? [])].map(familyOf))) {
    const rules = await rulesOf(family)
    if (rules === undefined) continue
    const run = (command: string): Promise<string> => ip(family, 'rule', ...command.split(' '))
    const add = async (priority: number, wanted: readonly string[], rest: string): Promise<void> => {
      const present = rules.filter((rule) => rule.priority === priority).map(destinationOf)
      const ofFamily = [...new Set(wanted)].filter((network) => familyOf(network) === family)
      // systemd-networkd removes the rules of other programs, except those of this protocol.
      for (const network of absent(ofFamily, present))
        await run(`add priority ${priority} to ${network} ${rest} protocol kernel`)
    }
    if (rules.some(({ priority }) => !builtInPriorities.has(priority))) await add(rulePriority, networks, lookUpMain)
    if (services === undefined) continue
    const fromPods = `iif ${services.bridge}`
    // While the proxy's table is missing, open connections to Services are not translated, and would leave in clear.
    await add(servicePriorities.known, services.networks, `${fromPods} ${lookUpMain}`)
    await add(servicePriorities.dropped, services.networks, `${fromPods} blackhole`)
    for (const priority of Object.values(servicePriorities)) {
      const own = rules.filter((rule) => rule.priority === priority && rule.iif === services.bridge)
      for (const network of absent(own.map(destinationOf), services.networks))
        await run(`del priority ${priority} to ${network} ${fromPods}`)
    }
  }
}
