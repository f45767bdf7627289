// Reads another program's firewall, as nft or iptables lists it, and finds where a chain stops all traffic. Pure.
// Sources: nft(8), "Verdict statement"; iptables(8), "Targets".

/** One rule of a chain. */
export interface Rule {
  /** As it is listed, without the chain's name and nft's handle. */
  readonly text: string
  /** The number by which nft deletes it. */
  readonly handle?: string | undefined
  /** `broad`: all new connections, or all of TCP or UDP. */
  readonly matches: 'all' | 'broad' | 'some'
  /** `accept`, `drop`, `reject`, `return`, `jump`, or anything else for a rule that decides nothing. */
  readonly verdict: string
  /** The chain to which it jumps. */
  readonly target: string
}

/** The chains of one table, by name. */
export type Table = ReadonlyMap<string, { readonly dropsByDefault: boolean; readonly rules: readonly Rule[] }>

const quotedText = /"(?:[^"\\]|\\.)*"/g

const nftVerdict = /(?:^| )(accept|drop|reject|return|jump|goto)(?: (\S+)|$)/
const nftRemarks = /counter (?:packets \d+ bytes \d+|name "")|\blog\b.*/g
const nftBroadMatches =
  /(?:meta l4proto|ip protocol|ip6 nexthdr) (?:tcp|udp|\{ tcp, udp \})|meta nfproto \w+|ct state (?:\S*new\S*|\{[^}]*new[^}]*\})/g
const iptablesBroadMatches = /-[pm] (?:tcp|udp)\b|-m (?:state --state|conntrack --ctstate) \S*NEW\S*/g

function breadthOf(conditions: string, broadMatches: RegExp): Rule['matches'] {
  if (conditions.trim() === '') return 'all'
  return conditions.replaceAll(broadMatches, '').trim() === '' ? 'broad' : 'some'
}

function readNftRule(line: string): Rule {
  const [, text = '', handle] = /^\s*(.*?)(?: # handle (\d+))?$/.exec(line) ?? []
  // An nft that cannot translate an extension of iptables prints only its name.
  const plain = text
    .replace(/xt target "?REJECT"?|# xt_REJECT/, 'reject')
    .replace(/xt match "?comment"?|# xt_comment|\/\*.*\*\//, '')
    .replaceAll(quotedText, '""')
    .replace('comment ""', '')
    .trim()
  const found = nftVerdict.exec(plain)
  const [, verdict = '', target = ''] = found ?? []
  const matches = breadthOf(plain.slice(0, found?.index).replaceAll(nftRemarks, ''), nftBroadMatches)
  return { text, handle, matches, verdict: verdict === 'goto' ? 'jump' : verdict, target }
}

/** Reads what `nft list table` prints. */
export function readNftTable(listed: string): Table {
  const chains = listed.matchAll(/^\tchain (\S+) \{.*\n((?:\t\t.*\n)*)/gm)
  return new Map(
    chains.map(([, name = '', body = '']) => {
      const lines = body.split('\n').filter((line) => /^\t\t *\S/.test(line))
      return [name, { dropsByDefault: /^\t\ttype .*; policy drop;/m.test(body), rules: lines.map(readNftRule) }]
    }),
  )
}

function readIptablesRule(text: string): Rule {
  const plain = text.replaceAll(quotedText, '""').replace(/-m comment --comment \S+/, '')
  const found = /(?:^| )-[jg] (\S+)/.exec(plain)
  const target = found?.[1] ?? ''
  const verdict = ['ACCEPT', 'DROP', 'REJECT', 'RETURN'].includes(target) ? target.toLowerCase() : 'jump'
  return { text, matches: breadthOf(plain.slice(0, found?.index), iptablesBroadMatches), verdict, target }
}

/** Reads what `iptables -S` prints. */
export function readIptables(listed: string): Table {
  const table = new Map<string, { dropsByDefault: boolean; rules: Rule[] }>()
  for (const [, command, name = '', rest = ''] of listed.matchAll(/^-([PNA]) (\S+) ?(.*)$/gm)) {
    if (command === 'A') table.get(name)?.rules.push(readIptablesRule(rest))
    else table.set(name, { dropsByDefault: rest === 'DROP', rules: [] })
  }
  return table
}

/** Matches that single out a few packets: by source, interface or port, or those of known connections. */
const narrowMatch = /(?:^| )(?:saddr|iif|iifname|dport|-s|-i|--dports?|--match-set) |established/i
/** Matches that may well include the packets of Pods. */
const wideMatch = /!|limit|\bnew\b|shoal/i

/**
 * Whether a rule of a subchain may let Pods past that chain's final drop. A rate limit does. An entry of an allow list
 * does not, whether it accepts or returns.
 */
function mayPass({ text, matches, verdict }: Rule): boolean {
  if (verdict !== 'return') return verdict === 'accept' && matches === 'all'
  const uncommented = text.replace(/(?:-m comment --)?comment (?:"[^"]*"|\S+)/, '')
  return wideMatch.test(uncommented) || !narrowMatch.test(uncommented)
}

/** Whether no new connection gets past the rule. The kernel refuses jumps that form a loop. */
function blocks(table: Table, { matches, verdict, target }: Rule): boolean {
  if (matches === 'some') return false
  if (verdict !== 'jump') return verdict === 'drop' || verdict === 'reject'
  for (const rule of table.get(target)?.rules ?? []) {
    if (mayPass(rule)) return false
    if (blocks(table, rule)) return true
  }
  return false
}

/** The rules of a chain before the first that blocks everything. Those behind it have no effect. */
export function effectiveRules(table: Table, chain: string): readonly Rule[] {
  const rules = table.get(chain)?.rules ?? []
  const end = rules.findIndex((rule) => blocks(table, rule))
  return end === -1 ? rules : rules.slice(0, end)
}

/** Whether a chain lets nothing through but what its rules name. */
export function isClosed(table: Table, chain: string): boolean {
  const { dropsByDefault = false, rules = [] } = table.get(chain) ?? {}
  const effective = effectiveRules(table, chain)
  if (effective.some(({ matches, verdict }) => matches === 'all' && verdict === 'accept')) return false
  return dropsByDefault || effective.length < rules.length
}
