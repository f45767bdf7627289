// What must pass another program's firewall so that Pods work, and how a rule for it is written there. Pure. A verdict
// of our own tables cannot take back what another table drops, so the rule has to stand in that program's chain, before
// those that drop.
// Sources: nft(8), "Chains"; ufw-framework(8); firewalld's tables as `nft list ruleset` shows them.
import type { Family } from '../../objects/services/ip-families.ts'
import { clientsPort } from '../clients/rules.ts'
import { effectiveRules, isClosed, type Rule, type Table } from './chains.ts'

export type Hook = 'input' | 'forward'

/** Where Pods are, and whom they ask for names. */
export interface OpeningContext {
  readonly family: Family
  readonly clusterCidr: string
  /** The range of cluster IPs, which are not published. */
  readonly serviceCidr?: string | undefined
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
  /** As nft lists them. */
  readonly matches: readonly string[]
  /** The same as iptables lists them. */
  readonly options: readonly string[]
  /** It admits outside clients, so the administrator's rules in DOCKER-USER must come first. */
  readonly isPublic?: true
  /** A wider opening of 0.2.0 and earlier, whose rule is removed. */
  readonly replaces?: Opening
}

/** A chain of another program through which packets have to go. */
export interface ForeignChain {
  /** `ip`, `ip6` or `inet`. */
  readonly family: string
  readonly table: string
  readonly name: string
  readonly hook: Hook
}

/** Traffic of Pods and nodes, which arrives on Shoal's own devices; replies to Pods; and published ports. */
function forwarded({ family, clusterCidr, serviceCidr }: OpeningContext): readonly Opening[] {
  const ip = family === 'IPv4' ? 'ip' : 'ip6'
  const hook = 'forward'
  const fromPods: Opening = { family, hook, matches: [`${ip} saddr ${clusterCidr}`], options: ['-s', clusterCidr] }
  const toPods: Opening = { family, hook, matches: [`${ip} daddr ${clusterCidr}`], options: ['-d', clusterCidr] }
  const narrowed = (wide: Opening, match: string, options: string): Opening => ({
    ...wide,
    matches: [...wide.matches, match],
    options: [...wide.options, ...options.split(' ')],
  })
  const translated = narrowed(toPods, 'ct status dnat', '-m conntrack --ctstate DNAT')
  const published =
    serviceCidr === undefined
      ? translated
      : narrowed(translated, `ct original ${ip} daddr != ${serviceCidr}`, `! --ctorigdst ${serviceCidr}`)
  return [
    { ...published, isPublic: true },
    ...[fromPods, toPods].map((wide) => ({ ...narrowed(wide, 'iifname "shoal*"', '-i shoal+'), replaces: wide })),
    narrowed(toPods, 'ct state established,related', '-m conntrack --ctstate RELATED,ESTABLISHED'),
  ]
}

/** The packets of external clients that other nodes pass on. */
const wrapped: Opening = {
  family: 'IPv4',
  hook: 'input',
  matches: ['iifname "shoal*"', `udp dport ${clientsPort}`],
  options: ['-i', 'shoal+', '-p', 'udp', '-m', 'udp', '--dport', String(clientsPort)],
}

/** What Pods need: to send and be sent packets, and to ask this machine for names. */
export function openings(context: OpeningContext, bridge: string): readonly Opening[] {
  const { family, dnsAddress } = context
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
  return [...forwarded(context), ...names, ...(family === 'IPv4' ? [wrapped] : [])]
}

/**
 * The chains in nft's list of all chains that look at packets which come in or are forwarded, without those of Shoal.
 */
