// Predicts whether a firewall admits a new connection, from its rules as nft or iptables lists them. Pure. A condition
// that is not understood may or may not hold, so a port is taken for closed only if it certainly is.
// Sources: nft(8); iptables-extensions(8).
import { addressRange, overlaps } from '../../objects/address-ranges.ts'
import { familyOf } from '../../objects/services/ip-families.ts'
import type { Rule, Table } from './chains.ts'

/** The first packet of a connection, as the filter sees it. */
export interface Packet {
  readonly device: string
  readonly protocol: string
  readonly address: string
  readonly port: number
  /** The port that the client asked for, if the destination was translated. */
  readonly originalPort?: number
  /** Its source is in no list of addresses. Otherwise it may be in any. */
  readonly isStranger: boolean
}

/** Whether a packet has one value of a condition. Undefined if that is not known. */
type Test = (value: string, packet: Packet) => boolean | undefined

function hasPort(range: string, port: number): boolean | undefined {
  const [first = 0, last = first] = range.split(/[-:]/).map(Number)
  return Number.isNaN(first) ? undefined : first <= port && port <= last
}

function hasAddress(value: string, { address }: Packet): boolean | undefined {
  const [range, own] = [addressRange(value), addressRange(address)]
  return range === undefined || own === undefined ? undefined : overlaps(range, own)
}

function hasSource(value: string, { isStranger }: Packet): boolean | undefined {
  if (value.endsWith('/0')) return true
  return isStranger ? false : undefined
}

const hasDevice: Test = (name, { device }) =>
  /[*+]$/.test(name) ? device.startsWith(name.slice(0, -1)) : device === name

const hasState: Test = (state, { originalPort }) =>
  state.toLowerCase() === 'new' || (state.toLowerCase() === 'dnat' && originalPort !== undefined)

/** By the names of a condition in nft and in iptables. */
const tests: Readonly<Record<string, Test>> = {
  'iifname|iif|-i': hasDevice,
  // Packets to Pods leave through one of Shoal's devices.
  'oifname|oif|-o': (name) => (name.startsWith('shoal') ? undefined : false),
  'ct state|ct status|--ctstate|--state': hasState,
  'ct direction|--ctdir': (direction) => direction.toLowerCase() === 'original',
  'ct original proto-dst|--ctorigdstport': (range, { port, originalPort }) => hasPort(range, originalPort ?? port),
  'meta nfproto': (family, { address }) => family === familyOf(address).toLowerCase(),
  'meta l4proto|ip protocol|ip6 nexthdr|-p': (name, { protocol }) => name === protocol,
  '(?:tcp|udp|sctp|th) dport|--dports?': (range, { port }) => hasPort(range, port),
  '(?<!original )ip6? daddr|-d': hasAddress,
  'ip6? saddr|-s|--src-range': hasSource,
}

const conditions = Object.entries(tests).map(([names, test]) => ({
  pattern: new RegExp(`(?<=^| )(! )?(?:${names}) (!= )?(\\{[^}]*\\}|\\S+)`, 'g'),
  test,
}))

const remarks = /(?:--)?(?:comment|(?:log-)?prefix) (?:"[^"]*"|\S+)|counter packets \d+ bytes \d+|(?<=^| )-m \S+|"/g
const action = /(?:^| )(?:-[jg]|log|accept|drop|reject|return|jump|goto)(?: .*|$)/

/** In nft, a condition on a header implies that the packet has that header. */
function lacksHeader(text: string, { address, protocol }: Packet): boolean {
  const own = [protocol, familyOf(address) === 'IPv4' ? 'ip' : 'ip6']
  const named = text.matchAll(/\b(ip6?|tcp|udp|sctp|icmp|icmpv6) (?:[sd]addr|[sd]port|protocol|nexthdr|type|flags)\b/g)
  return named.some(([, header = '']) => !own.includes(header))
}

function applies({ text }: Rule, packet: Packet): boolean | undefined {
  let rest = text.replaceAll(remarks, '').replace(action, '')
  if (lacksHeader(rest, packet)) return false
  // Concatenations, masks, comparisons and per-client meters are not evaluated.
  rest = rest.replace(/(?:\S+ )?\S+ (?:[.&]|[<>]=?) .*/, '?').replace(/\{ ip6? saddr[^}]*\}/, '?')
  let isCertain = true
  for (const { pattern, test } of conditions) {
    for (const [whole, before, behind, list = ''] of rest.matchAll(pattern)) {
      const values = list.match(/[^\s{},]+/g) ?? []
      const isNamedSet = list.startsWith('@') && test !== hasSource
      const results = isNamedSet ? [undefined] : values.map((value) => test(value, packet))
      const isNegated = (before ?? behind) !== undefined
      if (!results.includes(true) && results.includes(undefined)) isCertain = false
      else if (results.includes(true) === isNegated) return false
      rest = rest.replace(whole, '')
    }
  }
  return isCertain && rest.trim() === '' ? true : undefined
}

/** A rule for each entry of a verdict map. A named map, whose entries are not listed, may accept anything. */
function expanded(rule: Rule): readonly Rule[] {
  const [, key, entries] = /^(.*) vmap (?:\{(.*)\}|@)/.exec(rule.text) ?? []
  if (key === undefined) return [rule]
  if (entries === undefined) return [{ ...rule, text: 'vmap', verdict: 'accept' }]
  return entries.split(', ').map((entry) => {
    const [value = '', decision = ''] = entry.trim().split(' : ')
    const [verdict = '', target = ''] = decision.split(' ')
    return { ...rule, text: `${key} ${value} ${decision}`, verdict: verdict.replace('goto', 'jump'), target }
  })
}

/** The best that can happen to the packet in a chain. The kernel refuses jumps that form a loop. */
function bestOutcome(table: Table, chain: string, packet: Packet): 'accept' | 'return' | 'drop' {
  let mayReturn = false
  for (const rule of table.get(chain)?.rules.flatMap(expanded) ?? []) {
    const match = applies(rule, packet)
    if (match === false) continue
    const outcome = rule.verdict === 'jump' ? bestOutcome(table, rule.target, packet) : rule.verdict
    if (outcome === 'accept') return outcome
    const comesBack = rule.verdict === 'jump' && !/(?:^| )(?:goto|-g) /.test(rule.text)
    if (outcome === '' || (outcome === 'return' && comesBack)) continue
    mayReturn ||= outcome === 'return'
    if (match === true) return mayReturn ? 'return' : 'drop'
  }
  return 'return'
}

/** Whether a base chain may let the packet pass. */
export function mayAdmit(table: Table, chain: string, packet: Packet): boolean {
  const outcome = bestOutcome(table, chain, packet)
  return outcome === 'accept' || (outcome === 'return' && table.get(chain)?.dropsByDefault !== true)
}
