// Mocks of the APIs of hosted DNS providers, as far as Lexicon uses them. Each has its provider's rules for names, ids
// and TTLs, and changes only what it is asked to.
import { zone } from './name-server.ts'

/** A record. Its name is relative, and `@` for the bare domain. */
export interface Row {
  readonly id: number
  readonly name: string
  readonly type: string
  readonly value: string
  readonly ttl: number
}

/** The zone behind an API. */
export class MockZone {
  rows: readonly Row[] = []
  #lastId = 0

  add(name: string, type: string, value: string, ttl: number): void {
    this.rows = [...this.rows, { id: ++this.#lastId, name, type, value, ttl }]
  }

  remove(matches: (row: Row) => boolean): void {
    this.rows = this.rows.filter((row) => !matches(row))
  }

  set(name: string, type: string): readonly Row[] {
    return this.rows.filter((row) => row.name === name && row.type === type)
  }

  /** The first row of each set, with the values of all. */
  get sets(): readonly (Row & { readonly values: readonly string[] })[] {
    const firsts = this.rows.filter((row) => this.set(row.name, row.type)[0] === row)
    return firsts.map((row) => ({ ...row, values: this.set(row.name, row.type).map(({ value }) => value) }))
  }
}

/** Returns XML, JSON, or the status of a refusal. */
type Api = (records: MockZone, request: { method: string; url: URL; body: string }) => string | object | number

const absolute = (name: string): string => (name === '@' ? zone : `${name}.${zone}`)
const relative = (name: string): string => name.replace(/\.?example\.org\.?$/, '') || '@'
const hasIdOf = (url: URL) => (row: Row) => url.pathname.endsWith(`/${row.id}`)
const withFullNames = ({ rows }: MockZone) =>
  rows.map(({ id, name, type, value, ttl }) => ({ id: String(id), name: absolute(name), type, content: value, ttl }))

const cloudflare: Api = (records, { method, url, body }) => {
  const { name, type, content, ttl } = JSON.parse(body)
  if (method === 'POST') records.add(relative(name), type, content, ttl)
  if (method === 'DELETE') records.remove(hasIdOf(url))
  const result = url.pathname.endsWith('/zones') ? [{ id: 'z', name: zone }] : withFullNames(records)
  return { success: true, result, result_info: { page: 1, total_pages: 1 } }
}

const digitalOcean: Api = (records, { method, url, body }) => {
  const { name, type, data, ttl } = JSON.parse(body)
  if (method === 'POST') records.add(name || '@', type, data, ttl)
  if (method === 'DELETE') records.remove(hasIdOf(url))
  return { domain_records: records.rows.map(({ value, ...row }) => ({ ...row, data: value })) }
}

const porkbun: Api = (records, { url, body }) => {
  const { name, type, content, ttl } = JSON.parse(body)
  if (url.pathname.includes('/create/')) records.add(name || '@', type, content, ttl)
  if (url.pathname.includes('/delete/')) records.remove(hasIdOf(url))
  return { status: 'SUCCESS', records: withFullNames(records) }
}

/** Each write replaces the zone and its ids. MX records are saved only with `EmailType=MX`. */
const namecheap: Api = (records, { url, body }) => {
  const form = new URLSearchParams(`${url.search}&${body}`)
  if (form.get('Command') === 'namecheap.domains.dns.setHosts') {
    records.rows = []
    for (let number = 1; form.has(`Address${number}`); number++) {
      const field = (name: string): string => form.get(name + number) ?? ''
      records.add(field('HostName') || '@', field('RecordType'), field('Address'), Number(field('TTL')))
    }
    if (form.get('EmailType') !== 'MX') records.remove(({ type }) => type === 'MX')
  }
  const hosts = records.rows.map(
    ({ id, name, type, value, ttl }) =>
      `<host HostId="${id}" Name="${name}" Type="${type}" Address='${value}' MXPref="10" TTL="${ttl}"/>`,
  )
  return `<ApiResponse Status="OK" xmlns="http://api.namecheap.com/xml.response"><CommandResponse>
    <DomainGetInfoResult IsOwner="true"/>
    <DomainDNSGetHostsResult EmailType="MX">${hosts.join('')}</DomainDNSGetHostsResult>
    </CommandResponse></ApiResponse>`
}

const element = (name: string, ...content: readonly unknown[]): string => `<${name}>${content.join('')}</${name}>`

function changeRoute53(records: MockZone, body: string): string | number {
  const all = (tag: string) => [...body.matchAll(new RegExp(`<${tag}>(.*?)<`, 'g'))].map(([, text = '']) => text)
  const [action, fullName = '', type = '', ttl] = ['Action', 'Name', 'Type', 'TTL'].flatMap(all)
  const name = relative(fullName.replace('\\052', '*'))
  const set = records.set(name, type)
  const isExact = set[0]?.ttl === Number(ttl) && set.map(({ value }) => value).join() === all('Value').join()
  if ((action === 'CREATE' && set.length > 0) || (action === 'DELETE' && !isExact)) return 400
  records.remove((row) => set.includes(row))
  if (action !== 'DELETE') for (const value of all('Value')) records.add(name, type, value, Number(ttl))
  return element('Response')
}

/** It changes whole sets, deletes one only if all its fields match, and lists `*` as `\052`. */
const route53: Api = (records, { method, body }) => {
  if (method === 'POST') return changeRoute53(records, body)
  const sets = records.sets.map(({ name, type, ttl, values }) =>
    element(
      'ResourceRecordSet',
      element('Name', absolute(name).replace('*', '\\052'), '.'),
      element('Type', type),
      element('TTL', ttl),
      element('ResourceRecords', ...values.map((value) => element('ResourceRecord', element('Value', value)))),
    ),
  )
  const hostedZone = element('HostedZone', element('Id', 'Z'), element('Name', zone, '.'))
  return element('Response', element('HostedZones', hostedZone), element('ResourceRecordSets', ...sets))
}

/** By host name. The retired address of Porkbun is not among them. */
export const providerApis: Readonly<Record<string, Api>> = {
  'api.cloudflare.com': cloudflare,
  'api.digitalocean.com': digitalOcean,
  'api.namecheap.com': namecheap,
  'api.porkbun.com': porkbun,
  'route53.amazonaws.com': route53,
}