export function foreignChains(listed: string): readonly ForeignChain[] {
  const chains = listed.split(/^(?=table )/m).flatMap((text): readonly ForeignChain[] => {
    const [, family = '', table = ''] = /^table (ip|ip6|inet) (\S+) \{/.exec(text) ?? []
    if (family === '' || table.startsWith('shoal')) return []
    return [...text.matchAll(/^\tchain (\S+) \{\n\t\ttype filter hook (input|forward) /gm)].map(
      ([, name = '', hook]) => ({ family, table, name, hook: hook === 'input' ? 'input' : 'forward' }),
    )
  })
  // While rules change, nft 1.1.3 may list a chain many times. It would get Shoal's rules as often.
  return [...new Map(chains.map((chain) => [JSON.stringify(chain), chain])).values()]
}

/** Whether the rule is the one for this opening. iptables may have written its matches in another order. */
export function isRuleOf({ matches, options }: Opening, { text }: Rule): boolean {
  if (text === `${options.join(' ')} -j ACCEPT`) return true
  if (!matches.every((match) => text.includes(`${match} `))) return false
  const rest = matches.reduce((left, match) => left.replace(`${match} `, ''), text)
  return /^counter packets \d+ bytes \d+ accept$/.test(rest)
}

const userChain = 'DOCKER-USER'
const isUserJump = ({ target }: Rule): boolean => target === userChain

/** The rules that a client reaches whom an allow list in DOCKER-USER has admitted. */
const rulesForAdmitted = (table: Table, chain: string): readonly Rule[] =>
  effectiveRules(new Map([...table].filter(([name]) => name !== userChain)), chain)

function behindUserRules(table: Table, chain: string): readonly Rule[] {
  const rules = rulesForAdmitted(table, chain)
  return rules.slice(rules.findIndex(isUserJump) + 1)
}

/** The openings that have no rule in the chain, or only one in the wrong place. */
export function withoutRule(table: Table, chain: string, wanted: readonly Opening[]): readonly Opening[] {
  return wanted.filter((opening) => {
    const rules = opening.isPublic === true ? behindUserRules(table, chain) : effectiveRules(table, chain)
    return !rules.some((rule) => isRuleOf(opening, rule))
  })
}

/** Whether the chain sees packets of this family. */
export const sees = (chain: ForeignChain, { family, hook }: Pick<Opening, 'family' | 'hook'>): boolean =>
  chain.hook === hook && (chain.family === 'inet' || chain.family === (family === 'IPv4' ? 'ip' : 'ip6'))

const rulesFor = (table: Table, chain: string, some: readonly Opening[]): readonly Rule[] =>
  table.get(chain)?.rules.filter((rule) => some.some((opening) => isRuleOf(opening, rule))) ?? []

const replacedBy = (wanted: readonly Opening[]): readonly Opening[] => wanted.flatMap(({ replaces }) => replaces ?? [])

/** What a chain lacks. One that was opened before is kept in order, even if it is no longer closed. */
export function missingIn(chain: ForeignChain, table: Table, wanted: readonly Opening[]): readonly Opening[] {
  const seen = wanted.filter((opening) => sees(chain, opening))
  const wasOpened = rulesFor(table, chain.name, [...seen, ...replacedBy(seen)]).length > 0
  return wasOpened || isClosed(table, chain.name) ? withoutRule(table, chain.name, seen) : []
}

/** With a counter, as iptables writes its rules. Without `after`, the rule becomes the first. */
export function openingCommand({ family, table, name }: ForeignChain, { matches }: Opening, after?: Rule): string {
  const chain = `${family} ${table} ${name}`
  const place = after === undefined ? `insert rule ${chain}` : `add rule ${chain} position ${after.handle}`
  return `${place} ${matches.join(' ')} counter accept`
}

/** The commands that give a chain the wanted rules, for nft and for iptables-restore. Both are empty if it has them. */
export function planChain(
  chain: ForeignChain,
  table: Table,
  wanted: readonly Opening[],
): Record<'nft' | 'iptables', readonly string[]> {
  const { name } = chain
  const missing = missingIn(chain, table, wanted)
  const replaced = replacedBy(wanted).filter((opening) => sees(chain, opening))
  const stale = rulesFor(table, name, [...missing, ...replaced])
  const nft = stale.map(({ handle }) => `delete rule ${chain.family} ${chain.table} ${name} handle ${handle}`)
  const iptables = stale.map(({ text }) => `-D ${name} ${text}`)
  const kept = rulesForAdmitted(table, name).filter((rule) => !stale.includes(rule))
  let userJumpAt = kept.findIndex(isUserJump)
  const userJump = kept[userJumpAt]
  for (const opening of missing) {
    const after = opening.isPublic === true ? userJump : undefined
    nft.push(openingCommand(chain, opening, after))
    // iptables counts rules from 1.
    iptables.push(`-I ${name} ${after === undefined ? 1 : userJumpAt + 2} ${opening.options.join(' ')} -j ACCEPT`)
    if (after === undefined) userJumpAt++
  }
  return { nft, iptables }
}
