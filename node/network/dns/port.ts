// Recognizes the DNS server of 0.2.0, which listens at port 53 itself.
import { dnsServerPort } from '../../objects/services/fixed-addresses.ts'
import { socketsOf } from '../../platform/kernel/listening-ports.ts'

/** Whether a server answers at port 53 of the DNS address, and none at the port to which the proxy's rules lead. */
export async function isAtFormerPort(dnsAddress: string): Promise<boolean> {
  const sockets = (await socketsOf('self')).filter(({ address }) => address === dnsAddress)
  const ports = new Set(sockets.map(({ port }) => port))
  return ports.has('53/tcp') && !ports.has(`${dnsServerPort}/tcp`)
}
