// What must pass another program's firewall so that Pods work, and how a rule for it is written there. Pure. A verdict
// of our own tables cannot take back what another table drops, so the rule has to stand in that program's chain, before
// those that drop.
// Sources: nft(8), "Chains"; ufw-framework(8); firewalld's tables as `nft list ruleset` shows them.
import type { Family } from '../../objects/services/ip-families.ts'
import { effectiveRules, isClosed, type Rule, type Table } from './chains.ts'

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

/** Whether the rule is the one for this opening. iptables may have written its matches in another order. */
export function isRuleOf({ matches, options }: Opening, { text }: Rule): boolean {
  if (text === `${options.join(' ')} -j ACCEPT`) return true
  if (!matches.every((match) => text.includes(`${match} `))) return false
  const rest = matches.reduce((left, match) => left.replace(`${match} `, ''), text)
  return /^counter packets \d+ bytes \d+ accept$/.test(rest)
}

/** The openings that have no rule in the chain, or only one that no packet reaches. */
export function withoutRule(table: Table, chain: string, wanted: readonly Opening[]): readonly Opening[] {
  const rules = effectiveRules(table, chain)
  return wanted.filter((opening) => !rules.some((rule) => isRuleOf(opening, rule)))
}

/** Whether the chain sees packets of this family. */
const sees = (chain: ForeignChain, { family, hook }: Opening): boolean =>
  chain.hook === hook && (chain.family === 'inet' || chain.family === (family === 'IPv4' ? 'ip' : 'ip6'))

/** What a chain keeps from passing though it must. */
export function missingIn(chain: ForeignChain, table: Table, wanted: readonly Opening[]): readonly Opening[] {
  const seen = wanted.filter((opening) => sees(chain, opening))
  return isClosed(table, chain.name) ? withoutRule(table, chain.name, seen) : []
}

/**
 * The command that opens. With a counter, as iptables writes its rules: it must be able to save and restore this one.
 */
export const openingCommand = ({ family, table, name }: ForeignChain, { matches }: Opening): string =>
  `insert rule ${family} ${table} ${name} ${matches.join(' ')} counter accept`
