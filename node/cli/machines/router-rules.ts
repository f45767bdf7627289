// The nftables rules of the routers of `shoal up --homes`: each home's, by its kind, and the one in the middle. A
// home's router has the devices `wan`, `lan`, and `manage`, by which the yard reaches its machines. Pure text; the
// terms are those of RFC 4787.
import { homeOf, hostsIn, lanPrefix, managementPrefix, type Networks, type RouterKind } from './networks.ts'

/** For all machines of a home but the first: above the ports that Linux gives to clients. */
const sharedPorts = '61000-65535'
/** As RFC 4787, REQ-5 recommends. */
const mappingTimeout = '5m'
const protocols = ['udp', 'tcp'] as const

const block = (head: string, lines: readonly string[]): readonly string[] => [
  `${head} {`,
  ...lines.map((line) => `  ${line}`),
  '}',
]

const chain = (name: string, hook: string, rules: readonly string[]): readonly string[] =>
  block(`chain ${name}`, [`type ${hook};`, ...rules])

/** Replaces the table in one transaction, whether it is there or not. */
const table = (lines: readonly string[]): string =>
  ['table ip router', 'delete table ip router', ...block('table ip router', lines), ''].join('\n')

/**
 * Linux lets two machines share an outer port while they speak to different ends, and changes it when they meet. A
 * mapping must not depend on the other end, so only the first machine keeps its ports.
 */
function translation(kind: RouterKind, hosts: readonly number[]): readonly string[] {
  if (kind === 'symmetric') return ['oifname "wan" masquerade fully-random']
  const later = hosts
    .slice(1)
    .map(
      (host) => `oifname "wan" ip saddr ${lanPrefix}.${host} meta l4proto { tcp, udp } masquerade to :${sharedPorts}`,
    )
  return [...later, 'oifname "wan" masquerade']
}

/**
 * A full cone notes each mapping after the translation, and leads whoever comes to that port to the machine behind it.
 */
function openMappings(): readonly string[] {
  const map = ['type inet_service : ipv4_addr . inet_service', 'flags dynamic, timeout', `timeout ${mappingTimeout}`]
  const inner = 'ct original ip saddr . ct original proto-src'
  const notes = protocols.map(
    (name) =>
      `oifname "wan" meta l4proto ${name} ct direction original update @${name}_mappings { ${name} sport : ${inner} }`,
  )
  const leads = protocols.map(
    (name) => `iifname "wan" fib daddr type local dnat ip to ${name} dport map @${name}_mappings`,
  )
  return [
    ...protocols.flatMap((name) => block(`map ${name}_mappings`, map)),
    ...chain('note', 'filter hook postrouting priority srcnat + 1', notes),
    ...chain('lead', 'nat hook prerouting priority dstnat', leads),
  ]
}

/** All rules of the router of `home`. */
export function homeRouterRules(networks: Networks, home: number): string {
  const { kind } = homeOf(networks, home)
  const hosts = hostsIn(networks, home)
  const managed = hosts.map(
    (host) => `iifname "manage" ip daddr ${managementPrefix}.${home}.${host} dnat to ${lanPrefix}.${host}`,
  )
  // A packet that the router accepts becomes a flow, which takes the port from the machine that wants to answer it.
  const unasked = kind === 'careless' ? [] : ['iifname "wan" ct state new drop']
  return table([
    ...(kind === 'cone' ? openMappings() : []),
    ...chain('manage', 'nat hook prerouting priority dstnat', managed),
    ...chain('translate', 'nat hook postrouting priority srcnat', [
      ...translation(kind, hosts),
      'iifname "manage" masquerade',
    ]),
    ...chain('arrive', 'filter hook input priority filter', unasked),
    ...chain('across', 'filter hook forward priority filter; policy drop', [
      ...(kind === 'no-udp' ? ['oifname "wan" meta l4proto udp drop'] : []),
      'iifname "lan" oifname "lan" accept',
      'ct state established,related accept',
      'ct status dnat accept',
      'iifname "lan" oifname "wan" ct state new accept',
    ]),
  ])
}

/**
 * The router in the middle: the host sees its address alone, and what is meant for a home's LAN does not reach a real
 * one of that range.
 */
export function middleRouterRules(): string {
  return table([
    ...chain('translate', 'nat hook postrouting priority srcnat', ['oifname "host0" masquerade']),
    ...chain('refuse', 'filter hook prerouting priority raw', [
      `iifname != "manage*" ip daddr { ${lanPrefix}.0/24, ${managementPrefix}.0.0/16 } drop`,
    ]),
  ])
}
