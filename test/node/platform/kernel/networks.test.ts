// The networks of a machine, as a real kernel tells them in a network namespace of the test's own.
import { deepEqual, equal } from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'

const source = join(import.meta.dirname, '../../../../node/platform/kernel/networks.ts')

/** What is listed after these commands of `ip`, sorted. `prelude` runs just before the question. */
function listedAfter(commands: readonly string[], prelude = ''): readonly string[] {
  const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
  const all = [
    'link set lo up',
    'link add lan type veth peer name cable',
    'link set lan up',
    'link set cable up',
    ...commands,
  ]
  const { stdout, stderr } = spawnSync(
    'unshare',
    [
      ...user,
      '--net',
      process.execPath,
      '--input-type=module',
      '-e',
      `
    import { execFileSync } from 'node:child_process'
    import { machineNetworks } from '${source}'
    execFileSync('ip', ['-batch', '-'], { input: ${JSON.stringify(`${all.join('\n')}\n`)} })
    ${prelude}
    for (const { device, cidr, isOnLink } of await machineNetworks()) console.log(device, cidr, isOnLink ? 'on link' : 'routed')
  `,
    ],
    { encoding: 'utf8' },
  )
  equal(stderr, '')
  return stdout
    .split('\n')
    .filter((line) => line !== '')
    .sort()
}

describe('platform / kernel / networks', function () {
  this.timeout(30_000)

  it('lists addresses and the routes of all tables', () => {
    const listed = listedAfter([
      'addr add 192.0.2.7/24 dev lan',
      'addr add 10.244.0.77/24 dev lan',
      'addr add 10.96.0.77/24 dev lan',
      'route add default via 192.0.2.1',
      'route add 10.5.0.0/16 dev lan',
      'route add 10.6.0.1 via 192.0.2.1 table 52',
      'link set cable arp off',
      'addr add 10.8.0.2 peer 10.8.0.1 dev cable',
      'route add 10.0.0.0/8 dev cable',
      'route add 0.0.0.0/1 dev lan',
    ])
    deepEqual(listed, [
      'cable 10.0.0.0/8 routed',
      'cable 10.8.0.1/32 on link',
      'cable 10.8.0.2/32 on link',
      'lan 0.0.0.0/0 routed',
      'lan 0.0.0.0/1 routed',
      'lan 10.244.0.77/24 on link',
      'lan 10.5.0.0/16 on link',
      'lan 10.6.0.1/32 routed',
      'lan 10.96.0.77/24 on link',
      'lan 192.0.2.7/24 on link',
    ])
  })

  it("leaves out what Shoal has made, but not a single address that is the machine's own", () => {
    const devices = ['shoal0', 'shoal.vx', 'shoal.wg'].flatMap((name, at) => [
      `link add ${name} type veth peer name end${at}`,
      `link set ${name} up`,
      `addr add 10.244.${at}.1/24 dev ${name}`,
      `route add 10.245.${at}.0/24 dev ${name}`,
    ])
    const own = [
      ...devices,
      'addr add 10.96.0.10/32 dev lo',
      'route add unreachable 10.244.0.0/14',
      'addr add 192.0.2.200/32 dev lan',
    ]
    deepEqual(listedAfter(['addr add 192.0.2.7/32 dev lan', ...own]), ['lan 192.0.2.7/32 on link'])
  })

  it('knows the addresses without the program ip', () => {
    const listed = listedAfter(
      ['addr add 192.0.2.7/24 dev lan', 'route add default via 192.0.2.1'],
      "process.env.PATH = '/nowhere'",
    )
    deepEqual(listed, ['lan 192.0.2.7/24 on link'])
  })
})
