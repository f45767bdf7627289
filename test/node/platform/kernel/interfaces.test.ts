// Which interfaces a machine has: the same as Node says, without asking the kernel each time.
import { deepEqual, equal } from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { type Interfaces, interfacesNow } from '../../../../node/platform/kernel/interfaces.ts'

const source = join(import.meta.dirname, '../../../../node/platform/kernel/interfaces.ts')

/** Runs a script on a machine of its own with one interface, which has an address and no cable yet; what it answers. */
function onMachine(script: string): unknown {
  const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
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
    import os, { networkInterfaces } from 'node:os'
    import { followInterfaces, keepInterfaces, keptInterfaces } from '${source}'
    import { NetlinkSocket } from '${join(source, '../netlink-socket.ts')}'
    const ip = (words) => execFileSync('ip', words.split(' '))
    const add = (address, device = 'lan') => ip('addr add ' + address + ' dev ' + device)
    let asked = 0
    const ask = () => {
      asked++
      return networkInterfaces()
    }
    ip('link add lan type veth peer name cable')
    ip('link set lan up')
    add('192.0.2.7/24')
    ${script}
  `,
    ],
    { encoding: 'utf8' },
  )
  equal(stderr, '')
  return JSON.parse(stdout)
}

describe('platform / interfaces', () => {
  it('are those that Node knows', () => {
    const short = (interfaces: Interfaces) =>
      Object.entries(interfaces).map(([name, addresses]) => [
        name,
        addresses?.map(({ address, family, cidr, internal, scopeid }) => ({
          address,
          family,
          cidr,
          internal,
          scopeid,
        })),
      ])
    deepEqual(short(interfacesNow()), short(networkInterfaces()))
  })

  it('are asked for after an address has come or gone, and not while Pods come and go', () => {
    deepEqual(
      onMachine(`
      ip('link set cable up')
      const now = keptInterfaces(ask)
      const seen = []
      const look = () => seen.push([asked, now().lan?.map(({ address }) => address).filter((address) => !address.includes(':')).join() ?? ''])
      look()
      ip('link add pod type veth peer name eth0')
      ip('link set pod up')
      look()
      add('203.0.113.80/32')
      look()
      ip('addr del 203.0.113.80/32 dev lan')
      look()
      ip('addr flush dev lan')
      add('192.0.2.7 peer 192.0.2.9', 'cable')
      look()
      console.log(JSON.stringify([seen, now().cable?.[0]?.address]))
    `),
      [
        [
          [0, '192.0.2.7'],
          [1, '192.0.2.7'],
          [1, '192.0.2.7,203.0.113.80'],
          [2, '192.0.2.7'],
          [3, ''],
        ],
        '192.0.2.7',
      ],
    )
  })

  it('a cable that is put in changes no address; another process asks then, and says the same as Node', () => {
    deepEqual(
      onMachine(`
      const now = keptInterfaces(ask, 0)
      const before = Object.keys(now())
      ip('link set cable up')
      ip('link set lo up')
      const asks = setInterval(() => {
        if (now().lan === undefined) return
        clearInterval(asks)
        const short = (interfaces) => Object.entries(interfaces).map(([name, all]) => [name, all.map(({ address, family, cidr, internal, scopeid }) => [address, family, cidr, internal, scopeid]).sort()])
        console.log(JSON.stringify([before, JSON.stringify(short(now())) === JSON.stringify(short(networkInterfaces()))]))
      }, 50)
    `),
      [[], true],
    )
  })

  describe('with notifications', () => {
    /** `readsAfter(ms)` moves the time, asks, and says whether the tables were read. */
    const following = (protocol: number, script: string): unknown =>
      onMachine(`
      const { default: fs } = await import('node:fs')
      const { mock } = await import('node:test')
      const opened = mock.method(fs, 'openSync').mock
      ;(await import('node:module')).syncBuiltinESMExports()
      let nowMs = 0
      mock.method(performance, 'now', () => nowMs)
      // IPv6 would announce addresses of its own at any time.
      for (const device of ['lan', 'cable']) ip('link set ' + device + ' addrgenmode none')
      ip('addr add 198.51.100.7/24 dev cable')
      const now = keptInterfaces(ask, Infinity)
      const readsAfter = (ms) => {
        nowMs += ms
        opened.resetCalls()
        now()
        return opened.callCount() > 0
      }
      const unfollow = followInterfaces(new NetlinkSocket(${protocol}))
      readsAfter(2000)
      ${script}
    `)

    it('the tables rest, but for once a minute, and until the following ends', () => {
      const script = `
        const reads = [1000, 58000, 1000, 1000].map(readsAfter)
        unfollow()
        console.log(JSON.stringify([...reads, readsAfter(1000)]))`
      deepEqual(following(0, script), [false, false, true, false, true])
    })

    it('the next question knows of an address, a gateway of DHCP, and a change among too many', () => {
      const script = `
        const isNoticed = (change) => {
          for (const ms of [0, 2000]) readsAfter(ms)
          const before = asked
          change()
          now()
          return asked > before
        }
        const many = Array.from({ length: 2000 }, (_, n) => 'route add 192.0.2.0/25 dev lan table 9 metric ' + n)
        const flood = () => execFileSync('ip', ['-batch', '-'], { input: many.join('\\n') })
        console.log(JSON.stringify([
          () => add('203.0.113.80/32'),
          () => ip('route add default via 192.0.2.1 proto dhcp'),
          () => ip('route replace default via 192.0.2.2 proto dhcp'),
          () => [flood(), add('203.0.113.81/32')],
          () => ip('link set lan down'),
        ].map(isNoticed)))`
      deepEqual(following(0, script), [true, true, true, true, true])
    })

    it('the tables are read at each question if the kernel gives no socket', () => {
      const noProtocol = 99
      deepEqual(following(noProtocol, 'console.log(JSON.stringify([1000, 1000].map(readsAfter)))'), [true, true])
    })
  })

  it('libp2p gets the kept answer', () => {
    deepEqual(
      onMachine(`
      const { getThinWaistAddresses } = await import('${import.meta.resolve('@libp2p/utils')}')
      const { multiaddr } = await import('${import.meta.resolve('@multiformats/multiaddr')}')
      keepInterfaces()
      os.networkInterfaces().kept = [{ family: 'IPv4', address: '192.0.2.7' }]
      console.log(JSON.stringify(getThinWaistAddresses(multiaddr('/ip4/0.0.0.0/tcp/1'))))
    `),
      ['/ip4/192.0.2.7/tcp/1'],
    )
  })
})
