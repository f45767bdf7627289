// Two Pods of one machine and a Service, in network namespaces with the kernel's bridge: who asks is seen as who he is,
// and a Pod reaches itself through its own Service.
import { deepEqual, doesNotMatch } from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { bridgedRules } from '../../../../node/network/overlay/bridged.ts'

const driver = join(import.meta.dirname, '../../../../node/network/proxy/nft-driver.ts')

const machine = `
import { execFileSync } from 'node:child_process'
import { NftDriver } from '${driver}'
const told = []
const driver = new NftDriver([{ family: 'IPv4', podCidr: '10.244.1.0/24', clusterCidr: '10.244.0.0/16', outside: 'lo' }], { warn: (text) => told.push(text), info: (text) => told.push(text) })
const service = (address, backend) => ({ frontend: { address, protocol: 'tcp', port: 80 }, backends: [{ address: backend, port: 8080 }], stickySeconds: undefined })
await driver.apply([service('10.96.0.2', '10.244.1.2'), service('10.96.0.3', '10.244.1.3')], [], ['10.244.1.2', '10.244.1.3'])
driver.close()
const [, first, second] = process.argv
const ask = (pod, address) => execFileSync('nsenter', ['--net=/proc/' + pod + '/ns/net', 'bash', '-c', 'exec 3<>/dev/tcp/' + address + '; read -t 5 answer <&3; echo $answer'], { encoding: 'utf8' }).trim()
process.stdout.write(JSON.stringify([ask(first, '10.96.0.3/80'), ask(second, '10.96.0.2/80'), ask(first, '10.244.1.3/8080'), ask(first, '10.96.0.2/80'), told]))
`

const shell = `ip link set lo up; echo 1 > /proc/sys/net/ipv4/ip_forward
ip link add shoal0 type bridge; ip addr add 10.244.1.1/24 dev shoal0; ip link set shoal0 up
pods=
for n in 2 3; do
  unshare --net sleep infinity & pod=$!; pods="$pods $pod"
  until [ "$(readlink /proc/$pod/ns/net)" != "$(readlink /proc/self/ns/net)" ]; do sleep 0.01; done
  ip link add pod$n type veth peer name eth0 netns $pod; ip link set pod$n master shoal0 up; ip link set pod$n type bridge_slave hairpin on
  there() { nsenter --net=/proc/$pod/ns/net "$@"; }
  there ip link set lo up; there ip addr add 10.244.1.$n/24 dev eth0; there ip link set eth0 up; there ip route add default via 10.244.1.1
  there socat TCP-LISTEN:8080,fork,reuseaddr SYSTEM:'echo $SOCAT_PEERADDR' &
  until there ss -ltn | grep -q :8080; do sleep 0.01; done
done
exec "$0" --input-type=module -e "$1" $pods`

function seen(path = process.env['PATH']): unknown {
  const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
  const { stdout, stderr } = spawnSync(
    'unshare',
    [
      ...user,
      '--net',
      '--pid',
      '--fork',
      '--kill-child',
      '--mount-proc',
      'bash',
      '-c',
      shell,
      process.execPath,
      machine,
    ],
    { encoding: 'utf8', timeout: 18_000, killSignal: 'SIGKILL', env: { ...process.env, PATH: path } },
  )
  return JSON.parse(stdout || JSON.stringify(stderr))
}

describe('network / overlay / bridged', () => {
  it('nft can read the rules, so that br_netfilter need not stand in for them', () => {
    const rules = bridgedRules(
      [
        { family: 'IPv4', podCidr: '10.244.1.0/24' },
        { family: 'IPv6', podCidr: 'fd00::/64' },
      ],
      '02:00:00:00:00:01',
    )
    const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
    // Whoever is not root may be refused by the kernel, which is another matter.
    doesNotMatch(
      spawnSync('unshare', [...user, '--net', 'nft', '-c', '-f', '-'], { input: rules, encoding: 'utf8' }).stderr,
      /parse|syntax/i,
    )
  })

  it('a Service sees the Pod that asks, also one of the same machine', () => {
    deepEqual(seen(), ['10.244.1.2', '10.244.1.3', '10.244.1.2', '10.244.1.1', []])
  })

  it('where the bridge may not hand packets over, the kernel shows them to the rules, or a Service sees the machine', () => {
    const folder = mkdtempSync(join(tmpdir(), 'shoal-bridged-'))
    try {
      const shown = existsSync('/proc/sys/net/bridge')
      writeFileSync(
        join(folder, 'nft'),
        `#!/bin/bash\nPATH=\${PATH#*:}\nif [ "$*" = "-f -" ]; then text=$(cat); case $text in *'table bridge'*) exit 1 ;; esac; exec nft -f - <<< "$text"; fi\nexec nft "$@"\n`,
        { mode: 0o755 },
      )
      deepEqual(seen(`${folder}:${process.env['PATH']}`), [
        ...(shown ? ['10.244.1.2', '10.244.1.3'] : ['10.244.1.1', '10.244.1.1']),
        '10.244.1.2',
        '10.244.1.1',
        shown ? [] : ['Services see this machine in the place of clients that are Pods on it'],
      ])
    } finally {
      rmSync(folder, { recursive: true })
    }
  })
})
