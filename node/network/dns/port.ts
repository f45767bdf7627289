// Recognizes the DNS server of 0.2.0, which listens at port 53 itself, and waits for its successor.
import { type Clock, delay } from '../../base/clock.ts'
import { dnsServerPort } from '../../objects/services/fixed-addresses.ts'
import { dnsPortUnavailable } from '../../platform/errors.ts'
import { requireDnsPort } from '../../platform/kernel/dns-port.ts'
import { socketsOf } from '../../platform/kernel/listening-ports.ts'
import { dnsMovePollMs, dnsMoveTimeoutMs } from '../limits.ts'

/** Whether a server answers at port 53 of the DNS address, and none at the port to which the proxy's rules lead. */
export async function isAtFormerPort(dnsAddress: string): Promise<boolean> {
  const sockets = (await socketsOf('self')).filter(({ address }) => address === dnsAddress)
  const ports = new Set(sockets.map(({ port }) => port))
  return ports.has('53/tcp') && !ports.has(`${dnsServerPort}/tcp`)
}

/** Waits until the server of 0.2.0 is no longer the only one. Throws SHOAL_DNS_PORT_UNAVAILABLE. */
export async function whenAtNewPort(clock: Clock, dnsAddress: string, isStopped: () => boolean): Promise<void> {
  const untilMs = clock.bootMs() + dnsMoveTimeoutMs
  while (!isStopped() && (await isAtFormerPort(dnsAddress))) {
    if (clock.bootMs() > untilMs) {
      await requireDnsPort(dnsServerPort)
      throw dnsPortUnavailable.make({ port: dnsServerPort, reason: 'its server has not started' })
    }
    await delay(clock, dnsMovePollMs)
  }
}
