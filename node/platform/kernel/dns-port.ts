// Finds another program on the port of the cluster's DNS, for the installer and the daemon.
import { dnsPortUnavailable } from '../errors.ts'
import { socketsOf } from './listening-ports.ts'

/** Throws SHOAL_DNS_PORT_UNAVAILABLE if a program has the port on all addresses, as the DNS server never does. */
export async function requireDnsPort(dnsServerPort: number): Promise<void> {
  const onAll = (await socketsOf('self')).filter(({ address }) => address === '' || address === '0.0.0.0')
  if (onAll.some(({ port }) => port.startsWith(`${dnsServerPort}/`)))
    throw dnsPortUnavailable.make({ port: dnsServerPort, reason: 'another program uses it' })
}
