// The last lines of a deployment: where the project is reached, and what is left to do for that. Pure.
import { someOf } from '../../base/many.ts'
import type { PublishedPort } from '../../deploy/convert/types.ts'
import type { Cause } from '../../why/answer.ts'
import type { Certificate } from '../../why/certificate.ts'
import type { Audience } from './audience.ts'

/** A host that the project serves. */
export interface Site {
  readonly host: string
  /** The first path of its service, unless that serves `/`. */
  readonly path?: string | undefined
  /** Whether this deployment has added it. */
  readonly isNew: boolean
  readonly certificate: Certificate
  /** What nodes have said on which another has port 80 or 443. */
  readonly refusals?: readonly string[]
  /** What is wrong with its DNS records. Undefined if they are not Shoal's concern. */
  readonly dns?: readonly Cause[] | 'pending' | undefined
  /** Undefined if it has no limit. */
  readonly audience?: Audience | undefined
  /** Where clients in the LAN must connect, if it is limited to its site. */
  readonly lanAddress?: string | undefined
}

/** A published port with the number and the address that it has got. */
export interface OpenedPort extends PublishedPort {
  /** What a peer has said that could not open it. */
  readonly refusal?: string | undefined
  readonly audience?: Audience
}

/** What the cluster says of the ways into a project. */
export interface Entrances {
  readonly sites: readonly Site[]
  /** Undefined if the user may not know. */
  readonly hasAccount: boolean | undefined
  /** Of the peers that serve hosts. */
  readonly peers: readonly string[]
  readonly ports: readonly OpenedPort[]
}

/** Where programs for the web usually listen. Of any other port nobody knows what it speaks. */
const isWebPort = (port: number): boolean =>
  [80, 4000, 4200, 5000, 5173, 9000, 9090].includes(port) || [30, 80, 88].includes(Math.floor(port / 100))

function schemeOf({ protocol, target }: PublishedPort): string {
  if (protocol !== 'tcp') return `${protocol}://`
  if (target === 443 || target === 8443) return 'https://'
  return isWebPort(target) ? 'http://' : ''
}

function portLine(published: PublishedPort): string {
  const { service, address, port } = published
  if (address === undefined) return `${service}: port ${port}`
  const line = `${service}: ${schemeOf(published)}${address.includes(':') ? `[${address}]` : address}:${port}`
  return published.through === undefined ? `${line}, on the machine that runs it` : line
}

function certificateNotes({ host, certificate }: Site): readonly string[] {
  if (certificate.state === 'ordering')
    return [`${host} has no certificate yet. The cluster goes on trying; \`shoal acme status\` shows how far it is.`]
  return certificate.causes.map(({ cause, remedy }) => `${cause}. ${remedy}`.trim())
}

function dnsNotes({ host, dns = [] }: Site): readonly string[] {
  if (dns === 'pending') return [`${host} has no DNS record yet. The cluster keeps trying; see \`shoal dns status\`.`]
  return dns.map(({ cause, remedy }) => `${cause}. ${remedy}`)
}

function audienceNote(subject: string, audience: Audience | undefined): readonly string[] {
  if (audience === undefined) return []
  return [`${audience.isWarning ? 'warning: ' : ''}${subject} open to ${audience.text}.`]
}

/** Ports of a service that the same clients reach share a line. */
function portAudiences(ports: readonly OpenedPort[]): readonly string[] {
  const groups = Map.groupBy(ports, ({ service, audience }) => `${service} ${audience?.text}`)
  return [...groups.values()].flatMap((group) => {
    const numbers = group.map(({ port, protocol }) => (protocol === 'tcp' ? port : `${port}/${protocol}`)).join(', ')
    const subject = group.length === 1 ? `port ${numbers} is` : `ports ${numbers} are`
    return audienceNote(`${group[0]?.service}: ${subject}`, group[0]?.audience)
  })
}

/** A home router hands its name server to the nodes too. */
function nameServerNote({ service, port, protocol }: OpenedPort): readonly string[] {
  if (port !== 53 || protocol !== 'udp') return []
  const risk = 'while it is down, they could neither notify you nor pull its image'
  return [`If the nodes use ${service} as their name server, give them a second one: ${risk}.`]
}

function hostAudience({ host, path = '', audience, lanAddress, isNew }: Site): readonly string[] {
  const dns = isNew && lanAddress !== undefined ? [`In the LAN, ${host} must resolve to ${lanAddress}.`] : []
  return [...audienceNote(`${host}${path} is`, audience), ...dns]
}

/** What the user has to know or to do before the addresses work. */
export function notesOf({ sites, hasAccount, peers, ports }: Entrances): readonly string[] {
  // Where a certificate was tried, that has shown where the name leads.
  const untried = sites.filter(({ isNew, certificate }) => isNew && certificate.state === 'none')
  const unmanaged = untried.filter((site) => site.dns === undefined && site.lanAddress === undefined)
  const names = someOf([...new Set(unmanaged.map(({ host }) => host))])
  const dns =
    names === '' || peers.length === 0 ? [] : [`In DNS, ${names} must lead to the cluster: ${peers.join(', ')}`]
  const https =
    untried.length > 0 && hasAccount === false
      ? ['For HTTPS, deploy with --email ADDRESS: then hosts get their certificates by themselves.']
      : []
  const refusals = ports.flatMap(({ service, refusal }) =>
    refusal === undefined ? [] : [`warning: ${service}: ${refusal}`],
  )
  const unserved = sites.flatMap((site) => (site.refusals ?? []).map((text) => `warning: ${site.host}: ${text}`))
  const audiences = [...portAudiences(ports), ...sites.flatMap(hostAudience)]
  const notes = [
    ...audiences,
    ...ports.flatMap(nameServerNote),
    ...refusals,
    ...unserved,
    ...sites.flatMap(dnsNotes),
    ...sites.flatMap(certificateNotes),
    ...dns,
    ...https,
  ]
  // Services can share a host.
  return [...new Set(notes)]
}

const urlOf = ({ host, path = '', certificate: { state } }: Site): string =>
  `${state === 'valid' || state === 'passthrough' ? 'https' : 'http'}://${host}${path}`

/** The ports, and then the URLs. */
export function addressesOf({ sites, ports }: Entrances): readonly string[] {
  const open = ports.filter(({ refusal }) => refusal === undefined)
  return [...open.map(portLine), ...sites.map(urlOf)]
}
