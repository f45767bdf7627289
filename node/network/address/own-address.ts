// The address under which others reach this machine: the one that was named, or that of the interface of the default route. A
// network without such a route has one, too, and a machine that is in no network has none, whatever its containers have.
import { readFileSync } from 'node:fs'
import { isIPv4 } from 'node:net'
import { type InterfaceAddress, type Interfaces, interfacesNow } from '../../platform/kernel/interfaces.ts'
import { noAddress } from './errors.ts'

/** Networks inside this machine, of Shoal and of others, by their names: nothing else tells their bridges from that of a LAN. */
const inside = /^(cni|shoal0$|shoal\.(vx|wg)$|docker|podman|br-[\da-f]{12}$|virbr)/

/** Interface of the default route, from the kernel's table; empty when there is none. */
function defaultInterface(): string {
  const routes = readFileSync('/proc/net/route', 'utf8').split('\n').slice(1).map((line) => line.split('\t'))
  return routes.find((route) => route[1] === '00000000')?.[0] ?? ''
}

const isOutward = ({ family, internal }: InterfaceAddress): boolean => family === 'IPv4' && !internal
/** Of no network: Services have such addresses. */
const isSingle = ({ cidr }: InterfaceAddress): boolean => cidr?.endsWith('/32') === true

/** The address of the default route; without one, that of the first of these interfaces that is in a network. */
function preferredOf(interfaces: Interfaces, route: string, others: readonly string[]): string | undefined {
  const onRoute = interfaces[route]?.filter(isOutward) ?? []
  const elsewhere = others.flatMap((name) => interfaces[name] ?? []).filter((one) => isOutward(one) && !isSingle(one))
  return [...onRoute.filter((one) => !isSingle(one)), ...onRoute, ...elsewhere][0]?.address
}

/** The interface that has this address. */
export function interfaceOf(address: string, interfaces = interfacesNow()): string | undefined {
  return Object.keys(interfaces).find((name) => interfaces[name]?.some((one) => one.address === address))
}

/**
 * All addresses of this machine, and the one that it should have: that of the default route, else that of the interface that it
 * began with. Other interfaces do not count then: a network that is away for a while must not be left for a lesser one.
 */
export function addressesNow(began: string | undefined, interfaces = interfacesNow(), route = defaultInterface()): { readonly all: readonly string[]; readonly preferred: string | undefined } {
  const all = Object.values(interfaces).flatMap((list) => list ?? []).map(({ address }) => address)
  return { all, preferred: preferredOf(interfaces, route, began === undefined ? [] : [began]) }
}

/** The IPv6 address beside this IPv4 one, on the same interface. Single ones and those of one link do not count: Services have the former, and everybody the latter. */
export function addressBeside(address: string, interfaces = interfacesNow()): string | undefined {
  return interfaces[interfaceOf(address, interfaces) ?? '']?.find((one) => one.family === 'IPv6' && one.scopeid === 0 && !one.cidr?.endsWith('/128'))?.address
}

/** The machine's own IPv4 addresses with their prefixes, that of the default route first. */
export function outerNetworks(interfaces = interfacesNow(), route = defaultInterface()): readonly string[] {
  const names = Object.keys(interfaces).filter((name) => !inside.test(name))
  const preferred = preferredOf(interfaces, route, names)
  const own = names.flatMap((name) => interfaces[name] ?? []).filter((one) => isOutward(one) && (!isSingle(one) || one.address === preferred))
  return own.toSorted((a, b) => Number(b.address === preferred) - Number(a.address === preferred)).flatMap(({ cidr }) => cidr ?? [])
}

/** Throws SHOAL_NO_ADDRESS when nothing was named and nothing is found. */
export function ownAddress(named: string, interfaces = interfacesNow(), route = defaultInterface()): string {
  if (named !== '') return named
  const found = preferredOf(interfaces, route, Object.keys(interfaces).filter((name) => !inside.test(name)))
  if (found === undefined) throw noAddress.make({})
  return found
}

/**
 * An address that the machine itself has, where `named` may be a DNS name or the address of a router. A machine that is in no network
 * just now goes on with a named address; without one it throws SHOAL_NO_ADDRESS.
 */
export function addressBehind(named: string, interfaces = interfacesNow(), route = defaultInterface()): string {
  const isInNoNetwork = outerNetworks(interfaces, route).length === 0
  const isOwn = interfaceOf(named, interfaces) !== undefined || (isInNoNetwork && isIPv4(named))
  return isOwn ? named : ownAddress('', interfaces, route)
}
