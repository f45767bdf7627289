// The address of this machine: the named one, or one that others could reach.
import { deepEqual, equal, ok, throws } from 'node:assert/strict'
import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os'
import { noAddress } from '../../../../node/network/address/errors.ts'
import { addressBehind, addressBeside, addressesNow, interfaceOf, ownAddress } from '../../../../node/network/address/own-address.ts'
import { bridgeName } from '../../../../node/network/overlay/cni.ts'
import { deviceName } from '../../../../node/network/overlay/vxlan/plan.ts'

const four = (address: string, bits = 24): NetworkInterfaceInfo => ({
  family: 'IPv4', address, cidr: `${address}/${bits}`, netmask: bits === 32 ? '255.255.255.255' : '255.255.255.0', mac: '', internal: false,
})

describe('network / address / own address', () => {
  it('is the named one', () => equal(ownAddress('192.0.2.7'), '192.0.2.7'))

  it('is that of the default route, whatever else there is', () => {
    const interfaces = { storage: [four('198.51.100.7')], lan: [four('203.0.113.80', 32), four('192.0.2.7')] }
    equal(ownAddress('', interfaces, 'lan'), '192.0.2.7')
    equal(ownAddress('', { cloud: [four('192.0.2.7', 32)] }, 'cloud'), '192.0.2.7')
  })

  it('is without such a route that of a network which leads out of the machine', () => {
    const inside = Object.fromEntries([bridgeName, deviceName, 'docker0', 'br-0123456789ab', 'virbr0'].map((name) => [name, [four('10.244.1.1')]]))
    equal(ownAddress('', { ...inside, lan: [four('203.0.113.80', 32), four('192.0.2.7')] }, ''), '192.0.2.7')
    // A Service's address stays when the network goes.
    throws(() => ownAddress('', { ...inside, lan: [four('203.0.113.80', 32)] }, ''), noAddress.is)
  })

  it('changes with the default route, or without one on the interface that it was on', () => {
    const before = { storage: [four('198.51.100.7')], lan: [four('192.0.2.7')] }
    const lan = interfaceOf('192.0.2.7', before)
    equal(lan, 'lan')
    deepEqual(addressesNow(lan, { ...before, lan: [four('192.0.2.9')] }, ''), { all: ['198.51.100.7', '192.0.2.9'], preferred: '192.0.2.9' })
    equal(addressesNow(lan, { ...before, lan: [four('203.0.113.80', 32)] }, '').preferred, undefined)
    equal(addressesNow(lan, { ...before, wlan: [four('192.0.2.10')] }, 'wlan').preferred, '192.0.2.10')
  })

  it('stands behind a name or the address of a router; a machine in no network goes on with a named address', () => {
    const interfaces = { storage: [four('198.51.100.7')], lan: [four('192.0.2.7')] }
    equal(addressBehind('198.51.100.7', interfaces, 'lan'), '198.51.100.7')
    equal(addressBehind('203.0.113.1', interfaces, 'lan'), '192.0.2.7')
    equal(addressBehind('home.example', interfaces, 'lan'), '192.0.2.7')
    equal(addressBehind('192.0.2.7', {}, ''), '192.0.2.7')
    throws(() => addressBehind('home.example', {}, ''), noAddress.is)
  })

  it('has an IPv6 one beside it, which is none of the link alone and none of a Service', () => {
    const common = { netmask: '', mac: '', internal: false }
    const own = (address: string, bits: number, scopeid = 0): NetworkInterfaceInfo => ({ ...common, family: 'IPv6', address, cidr: `${address}/${bits}`, scopeid })
    const elsewhere = { lan: [four('192.0.2.9'), own('fd01::1', 64)] }
    equal(addressBeside('192.0.2.7', { ...elsewhere, eth0: [four('192.0.2.7'), own('fe80::1', 64, 2), own('fd00::200', 128), own('fd00::1', 64)] }), 'fd00::1')
    equal(addressBeside('192.0.2.7', { ...elsewhere, eth0: [four('192.0.2.7'), own('fe80::1', 64, 2)] }), undefined)
  })

  it('is otherwise one of the interfaces, never the loopback; without any it says so', () => {
    const outside = Object.values(networkInterfaces()).flatMap((list) => list ?? []).filter((address) => address.family === 'IPv4' && !address.internal).map(({ address }) => address)
    try {
      ok(outside.includes(ownAddress('')))
    } catch (error) {
      ok(noAddress.is(error))
    }
  })
})
