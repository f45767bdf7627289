// Which chains of other programs keep Pods' packets, and what opens them.
import { deepEqual } from 'node:assert/strict'
import { isClosed, readIptables, readNftTable, type Table } from '../../../../node/network/firewall/chains.ts'
import { foreignChains, missingIn, openingCommand, openings } from '../../../../node/network/firewall/plan.ts'

const wanted = openings({ family: 'IPv4', clusterCidr: '10.244.0.0/16', dnsAddress: '10.96.0.10' }, 'shoal0')
const input = { family: 'ip', table: 'filter', name: 'INPUT', hook: 'input' } as const
const chain = (head: string, ...rules: readonly string[]): Table =>
  readNftTable(
    `table ip filter {\n\tchain INPUT {\n\t\ttype filter hook input priority filter; ${head}\n${rules.map((rule) => `\t\t${rule}\n`).join('')}\t}\n}\n`,
  )

describe('network / firewall / plan', () => {
  it('looks at what others let in and forward, and at nothing of its own', () => {
    const listed = `table ip shoal {\n\tchain filter_input {\n\t\ttype filter hook input priority filter; policy accept;\n\t}\n}
table ip filter {\n\tchain INPUT {\n\t\ttype filter hook input priority filter; policy drop;\n\t}\n\tchain ufw-user-input {\n\t}\n\tchain OUTPUT {\n\t\ttype filter hook output priority filter; policy accept;\n\t}\n}
table inet firewalld {\n\tchain nat_PREROUTING {\n\t\ttype nat hook prerouting priority dstnat + 10; policy accept;\n\t}\n\tchain filter_FORWARD {\n\t\ttype filter hook forward priority filter + 10; policy accept;\n\t}\n}\n`
    deepEqual(foreignChains(listed), [
      input,
      { family: 'inet', table: 'firewalld', name: 'filter_FORWARD', hook: 'forward' },
    ])
  })

  it('takes a chain once that nft has listed many times', () => {
    const repeated = '\tchain INPUT {\n\t\ttype filter hook input priority filter; policy drop;\n\t}\n'.repeat(11)
    deepEqual(foreignChains(`table ip filter {\n${repeated}}\n`), [input])
  })

  it('a chain is closed by its policy, or by a rule for everything', () => {
    deepEqual(
      [
        chain('policy drop;'),
        chain('policy accept;', 'ct state established accept', 'reject with icmpx admin-prohibited'),
        chain('policy accept;', 'log prefix "gone: " counter packets 0 bytes 0 drop'),
        chain('policy accept;'),
        chain('policy accept;', 'ip saddr 192.0.2.1 drop'),
        chain('policy accept;', 'reject', 'jump more'),
      ].map((table) => isClosed(table, 'INPUT')),
      [true, true, true, false, false, true],
    )
  })

  it('opens what is closed and not yet open, in whatever order iptables has written it down', () => {
    const [opening, forClients] = missingIn(input, chain('policy drop;'), wanted)
    deepEqual(forClients?.matches, ['iifname "shoal*"', 'udp dport 7449'])
    deepEqual(
      opening === undefined ? undefined : openingCommand(input, opening),
      'insert rule ip filter INPUT iifname "shoal0" ip daddr 10.96.0.10 counter accept',
    )
    for (const rule of ['iifname "shoal0" ip daddr 10.96.0.10', 'ip daddr 10.96.0.10 iifname "shoal0"'])
      deepEqual(missingIn(input, chain('policy drop;', `${rule} counter packets 3 bytes 9 accept`), wanted), [
        forClients,
      ])
    deepEqual(
      missingIn(
        input,
        chain('policy drop;', 'iifname "shoal0" ip daddr 10.96.0.10 tcp dport 53 counter packets 0 bytes 0 accept'),
        wanted,
      ).length,
      2,
    )
    deepEqual(missingIn({ ...input, family: 'ip6' }, chain('policy drop;'), wanted), [])
  })

  for (const [rule, closes] of [
    ['counter packets 0 bytes 0 xt target "REJECT"', true],
    ['counter packets 0 bytes 0 # xt_REJECT # handle 7', true],
    ['xt match "comment" counter packets 0 bytes 0 drop', true],
    ['drop comment "accept nothing else"', true],
    ['ct state { invalid, new } reject', true],
    ['meta l4proto udp reject', true],
    ['ct state invalid drop', false],
    ['ct state != new drop', false],
    ['log prefix "would drop "', false],
    ['limit rate over 10/second drop', false],
    ['meta l4proto tcp tcp dport 23 drop', false],
  ] as const) {
    it(`${rule} ${closes ? 'closes' : 'does not close'} a chain`, () => {
      deepEqual(isClosed(chain('policy accept;', rule, 'tcp dport 80 accept'), 'INPUT'), closes)
    })
  }

  it('leaves a chain alone that accepts everything first, or only jumps to a filter', () => {
    deepEqual(missingIn(input, chain('policy drop;', 'accept', 'drop'), wanted), [])
    const limited =
      '-P INPUT ACCEPT\n-N rate\n-A INPUT -j rate\n-A rate -m limit --limit 9/sec -j RETURN\n-A rate -j DROP'
    deepEqual(missingIn(input, readIptables(limited), wanted), [])
  })

  for (const [iptables, nft, closes] of [
    ['-m conntrack --ctstate RELATED,ESTABLISHED', 'ct state established,related', true],
    ['-s 192.0.2.0/24 -m comment --comment "new office"', 'ip saddr 192.0.2.0/24', true],
    ['-p tcp -m tcp --dport 22', 'tcp dport 22', true],
    ['-i lo', 'iif "lo"', true],
    ['-i shoal0', 'iifname "shoal0"', false],
    ['! -i eth0', 'iifname != "eth0"', false],
    ['-m addrtype --dst-type LOCAL', 'fib daddr type local', false],
    ['-m conntrack --ctstate NEW,ESTABLISHED', 'ct state established,new', false],
    ['-m hashlimit --hashlimit-upto 9/sec', 'add @rates { ip saddr limit rate 9/second }', false],
  ] as const) {
    it(`a subchain that returns ${nft} and drops the rest ${closes ? 'closes' : 'does not close'} a chain`, () => {
      const tables = [
        readIptables(`-P INPUT ACCEPT\n-N sub\n-A INPUT -j sub\n-A sub ${iptables} -j RETURN\n-A sub -j DROP`),
        readNftTable(`\tchain INPUT {\n\t\tjump sub\n\t}\n\tchain sub {\n\t\t${nft} return\n\t\tdrop\n\t}\n`),
      ]
      for (const table of tables) deepEqual(isClosed(table, 'INPUT'), closes)
    })
  }

  it('reads the older iptables as well', () => {
    const missingInLegacy = (listed: string) =>
      missingIn({ ...input, name: 'FORWARD', hook: 'forward' }, readIptables(listed), wanted)
    deepEqual(
      missingInLegacy('-P FORWARD DROP\n-A FORWARD -s 10.244.0.0/16 -i shoal+ -j ACCEPT\n').map(({ options }) =>
        options.join(' '),
      ),
      [
        '-d 10.244.0.0/16 -m conntrack --ctstate DNAT',
        '-d 10.244.0.0/16 -i shoal+',
        '-d 10.244.0.0/16 -m conntrack --ctstate RELATED,ESTABLISHED',
      ],
    )
    deepEqual(
      missingInLegacy('-P FORWARD ACCEPT\n-A FORWARD -j REJECT --reject-with icmp-port-unreachable\n').length,
      4,
    )
    deepEqual(missingInLegacy('-P FORWARD ACCEPT\n-A FORWARD -s 192.0.2.1/32 -j DROP\n'), [])
  })
})
