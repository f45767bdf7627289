// What a deployment says about who can reach its ports.
import { equal, match } from 'node:assert/strict'
import { notesOf } from '../../../../node/cli/deploying/addresses.ts'
import { audienceOf } from '../../../../node/cli/deploying/audience.ts'
import type { Node, Service } from '../../../../node/objects/generated/core-v1.ts'

const node = (name: string, addresses: string): Node => ({
  metadata: { name, annotations: { 'shoal.dev/addresses': addresses } },
})
const server = node('server', '198.51.100.1/24,2001:db8::1/64')
const box = node('box', '192.168.1.2/24')
const dualStack = node('box', '192.168.1.2/24,2001:db8:1::2/64')

const admitting = (...ranges: readonly string[]): Service => ({
  metadata: {},
  spec: { type: 'LoadBalancer', loadBalancerSourceRanges: ranges },
})
const site = { ...admitting('127.0.0.1/32'), metadata: { annotations: { 'shoal.dev/allow-site': 'true' } } }

/** The service runs on the last node. */
function said(service: Service | undefined, all: readonly Node[], address?: string): string {
  const port = { service: 'web', protocol: 'tcp', target: 80, port: 8080, through: undefined, address } as const
  const audience = audienceOf(port, service, { all, running: all.slice(-1) })
  return notesOf({ sites: [], hasAccount: true, peers: [], ports: [{ ...port, audience }] }).join('\n')
}

describe('cli / deploying / audience', () => {
  it('warns if the Internet can, or may, reach a port', () => {
    for (const service of [admitting(), admitting('0.0.0.0/0')])
      match(said(service, [server, box]), /^warning: web: port 8080 is open to the Internet, through server.*allow/)
    match(said(admitting(), [dualStack]), /^warning: .*the Internet over IPv6/)
    match(said(admitting(), []), /^warning: .*may be the Internet/)
    match(said(undefined, [server], '198.51.100.1'), /^warning: .*the Internet, at 198.51.100.1/)
  })

  it('names everybody else without a warning', () => {
    const unlimited = 'web: port 8080 is open to the LAN of box, and to any other client that can reach it.'
    equal(said(admitting(), [box]), unlimited)
    equal(said(undefined, [server, box]), unlimited)
    equal(said(undefined, [server], '127.0.0.1'), 'web: port 8080 is open to its own node only.')
    equal(said(admitting('192.0.2.0/24'), [server]), 'web: port 8080 is open to 192.0.2.0/24 only.')
    match(said(site, [server, dualStack]), /^web: .* the LAN of box \(192.168.1.0\/24, 2001:db8:1::\/64\) only.$/)
  })

  it('warns if a limit shuts out those it is meant for', () => {
    match(said(site, [box, server]), /^warning: .*LAN of server \(none\).*placement/)
    match(said(site, [{ metadata: { name: 'old' } }, box]), /^warning: .*closed on old until you run `shoal upgrade`/)
  })
})
