// The last lines of a deployment: its addresses, and what is left to do for them.
import { deepEqual, match } from 'node:assert/strict'
import { addressesOf, type Entrances, notesOf, type Site } from '../../../../node/cli/deploying/addresses.ts'
import type { PublishedPort } from '../../../../node/deploy/convert/types.ts'
import { broken } from '../../../../node/base/findings/finding.ts'

const site: Site = { host: 'shop.example.org', isNew: true, certificate: { state: 'none', causes: [] } }
const entrances = (more: Partial<Entrances>): Entrances => ({
  sites: [site],
  hasAccount: false,
  peers: ['192.0.2.1', '192.0.2.2'],
  ports: [],
  ...more,
})

describe('cli / deploying / addresses', () => {
  it('tells of DNS and HTTPS when a host is new, and not again', () => {
    match(
      notesOf(entrances({})).join('\n'),
      /^In DNS, shop.example.org must lead to the cluster: 192.0.2.1, 192.0.2.2\nFor HTTPS, deploy with --email/,
    )
    deepEqual(notesOf(entrances({ sites: [{ ...site, isNew: false }] })), [])
  })

  it('says https only when there is a certificate, and else what stands in its way', () => {
    const secured = entrances({ hasAccount: true, sites: [{ ...site, certificate: { state: 'valid', causes: [] } }] })
    deepEqual([notesOf(secured), addressesOf(secured)], [[], ['https://shop.example.org']])
    const certificate = {
      state: 'blocked',
      causes: [broken('certificate-missing', 'There is no certificate', 'It has no DNS record.')],
    } as const
    const blocked = entrances({ hasAccount: true, sites: [{ ...site, certificate }] })
    deepEqual(
      [notesOf(blocked), addressesOf(blocked)],
      [['There is no certificate. It has no DNS record.'], ['http://shop.example.org']],
    )
  })

  it('advises a second name server for the nodes if a service publishes DNS', () => {
    const dns = { service: 'pihole', protocol: 'udp', target: 53, through: 'ports', address: '192.0.2.1' } as const
    const notesAt = (port: number) => notesOf(entrances({ sites: [], ports: [{ ...dns, port }] }))
    match(notesAt(53).join(), /^If the nodes use pihole as their name server, give them a second one/)
    deepEqual(notesAt(5353), [])
  })

  it('lists ports before hosts, as URLs where they look like the web', () => {
    const port: PublishedPort = {
      service: 'web',
      protocol: 'tcp',
      target: 3000,
      port: 8080,
      through: 'web-ports',
      address: '192.0.2.1',
    }
    const ports = [
      port,
      { ...port, service: 'db', target: 5432, port: 5432, through: undefined, address: '::1' },
      { ...port, protocol: 'udp' as const },
    ]
    deepEqual(addressesOf(entrances({ ports })), [
      'web: http://192.0.2.1:8080',
      'db: [::1]:5432, on the machine that runs it',
      'web: udp://192.0.2.1:8080',
      'http://shop.example.org',
    ])
  })
})
