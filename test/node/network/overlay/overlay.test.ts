// The Pod network with the kernel's own devices, in a network namespace: what is there once a machine's Node has its
// Pod CIDR, and what becomes of it when machines come and go.
import { deepEqual, equal } from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { isIpv6On } from '../../../../node/platform/ipv6.ts'
import { skipBecause } from '../../../runner/skip.ts'

const zone = join(import.meta.dirname, '../../../../node')

const prelude = `
import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { Overlay } from '${zone}/network/overlay/overlay.ts'
import { VxlanBackend } from '${zone}/network/overlay/vxlan/vxlan.ts'
import { systemClock } from '${zone}/platform/clock.ts'
const errors = []
const logger = { error: (text, { error }) => errors.push(text + ': ' + error), warn: (text) => errors.push(text), info: () => {}, debug: () => {} }
const ip = (...args) => execFileSync('ip', args, { encoding: 'utf8' })
const routes = () => ip('route', 'show', 'dev', 'shoal.vx').trim().split('\\n').map((line) => line.trim())
const leadsTo = () => [...execFileSync('bridge', ['fdb', 'show', 'dev', 'shoal.vx'], { encoding: 'utf8' }).matchAll(/dst (\\S+)/g)].map((found) => found[1])
const node = (number) => ({ metadata: { name: 'm' + number }, spec: { podCIDR: '10.244.' + number + '.0/24' }, status: { addresses: [{ type: 'InternalIP', address: '192.0.2.' + number }] } })
let list = [node(1), node(2), node(3)]
let changed = () => {}
const nodes = { cache: { list: () => list }, onChange: (run) => { changed = run; return () => {} } }
const directory = process.argv[1]
const until = async (check) => { while (!check()) await new Promise((resolve) => setTimeout(resolve, 20)) }
// It looks whether all is well every few seconds; here sooner.
const real = systemClock()
const clock = { ...real, after: (ms, run) => real.after(Math.min(ms, 50), run) }
const outsides = []
const begin = async (families = ['IPv4'], more = {}) => {
  const folders = { cniDirectory: directory + '/cni', ipamDirectory: directory + '/ipam' }
  const deps = { nodes, backend: new VxlanBackend(), clock, logger, ready: ({ name }) => outsides.push(name) }
  new Overlay(deps, { nodeName: 'm1', address: '192.0.2.1', ...folders, ...more }).start(families)
  await until(() => outsides.length > 0)
}
const links = () => [...ip('-o', 'link').matchAll(/^\\d+: ([^:@]+)/gm)].map((found) => found[1]).sort()
`

/** What the script hands to `answer`, after it ran on a machine of its own at 192.0.2.1. */
function onMachine(script: string): unknown {
  const user = process.getuid?.() === 0 ? [] : ['--user', '--map-root-user']
  const directory = mkdtempSync(join(tmpdir(), 'shoal-overlay-'))
  const shell =
    'ip link set lo up; ip link add lan type veth peer name switch; ip addr add 192.0.2.1/24 dev lan; ip link set lan up; ip link set switch up; exec "$0" --input-type=module -e "$1" "$2"'
  const text = `${prelude}\nconst answer = (value) => { process.stdout.write(JSON.stringify(value)); process.exit() }\n${script}`
  try {
    const { stdout, stderr } = spawnSync(
      'unshare',
      [...user, '--net', 'sh', '-c', shell, process.execPath, text, directory],
      { encoding: 'utf8', timeout: 18_000, killSignal: 'SIGKILL' },
    )
    return JSON.parse(stdout || JSON.stringify(stderr))
  } finally {
    rmSync(directory, { recursive: true })
  }
}

