// The settings of public DNS, which an administrator keeps in a Secret: the provider, its credentials, the domains,
// and which namespace may have which name. Pure.
import type { Secret } from '../../objects/generated/core-v1.ts'
import { dnsSubdomain } from '../../objects/names.ts'
import { dataOf, textIn } from '../../objects/secrets/data.ts'
import { domainOf } from './status.ts'

/** The one provider that is built in. All others are Lexicon's. */
export const rfc2136 = 'rfc2136'
/** The lowest TTL that most providers accept. */
export const defaultTtlSeconds = 60
/** A longer TTL is refused. */
export const maxTtlSeconds = 86_400

/** Texts that are not set are empty. */
export interface DnsSettings {
  /** Set by each `shoal dns setup`. A new revision is tested before it is used. */
  readonly revision: string
  readonly provider: string
  /** The API token, or the TSIG key. */
  readonly token: string
  /** More options of a Lexicon provider. They may be secret too. */
  readonly options: ReadonlyMap<string, string>
  /** `HOST` or `HOST:PORT` of the server that takes RFC 2136 updates. */
  readonly nameServer: string
  readonly domains: readonly string[]
  /** The zones of those domains that are not zones themselves. */
  readonly zones: readonly string[]
  readonly ttlSeconds: number
  /** Namespaces by host. */
  readonly assignments: ReadonlyMap<string, string>
  /** `assigned`: a host gets records only if it is assigned. `free`: also if nobody uses its name. */
  readonly allow: string
}

function pairsIn(text: string): ReadonlyMap<string, string> {
  return new Map([...text.matchAll(/^([^=\n]+)=(.*)$/gm)].map(([, name = '', value = '']) => [name, value]))
}

const pairsText = (pairs: ReadonlyMap<string, string>): string => [...pairs].map((pair) => pair.join('=')).join('\n')

/** The settings in their Secret; the defaults if there is none. */
export function readDnsSettings(secret: Secret | undefined): DnsSettings {
  const text = (key: string): string => textIn(secret, key).trim()
  const list = (key: string): readonly string[] => text(key).match(/[^\s,]+/g) ?? []
  return {
    revision: text('revision'),
    provider: text('provider'),
    token: text('token'),
    options: pairsIn(text('options')),
    nameServer: text('name-server'),
    domains: list('domains'),
    zones: list('zones'),
    ttlSeconds: Number(text('ttl') || defaultTtlSeconds),
    assignments: pairsIn(text('assignments')),
    allow: text('allow') || 'free',
  }
}

/** The `data` of the Secret. */
export const settingsData = (settings: DnsSettings): Secret['data'] =>
  dataOf({
    version: '1',
    revision: settings.revision,
    provider: settings.provider,
    token: settings.token,
    options: pairsText(settings.options),
    'name-server': settings.nameServer,
    domains: settings.domains.join(','),
    zones: settings.zones.join(','),
    ttl: String(settings.ttlSeconds),
    assignments: pairsText(settings.assignments),
    allow: settings.allow,
  })

/** The zone in which a name is written; undefined if the name is outside the domains. */
export function zoneOf(name: string, { domains, zones }: DnsSettings): string | undefined {
  const domain = domainOf(name, domains)
  return domain === undefined ? undefined : (domainOf(name, zones) ?? domain)
}

/** Whether an administrator has given the host to the namespace. */
export const isAssigned = (host: string, namespace: string, { assignments, domains }: DnsSettings): boolean =>
  assignments.get(host) === namespace && domainOf(host, domains) !== undefined

/** Whether the namespace may have the host, provided that the name is not in use. */
export function isAllowed(host: string, namespace: string, settings: DnsSettings): boolean {
  if (settings.assignments.has(host)) return isAssigned(host, namespace, settings)
  return settings.allow === 'free' && !host.startsWith('*')
}

/** A shared secret that signs DNS messages (RFC 8945). */
export interface TsigKey {
  readonly algorithm: string
  readonly name: string
  /** Base64. */
  readonly secret: string
}

/** The key in the output of `tsig-keygen`, or in `ALGORITHM:NAME:SECRET`. */
export function tsigKeyIn(text: string): TsigKey | undefined {
  // Looks back from the name: a search from the start of each line takes quadratic time on blank lines.
  const field = (name: string): string =>
    new RegExp(`${name}(?<=(?:^|[{;])\\s*${name})\\s+"?([^\\s";{]+)`, 'm').exec(text)?.[1] ?? ''
  const short = text.includes('{') ? ['algorithm', 'key', 'secret'].map(field).join(':') : text
  const found = /^(hmac-sha(?:1|224|256|384|512)):([\w.-]+?)\.?:([a-z\d+/]+=*)$/i.exec(short)
  if (found === null) return undefined
  const [, algorithm = '', name = '', secret = ''] = found
  return { algorithm: algorithm.toLowerCase(), name: name.toLowerCase(), secret }
}

/** The parts of `HOST`, `HOST:PORT`, an IPv6 address, or `[ADDRESS]:PORT`. */
export function endpointIn(text: string): { readonly host: string; readonly port: number } | undefined {
  const url = URL.parse(`dns://${text}`) ?? URL.parse(`dns://[${text}]`)
  if (url === null || !/^[\w.:[\]-]+$/.test(text)) return undefined
  return { host: url.hostname.replace(/^\[|\]$/g, ''), port: Number(url.port || 53) }
}

/** These providers of Lexicon guess the provider, hide refused updates, or write a file on one machine. */
const unfitProviders = ['auto', 'ddns', 'localzone']

function providerMistake({ provider, token, options, nameServer }: DnsSettings): string | undefined {
  if (!/^[a-z\d_]+$/.test(provider) || unfitProviders.includes(provider))
    return `--provider must be ${rfc2136} or the name of a hosted provider, such as cloudflare`
  if (provider !== rfc2136) return nameServer === '' ? undefined : `--name-server applies only to ${rfc2136}`
  if (options.size > 0) return `--options-file does not apply to ${rfc2136}`
  if (endpointIn(nameServer) === undefined) return `${rfc2136} needs --name-server HOST or HOST:PORT`
  if (tsigKeyIn(token) !== undefined) return undefined
  return `the token of ${rfc2136} must be a TSIG key: the output of tsig-keygen, or hmac-sha256:NAME:SECRET`
}

/** Why the settings cannot be used, if so. It never quotes a credential. */
export function settingsMistake(settings: DnsSettings): string | undefined {
  const { domains, zones, ttlSeconds, allow } = settings
  if (domains.length === 0) return 'at least one --domain is required'
  const malformed = [...domains, ...zones].find((name) => dnsSubdomain(name).length > 0)
  if (malformed !== undefined) return `"${malformed}" is not a domain such as example.org`
  const unused = zones.find((zone) => !domains.some((domain) => zoneOf(domain, settings) === zone))
  if (unused !== undefined) return `no --domain is in the zone ${unused}`
  if (!Number.isInteger(ttlSeconds) || ttlSeconds < 1 || ttlSeconds > maxTtlSeconds)
    return `--ttl must be from 1 to ${maxTtlSeconds} seconds`
  if (allow !== 'free' && allow !== 'assigned') return '--allow must be free or assigned'
  return providerMistake(settings)
}
