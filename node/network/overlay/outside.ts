// Finds the interface by which this machine reaches the others.
import { interfacesNow } from '../../platform/kernel/interfaces.ts'
import { noRoute } from '../errors.ts'
import { ip } from '../iproute.ts'
import { ethernetMtu } from '../limits.ts'
import type { OutsideInterface } from './backend.ts'

/** Name of the interface that has the address and runs. Asks no other program, so that it can be asked often. */
export const interfaceWith = (address: string): string | undefined =>
  Object.entries(interfacesNow()).find(([, addresses]) => addresses?.some((one) => one.address === address))?.[0]

/**
 * Finds the interface that has the address, also one that does not run yet. On a link between two machines the other
 * one's address comes after it.
 */
export async function outsideInterface(address: string): Promise<OutsideInterface> {
  const lines = interfaceWith(address) === undefined ? (await ip('-o', '-4', 'addr', 'show')).split('\n') : []
  const name =
    interfaceWith(address) ??
    lines
      .find((line) => line.includes(` inet ${address}/`) || line.includes(` inet ${address} peer `))
      ?.trim()
      .split(/\s+/)[1]
  if (name === undefined) throw noRoute.make({ address })
  // Not from /sys: it may show another network namespace than this process lives in.
  const mtu = /\bmtu (\d+)/.exec(await ip('-o', 'link', 'show', 'dev', name))?.[1]
  return { name, mtu: Number(mtu ?? ethernetMtu) }
}
