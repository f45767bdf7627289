// What must pass another program's firewall so that Pods work, and how a rule for it is written there. Pure. A verdict
// of our own tables cannot take back what another table drops, so the rule has to stand in that program's chain, before
// those that drop.
// Sources: nft(8), "Chains"; ufw-framework(8); firewalld's tables as `nft list ruleset` shows them.
import type { Family } from '../../objects/services/ip-families.ts'

export type Hook = 'input' | 'forward'

/** Where Pods are, and whom they ask for names. */
export interface OpeningContext {
  readonly family: Family
  readonly clusterCidr: string
  /**
   * Address of the cluster's DNS, if it is of this family; nothing else may listen there, or Pods reach it past the
   * firewall.
   */
  readonly dnsAddress?: string
}

/** Packets that must pass. */
export interface Opening {
  readonly family: Family
  readonly hook: Hook
  /**
   * In nft's words. Only interfaces and addresses: chains that iptables has made must stay readable for it, and its
   * older versions refuse a whole chain for one other match.
   */
  readonly matches: readonly string[]
  /** The same for iptables. */
  readonly options: readonly string[]
  /** It matches a port as well: in a chain that iptables has made, only iptables may write it. */
  readonly hasPort?: true
}

/** A chain of another program through which packets have to go. */
export interface ForeignChain {
  /** `ip`, `ip6` or `inet`. */
  readonly family: string
  readonly table: string
  readonly name: string
  readonly hook: Hook
}

/** What Pods need: to send and be sent packets, and to ask this machine for names. */
export function openings({ family, clusterCidr, dnsAddress }: OpeningContext, bridge: string): readonly Opening[] {
  const ip = family === 'IPv4' ? 'ip' : 'ip6'
  const names: readonly Opening[] =
    dnsAddress === undefined
      ? []
      : [
          {
            family,
            hook: 'input',
            matches: [`iifname "${bridge}"`, `${ip} daddr ${dnsAddress}`],
            options: ['-d', `${dnsAddress}/32`, '-i', bridge],
          },
        ]
  return [
    { family, hook: 'forward', matches: [`${ip} saddr ${clusterCidr}`], options: ['-s', clusterCidr] },
    { family, hook: 'forward', matches: [`${ip} daddr ${clusterCidr}`], options: ['-d', clusterCidr] },
    ...names,
  ]
}

/**
 * The chains in nft's list of all chains that look at packets which come in or are forwarded, without those of Shoal.
 */
export function foreignChains(listed: string): readonly ForeignChain[] {
  return listed.split(/^(?=table )/m).flatMap((text) => {
    const [, family = '', table = ''] = /^table (ip|ip6|inet) (\S+) \{/.exec(text) ?? []
    if (family === '' || table.startsWith('shoal')) return []
    return [...text.matchAll(/^\tchain (\S+) \{\n\t\ttype filter hook (input|forward) /gm)].map(
      ([, name = '', hook]) => ({ family, table, name, hook: hook === 'input' ? 'input' : 'forward' }),
    )
  })
}

/** Whether a chain, as nft lists it, lets nothing through but what its rules name. */
export function isClosed(listed: string): boolean {
  const rules = listed.split('\n').filter((line) => /^\t\t\S/.test(line))
  return (
    /; policy drop;/.test(rules[0] ?? '') ||
    /^\t\t(log [^{]*|counter packets \d+ bytes \d+ )*(drop|reject\b.*)$/.test(rules.at(-1) ?? '')
  )
}

/** Whether a rule of the chain lets these packets through; iptables may have written it down in another order. */
const isOpen = (listed: string, { matches }: Opening): boolean =>
  listed
    .split('\n')
    .some((line) =>
      /^\s*counter packets \d+ bytes \d+ accept$/.test(
        matches.reduce((rest, match) => rest.replace(`${match} `, ''), line),
      ),
    )

/** Whether the chain sees packets of this family. */
const sees = (chain: ForeignChain, { family, hook }: Opening): boolean =>
  chain.hook === hook && (chain.family === 'inet' || chain.family === (family === 'IPv4' ? 'ip' : 'ip6'))

/** What a chain, as nft lists it, keeps from passing though it must. */
export const missingIn = (chain: ForeignChain, listed: string, wanted: readonly Opening[]): readonly Opening[] =>
  isClosed(listed) ? wanted.filter((opening) => sees(chain, opening) && !isOpen(listed, opening)) : []

/**
 * The command that opens. With a counter, as iptables writes its rules: it must be able to save and restore this one.
 */
export const openingCommand = ({ family, table, name }: ForeignChain, { matches }: Opening): string =>
  `insert rule ${family} ${table} ${name} ${matches.join(' ')} counter accept`

/** As `missingIn`, for a chain of the older iptables, as `iptables -S` lists it. */
export function missingInLegacy(listed: string, wanted: readonly Opening[]): readonly Opening[] {
  const rules = listed.trim().split('\n')
  if (!/^-P \S+ DROP$/.test(rules[0] ?? '') && !/^-A \S+ -j (DROP|REJECT\b.*)$/.test(rules.at(-1) ?? '')) return []
  return wanted.filter(
    ({ options }) => !rules.some((rule) => rule.replace(/^-A \S+ /, '') === `${options.join(' ')} -j ACCEPT`),
  )
}
