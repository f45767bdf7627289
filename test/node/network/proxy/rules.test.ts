// The rules as text: loaded by nft itself in a network namespace of their own, and changed by a few elements only.
import { doesNotMatch, equal, match, ok } from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import * as fc from 'fast-check'
import type { Rule } from '../../../../node/network/proxy/model.ts'
import { change, chainsOf, elementsOf, slotsFor, wholeTable } from '../../../../node/network/proxy/rules.ts'

const rule = (address: string, port: number, backends: readonly string[], stickySeconds?: number): Rule => ({
  frontend: { address, protocol: 'tcp', port },
  backends: backends.map((b) => ({ address: b, port: 8080 })),
  stickySeconds,
})

const context = { family: 'IPv4' as const, podCidr: '10.244.1.0/24', clusterCidr: '10.244.0.0/16', outside: 'eth0' }

/** Loads scripts one after the other in a fresh network namespace and answers the last `nft list table`. */
function load(...scripts: readonly string[]): string {
  const parts = scripts.map((script, i) => `nft -f - <<'NFT${i}' || exit 1\n${script}\nNFT${i}\n`).join('')
  const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
  const result = spawnSync('unshare', [...user, '--net', 'sh', '-c', `${parts}nft list ruleset`], { encoding: 'utf8' })
  equal(result.stderr, '')
  return result.stdout
}