describe('network / overlay', () => {
  it('has a route to Services that counts only without a default route, and restores it', () => {
    const devices = onMachine(`
      await begin(['IPv4'], { serviceCidr: '10.96.0.0/16' })
      const device = () => / dev (\\S+)/.exec(ip('route', 'get', '10.96.0.1'))[1]
      const alone = device()
      ip('route', 'flush', 'table', 'default')
      await until(() => ip('route', 'show', 'table', 'all').includes('10.96.0.0/16'))
      ip('route', 'add', 'default', 'via', '192.0.2.254')
      answer([alone, device()])
    `)
    deepEqual(devices, ['shoal0', 'lan'])
  })

  it('leads to the Pods of each other machine, and no more to those of one that left', () => {
    const after = onMachine(`
      await begin()
      const before = routes()
      list = [node(1), node(3)]
      changed({ kind: 'deleted', object: node(2), previous: node(2) })
      // The kernel is told of the way through the tunnel last.
      await until(() => leadsTo().length === 1)
      answer({ before, after: routes(), leadsTo: leadsTo(), forwards: readFileSync('/proc/sys/net/ipv4/ip_forward', 'utf8').trim(), errors })
    `)
    deepEqual(after, {
      before: ['10.244.2.0/24 via 10.244.2.0 onlink', '10.244.3.0/24 via 10.244.3.0 onlink'],
      after: ['10.244.3.0/24 via 10.244.3.0 onlink'],
      leadsTo: ['192.0.2.3'],
      forwards: '1',
      errors: [],
    })
  })

  it('a Node that gets another address is followed, and one whose status changes costs nothing', () => {
    const after = onMachine(`
      await begin()
      let listed = 0
      nodes.cache.list = () => { listed++; return list }
      changed({ kind: 'updated', object: { ...node(2), status: { ...node(2).status, phase: 'Running' } }, previous: node(2) })
      await new Promise(setImmediate)
      const forStatus = listed
      list = [node(1), { ...node(2), status: node(9).status }]
      changed({ kind: 'updated', object: list[1], previous: node(2) })
      await until(() => leadsTo().join() === '192.0.2.9')
      answer({ forStatus, errors })
    `)
    deepEqual(after, { forStatus: 0, errors: [] })
  })

  it('adds a route to IPv6 Services unless the machine has one', function () {
    if (!isIpv6On()) skipBecause(this, 'this machine has no IPv6')
    const lookUp = `
      await begin(['IPv4', 'IPv6'])
      answer(JSON.parse(ip('-json', 'route', 'get', 'fd00:10:96::7'))[0].dev)
    `
    equal(onMachine(lookUp), 'shoal0')
    equal(onMachine(`ip('-6', 'route', 'add', 'default', 'dev', 'lan')${lookUp}`), 'lan')
  })

  it('restores routes and a bridge that another program has removed', () => {
    const after = onMachine(`
      await begin()
      ip('route', 'flush', 'dev', 'shoal.vx')
      await until(() => routes().length === 2)
      for (const damage of ['route flush dev shoal0', 'addr flush dev shoal0', 'link set shoal0 down']) {
        ip(...damage.split(' '))
        await until(() => ip('route').includes('10.244.1.0/24 dev shoal0'))
      }
      answer(ip('route', 'get', '10.244.1.9').includes('dev shoal0 src 10.244.1.1'))
    `)
    equal(after, true)
  })

  it("restores the VXLAN device's routes, addresses and neighbours of both families", function () {
    if (!isIpv6On()) skipBecause(this, 'this machine has no IPv6')
    const warnings = onMachine(`
      await begin(['IPv4', 'IPv6'])
      const shown = (command) => ip(...command.split(' '), 'dev', 'shoal.vx').split('\\n')
        .filter((line) => !/fe80|ff0/.test(line))
      const state = () => ['-6 route show', '-o addr show', 'neigh show'].flatMap(shown).concat(leadsTo()).sort().join()
      const before = state()
      for (const damage of ['-6 route flush', '-6 addr flush', 'neigh del 10.244.2.0', 'link set down']) {
        // The kernel's notifications about neighbours are not followed, so another change brings the check forward.
        ip(...damage.split(' '), 'dev', 'shoal.vx')
        ip('addr', 'replace', '192.0.2.1/24', 'dev', 'lan')
        await until(() => state() === before)
      }
      answer(errors.filter((text) => !text.includes('making it again')))
    `)
    deepEqual(warnings, [])
  })

  it('Pods get addresses of this machine and packets that fit into the tunnel', () => {
    const told = onMachine(`
      await begin()
      const { plugins: [plugin] } = JSON.parse(readFileSync(directory + '/cni/10-shoal.conflist', 'utf8'))
      answer([plugin.mtu, plugin.ipam.ranges[0][0].subnet])
    `)
    equal(JSON.stringify(told), '[1450,"10.244.1.0/24"]')
  })

  // What an earlier version has told the plug-ins.
  const earlier = `
    mkdirSync(directory + '/cni')
    writeFileSync(directory + '/cni/10-shoal.conflist', JSON.stringify({ plugins: [{ type: 'bridge', bridge: 'cni0', ipam: { ranges: [[{ subnet: '10.244.1.0/24' }]] } }] }, null, 2))
  `
  const bridge = (address: string): string => `
    ip('link', 'add', 'cni0', 'type', 'bridge')
    ip('addr', 'add', '${address}', 'dev', 'cni0')
    ip('link', 'set', 'cni0', 'up')
  `

  // Kernels before 6.2 do not rename what is up.
  const olderKernel = `
    writeFileSync(directory + '/ip', '#!/bin/sh\\nif [ "$1 $2 $4" = "link set name" ] && PATH=$REST ip link show "$3" | grep -q "[<,]UP[,>]"; then exit 2; fi\\nPATH=$REST exec ip "$@"\\n', { mode: 0o755 })
    process.env.REST = process.env.PATH
    process.env.PATH = directory + ':' + process.env.PATH
  `

  for (const [kernel, prepared] of [
    ['this', ''],
    ['an older', olderKernel],
  ]) {
    it(`a bridge of an earlier version takes the new name, and its Pods stay on it, with ${kernel} kernel`, () => {
      deepEqual(
        onMachine(`
        ${earlier}${bridge('10.244.1.1/24')}${prepared}
        if (${isIpv6On()}) ip('addr', 'add', 'fd00:10:244:1::1/64', 'dev', 'cni0', 'nodad')
        ip('link', 'add', 'pod', 'type', 'veth', 'peer', 'name', 'eth0')
        ip('link', 'set', 'pod', 'master', 'cni0', 'up')
        const looks = (name) => [/ link.ether (\\S+)/.exec(ip('-o', 'link', 'show', 'dev', name))[1], ...[...ip('-o', 'addr', 'show', 'dev', name).matchAll(/ inet6? (\\S+) .*scope global/g)].map((found) => found[1])].join(' ')
        const before = looks('cni0')
        await begin()
        answer([looks('shoal0') === before, links().includes('cni0'), ip('-o', 'link', 'show', 'dev', 'pod').includes('master shoal0'), ip('route', 'get', '10.244.1.9').includes('dev shoal0'), errors])
      `),
        [true, false, true, true, []],
      )
    })
  }

  it('a bridge of another Kubernetes stays as it is, though Shoal had one of that name', () => {
    deepEqual(
      onMachine(`
      ${earlier}${bridge('10.42.0.1/24')}
      await begin()
      answer([ip('-o', '-4', 'addr', 'show', 'dev', 'cni0').includes('10.42.0.1/24'), ip('-o', '-4', 'addr', 'show', 'dev', 'shoal0').includes('10.244.1.1/24')])
    `),
      [true, true],
    )
  })

  it('a machine that joined anew does not keep the address of its former life', () => {
    deepEqual(
      onMachine(`
      await begin()
      list = [{ ...node(1), spec: { podCIDR: '10.244.9.0/24' } }]
      changed({ kind: 'added', object: list[0] })
      await until(() => outsides.length > 1)
      answer([...ip('-o', '-4', 'addr', 'show', 'dev', 'shoal0').matchAll(/inet (\\S+)/g)].map((found) => found[1]))
    `),
      ['10.244.9.1/24'],
    )
  })

  it('makes the way again that the kernel has removed with the interface below it, and follows the address to another one', () => {
    deepEqual(
      onMachine(`
      await begin()
      const before = routes()
      ip('link', 'del', 'lan')
      const isGone = !links().includes('shoal.vx')
      ip('link', 'add', 'lan', 'type', 'veth', 'peer', 'name', 'switch')
      for (const name of ['lan', 'switch']) ip('link', 'set', name, 'up')
      ip('addr', 'add', '192.0.2.1/24', 'dev', 'lan')
      await until(() => links().includes('shoal.vx') && leadsTo().length === 2)
      const after = routes()
      ip('addr', 'del', '192.0.2.1/24', 'dev', 'lan')
      ip('addr', 'add', '192.0.2.1', 'peer', '192.0.2.99', 'dev', 'switch')
      await until(() => outsides.length > 1 && leadsTo().length === 2)
      answer([isGone, after.join() === before.join(), outsides, ip('-d', 'link', 'show', 'dev', 'shoal.vx').includes('dev switch')])
    `),
      [true, true, ['lan', 'switch'], true],
    )
  })
})