describe('network / proxy / rules', () => {
  it('nft takes the whole table, and one chain serves every Service with as many endpoints', () => {
    const elements = elementsOf([rule('10.96.0.80', 80, ['10.244.1.2', '10.244.2.2']), rule('10.96.0.81', 80, ['10.244.1.3', '10.244.2.3']), rule('node', 30080, ['10.244.1.2', '10.244.2.2'])])
    equal(chainsOf(elements).size, 2)
    const listed = load(wholeTable(context, elements))
    match(listed, /10\.96\.0\.80 \. tcp \. 80 : goto sr2/)
    match(listed, /10\.96\.0\.81 \. tcp \. 80 \. 0x00000001 : 10\.244\.2\.3 \. 8080/)
    match(listed, /tcp \. 30080 : goto nr2/)
  })
  it('a change touches its own elements and ends where a fresh load would', () => {
    const before = elementsOf([rule('10.96.0.80', 80, ['10.244.1.2', '10.244.2.2', '10.244.3.2']), rule('10.96.0.9', 53, [])])
    const after = elementsOf([rule('10.96.0.80', 80, ['10.244.1.2', '10.244.3.2']), rule('10.96.0.9', 53, ['10.244.1.9'], 600)])
    const script = change(before, after, chainsOf(before))
    ok(script.split('\n').filter((line) => line.includes(' element ')).length < 8, script)
    const sorted = (text: string): string => [...text.matchAll(/[\d.]+ \. tcp \. \d+[^,}]*/g)].map((m) => m[0].trim()).sort().join('\n')
    equal(sorted(load(wholeTable(context, before), script)), sorted(load(wholeTable(context, after))))
  })
  it('packets from fenced addresses are dropped, of tracked connections as well, and no longer than they are fenced', () => {
    const fenced = elementsOf([], ['10.244.2.7', '10.244.2.8'])
    match(load(wholeTable(context, fenced)), /elements = \{ 10\.244\.2\.7, 10\.244\.2\.8 \}[^]*type filter hook prerouting priority mangle; policy accept;\s+ip saddr @fenced drop/)
    ok(!load(wholeTable(context, fenced), change(fenced, elementsOf([]), chainsOf(fenced))).includes('10.244.2.7'))
  })
  it('no change, no command', () => {
    const elements = elementsOf([rule('10.96.0.80', 80, ['10.244.1.2'])])
    equal(change(elements, elements, chainsOf(elements)), '')
  })
  it('every slot has a backend, and up to 64 endpoints get one slot each', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 5000 }), (count) => {
        const slots = slotsFor(count)
        ok(slots <= 4096 && (count > 64 || slots === count) && (count > 4096 || slots >= count))
      }),
    )
  })
  it('only admitted clients reach a limited address, also when nobody is', () => {
    const open = rule('10.0.0.7', 80, ['10.244.1.2'])
    const before = elementsOf([{ ...open, sources: ['10.1.0.0-10.1.0.255', '10.2.0.1'] }])
    const listed = load(wholeTable(context, before))
    match(listed, /set admitted_tcp \{[^}]*10\.0\.0\.7 \. 80 \. 10\.1\.0\.0\/24/)
    match(listed, /set admitted_tcp \{[^}]*10\.0\.0\.7 \. 80 \. 10\.2\.0\.1/)
    const nobody = elementsOf([{ ...open, sources: [] }])
    match(load(wholeTable(context, before), change(before, nobody, chainsOf(before))), /set limited \{[^}]*elements = \{ 10\.0\.0\.7 \. tcp \. 80 \}[^]*set admitted_tcp \{\s+type[^\n]*\n\s+flags interval\s+\}/)
  })
  it('a client outside gets through to a limited address only from a range of that protocol', () => {
    const tcp = { ...rule('10.0.0.7', 80, ['10.244.1.2']), sources: ['10.1.0.0-10.1.0.9'] }
    const udp = { ...tcp, frontend: { ...tcp.frontend, protocol: 'udp' as const }, sources: ['10.1.0.20'] }
    const script = `set -e
      cat | nft -f -
      unshare --net sleep 60 & outside=$!
      until [ "$(readlink /proc/$outside/ns/net)" != "$(readlink /proc/self/ns/net)" ]; do sleep 0.01; done
      ip link add eth0 type veth peer name eth0 netns $outside
      ip address add 10.1.0.1/24 dev eth0; ip address add 10.244.1.2/32 dev eth0; ip link set eth0 up
      nsenter -t $outside -n sh -ec 'ip address add 10.1.0.5/24 dev eth0; ip address add 10.1.0.20/24 dev eth0; ip link set eth0 up; ip route add default via 10.1.0.1'
      socat TCP-LISTEN:8080,fork SYSTEM:'echo $SOCAT_PEERADDR' &
      until ss -ltn | grep -q 8080; do sleep 0.01; done
      for from in 10.1.0.20 10.1.0.5; do nsenter -t $outside -n socat -u TCP:10.0.0.7:80,bind=$from,connect-timeout=1 - 2> /dev/null || echo dropped; done`
    const { stdout, stderr } = spawnSync('unshare', ['--user', '--map-root-user', '--net', '--pid', '--fork', '--mount-proc', 'sh', '-c', script], { input: wholeTable(context, elementsOf([tcp, udp])), encoding: 'utf8' })
    equal(stderr, '')
    equal(stdout, 'dropped\n10.1.0.5\n')
  })
  for (const family of ['IPv4', 'IPv6'] as const) {
    it(`asks the kernel to swap no more bytes than a value has, which Linux 7.3 refuses: ${family}`, () => {
      const [address, backend, podCidr] = family === 'IPv4' ? ['10.0.0.7', '10.244.1.2', '10.244.1.0/24'] : ['fd00::7', 'fd00:1::2', 'fd00:1::/64']
      const rules = [{ ...rule(address, 80, [backend], 600), sources: [backend] }, rule(address, 81, [backend])]
      const input = wholeTable({ ...context, family, podCidr, clusterCidr: podCidr }, elementsOf(rules, [], family))
      const { stdout, stderr } = spawnSync('unshare', ['--user', '--map-root-user', '--net', 'sh', '-c', 'cat | nft --debug=netlink -f -'], { input, encoding: 'utf8' })
      equal(stderr, '')
      match(stdout, /lookup reg \d+ set admitted_udp/)
      doesNotMatch(stdout, /hton\(reg \d+, 2, 1\)/)
    })
  }
  for (const stickySeconds of [undefined, 600]) {
    it(`frontends for clients inside are for those alone, ${stickySeconds === undefined ? 'at random' : 'with affinity'}`, () => {
      const everybody = [rule('192.0.2.80', 80, ['10.244.1.3'], stickySeconds), rule('node', 30080, ['10.244.1.3'], stickySeconds)]
      const inside = everybody.map((one): Rule => ({ ...one, frontend: { ...one.frontend, inside: true }, backends: [{ address: '10.244.1.2', port: 8080 }] }))
      const ask = (port: number): string => `exec 3<>/dev/tcp/192.0.2.80/${port}; read answer <&3; echo $answer; exec 3>&-`
      // The client outside is a namespace behind a cable.
      const script = `ip link set lo up; for n in 2 3; do ip addr add 10.244.1.$n/32 dev lo; socat TCP-LISTEN:8080,bind=10.244.1.$n,fork,reuseaddr SYSTEM:"echo $n" & done
unshare --net sh -c 'until ip addr add 192.0.2.9/24 dev cable 2> /dev/null; do sleep 0.01; done; ip link set cable up; exec sleep 10' & client=$!
until [ "$(readlink /proc/$client/ns/net)" != "$(readlink /proc/self/ns/net)" ]; do sleep 0.01; done
ip link add here type veth peer name cable netns $client
ip addr add 192.0.2.1/24 dev here; ip addr add 192.0.2.80/32 dev here; ip link set here up
nft -f - <<'NFT' || exit 1
${wholeTable(context, elementsOf([...everybody, ...inside]))}
NFT
until [ "$(ss -ltn | grep -c :8080)" = 2 ]; do sleep 0.01; done
${ask(80)}; ${ask(30080)}
nsenter --net=/proc/$client/ns/net bash -c 'until (exec 3<>/dev/tcp/192.0.2.80/80) 2> /dev/null; do sleep 0.01; done; ${ask(80)}; ${ask(30080)}'
`
      const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
      const result = spawnSync('unshare', [...user, '--net', '--pid', '--fork', '--kill-child', '--mount-proc', 'bash', '-c', script], { encoding: 'utf8', timeout: 10_000, killSignal: 'SIGKILL' })
      equal(result.stdout, '2\n2\n3\n3\n', result.stderr)
    })
  }
  it('masquerades clients outside on their way to another machine, and not to a port that Docker publishes', () => {
    // The client is the other machine as well; the container has a cable of its own.
    const script = `ip link set lo up; echo 1 > /proc/sys/net/ipv4/ip_forward
there() { who=$1; shift; nsenter --net=/proc/$who/ns/net "$@"; }
unshare --net sleep 10 & client=$!; unshare --net sleep 10 & container=$!
for one in $client $container; do until [ "$(readlink /proc/$one/ns/net)" != "$(readlink /proc/self/ns/net)" ]; do sleep 0.01; done; done
ip link add eth0 type veth peer name cable netns $client; ip link add docker0 type veth peer name cable netns $container
ip addr add 192.0.2.1/24 dev eth0; ip addr add 172.17.0.1/16 dev docker0; ip link set eth0 up; ip link set docker0 up
there $client ip addr add 192.0.2.9/24 dev cable; there $client ip addr add 192.0.2.8/24 dev cable; there $container ip addr add 172.17.0.2/16 dev cable
for one in $client $container; do there $one ip link set lo up; there $one ip link set cable up; there $one socat TCP-LISTEN:80,fork,reuseaddr SYSTEM:'echo $SOCAT_PEERADDR' & done
there $container ip route add default via 172.17.0.1
nft -f - <<'NFT' || exit 1
${wholeTable(context, elementsOf([{ ...rule('node', 30080, []), backends: [{ address: '192.0.2.8', port: 80 }] }]))}
table ip docker { chain prerouting { type nat hook prerouting priority dstnat; tcp dport 8080 dnat to 172.17.0.2:80; }; }
NFT
for port in 30080 8080; do there $client bash -c "until (exec 3<>/dev/tcp/192.0.2.1/$port) 2> /dev/null; do sleep 0.01; done; exec 3<>/dev/tcp/192.0.2.1/$port; read answer <&3; echo \\$answer"; done
`
    const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
    const result = spawnSync('unshare', [...user, '--net', '--pid', '--fork', '--kill-child', '--mount-proc', 'bash', '-c', script], { encoding: 'utf8', timeout: 10_000, killSignal: 'SIGKILL' })
    equal(result.stdout, '192.0.2.1\n192.0.2.9\n', result.stderr)
  })
  it('IPv6 has a table of its own, with only what is its own', () => {
    const rules = [rule('10.96.0.80', 80, ['10.244.1.2']), rule('fd00:10:96::80', 80, ['fd00:10:244:1::2', 'fd00:10:244:2::2']), rule('node', 30080, ['10.244.1.2']), rule('node6', 30080, ['fd00:10:244:1::2'], 600)]
    const six = { ...context, family: 'IPv6' as const, podCidr: 'fd00:10:244:1::/64', clusterCidr: 'fd00:10:244::/48' }
    const limited = { ...rule('fd00::7', 80, ['fd00:10:244:1::2'], 600), sources: ['fd01::-fd01::ffff'] }
    const elements = elementsOf([...rules, limited], ['10.244.1.9', 'fd00:10:244:2::9'], 'IPv6')
    const listed = load(wholeTable(context, elementsOf(rules)), wholeTable(six, elements), change(elements, elementsOf(rules, [], 'IPv6'), chainsOf(elements), 'IPv6'))
    const [, ipv4 = '', ipv6 = ''] = listed.split(/^table /m)
    match(ipv4, /^ip shoal[^]*10\.96\.0\.80 \. tcp \. 80 : goto sr1[^]*tcp \. 30080 : goto nr1/)
    match(ipv6, /^ip6 shoal[^]*fd00:10:96::80 \. tcp \. 80 : goto sr2[^]*tcp \. 30080 : goto nh1t600/)
    ok(!ipv4.includes('fd00:10:96') && !ipv6.includes('10.96.0.80') && !ipv6.includes('fd00::7') && !ipv6.includes('fd00:10:244:2::9'))
  })
  it('a client over IPv6 comes back to its endpoint while others come', () => {
    const backends = ['fd00:10:244:1::2', 'fd00:10:244:1::3', 'fd00:10:244:1::4', 'fd00:10:244:1::5']
    const context6 = { ...context, family: 'IPv6' as const, podCidr: 'fd00:10:244:1::/64', clusterCidr: 'fd00:10:244::/48' }
    const [one, all] = [1, 4].map((count) => elementsOf([rule('fd00:10:96::80', 80, backends.slice(0, count), 600), rule('fd00:10:96::81', 80, backends.slice(0, count))], [], 'IPv6'))
    const ask = 'exec 3<>/dev/tcp/fd00:10:96::80/80; read answer <&3; echo $answer; exec 3>&-'
    const script = `ip link set lo up; ip addr add fd00:10:96::80/128 dev lo nodad
for n in 2 3 4 5; do ip addr add fd00:10:244:1::$n/128 dev lo nodad; socat TCP6-LISTEN:8080,bind=[fd00:10:244:1::$n],fork,reuseaddr SYSTEM:"echo $n" & done
until [ "$(ss -ltn | grep -c :8080)" = 4 ]; do sleep 0.01; done
nft -f - <<'NFT' || exit 1
${wholeTable(context6, one ?? new Map())}
NFT
${ask}
nft -f - <<'NFT' || exit 1
${change(one ?? new Map(), all ?? new Map(), chainsOf(one ?? new Map()), 'IPv6')}
NFT
${ask}; ${ask}; ${ask}
`
    const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
    const result = spawnSync('unshare', [...user, '--net', '--pid', '--fork', '--kill-child', '--mount-proc', 'bash', '-c', script], { encoding: 'utf8', timeout: 10_000, killSignal: 'SIGKILL' })
    equal(result.stdout, '2\n2\n2\n2\n', result.stderr)
  })
  it('a Service without endpoints is refused instead of led nowhere', () => {
    match(load(wholeTable(context, elementsOf([rule('10.96.0.80', 80, []), rule('node', 30081, [])]))), /elements = \{ 10\.96\.0\.80 \. tcp \. 80 \}/)
  })
})
