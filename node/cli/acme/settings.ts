// The settings of the account out of flags and the environment. What is not given stays as it was; an empty value takes
// it back.
import { X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { isIP } from 'node:net'
import { messageOf } from '../../base/errors.ts'
import { type AccountSettings, letsEncrypt, readSettings } from '../../acme/model/account.ts'
import { droppedSettings } from '../settings/dropped.ts'
import { badArgument } from '../errors.ts'
import { type CliContext, flagName, type Flags } from '../verb.ts'

/** Of every verb that can make the account. */
export const accountFlags = [
  ['--email <address>', 'enable ACME certificates, with this contact address for the certificate authority'],
  ['--agree-terms', "accept the certificate authority's terms of service without being asked"],
] as const

/** Of `acme setup` alone. Each can also be a variable: SHOAL_ACME_DIRECTORY for --directory. */
export const authorityFlags = [
  [
    '--directory <url>',
    "the ACME directory URL, or `staging` for Let's Encrypt's staging environment (default: Let's Encrypt)",
  ],
  ['--ca <file>', 'the CA certificate of the ACME server in PEM, if it uses a private CA'],
  ['--profile <name>', 'the certificate profile to request, such as shortlived'],
  ['--eab-key-id <id>', 'the key ID for external account binding, which some authorities require'],
  [
    '--eab-hmac-key <key>',
    'the key for external account binding; use SHOAL_ACME_EAB_HMAC_KEY to keep it out of the process list',
  ],
  [
    '--dns-server <address>',
    "resolve host names with this server instead of the nodes' resolvers; may be repeated",
    'repeatable',
  ],
  [
    '--public-address <address>',
    'a public address or name of the cluster that the nodes cannot reach themselves; may be repeated',
    'repeatable',
  ],
] as const

/** The values of both. */
export type AcmeFlags = Flags<[...typeof accountFlags, ...typeof authorityFlags]>
type Setting = Exclude<keyof AcmeFlags, 'agreeTerms'>

const staging = 'https://acme-staging-v02.api.letsencrypt.org/directory'

/** How each value must look, and what is said if it does not. */
const forms: { readonly [flag in Setting]?: readonly [isGood: (value: string) => boolean, expected: string] } = {
  email: [(value) => /^[^\s@,?]+@[^\s@,?]+\.[^\s@,?]+$/.test(value), 'one address such as you@example.org'],
  directory: [
    (value) => value === 'staging' || URL.parse(value)?.protocol === 'https:',
    'a URL that begins with https://, or staging',
  ],
  dnsServer: [isServer, 'an IP address, with a port if that is not 53'],
  publicAddress: [(value) => isIP(value) !== 0 || /^[\w-]+(\.[\w-]+)+$/.test(value), 'an IP address or a host name'],
}

function isServer(value: string): boolean {
  const host = URL.parse(`dns://${value}`)?.hostname.replace(/^\[|\]$/g, '') ?? ''
  return isIP(value) !== 0 || (isIP(host) !== 0 && !value.includes('/'))
}

/** The certificates in a file, PEM or DER, as clean PEM. */
export function certificatesIn(file: string): string {
  if (file === '') return ''
  try {
    const bytes = readFileSync(file)
    // Without its zero bytes, PEM in UTF-16 reads as any other.
    const blocks = bytes
      .toString('latin1')
      .replaceAll('\0', '')
      .match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g)
    return (blocks ?? [bytes])
      .map((block) => new X509Certificate(block).toString())
      .join('')
      .trim()
  } catch (error) {
    throw badArgument.make(
      { argument: `--ca ${file}`, expected: `a file with certificates (${messageOf(error)})` },
      error,
    )
  }
}

/** What a change of the settings has dropped, by flags. */
export const droppedFromAccount = (before: AccountSettings, after: AccountSettings): readonly string[] =>
  droppedSettings([
    ['--email', before.email, after.email],
    ['--ca', before.ca, after.ca],
    ['--profile', before.profile, after.profile],
    ['--eab-key-id', before.eabKeyId, after.eabKeyId],
    ['--eab-hmac-key', before.eabHmacKey, after.eabHmacKey],
    ['--dns-server', before.dnsServers, after.dnsServers],
    ['--public-address', before.publicAddresses, after.publicAddresses],
  ])

/** The settings after this command line. What belongs to one authority is not carried over to another. */
export function settingsFrom(
  { environment }: Pick<CliContext, 'environment'>,
  flags: AcmeFlags,
  before: AccountSettings | undefined,
): AccountSettings {
  const given = (flag: Setting): readonly string[] | undefined => {
    const variable = `SHOAL_ACME${flagName(flag).toUpperCase().replaceAll(/-+/g, '_')}`
    const typed = flags[flag] ?? environment[variable]?.split(',')
    if (typed === undefined) return undefined
    const values = [typed].flat().map((value) => value.trim())
    const [isGood, expected = ''] = forms[flag] ?? []
    const bad = values.find((value) => value !== '' && isGood?.(value) === false)
    if (bad !== undefined) throw badArgument.make({ argument: `${flagName(flag)} ${bad}`, expected })
    return values
  }
  const list = (flag: Setting, kept: readonly string[]): readonly string[] =>
    given(flag)?.filter((value) => value !== '') ?? kept
  const one = (flag: Setting, kept: string): string => (given(flag) ?? [kept]).at(-1) ?? ''
  const blank = readSettings({ metadata: {} })
  const earlier = before ?? blank
  const named = one('directory', earlier.directory)
  const directory = named === 'staging' ? staging : named || letsEncrypt
  const ofAuthority = directory === earlier.directory ? earlier : blank
  const settings: AccountSettings = {
    directory,
    email: one('email', earlier.email),
    agreedTerms: ofAuthority.agreedTerms,
    ca: given('ca') === undefined ? ofAuthority.ca : certificatesIn(one('ca', '')),
    profile: one('profile', ofAuthority.profile),
    eabKeyId: one('eabKeyId', ofAuthority.eabKeyId),
    eabHmacKey: one('eabHmacKey', ofAuthority.eabHmacKey),
    dnsServers: list('dnsServer', earlier.dnsServers),
    publicAddresses: list('publicAddress', earlier.publicAddresses),
    retry: earlier.retry,
  }
  if ((settings.eabKeyId === '') !== (settings.eabHmacKey === ''))
    throw badArgument.make({ argument: '--eab-key-id and --eab-hmac-key', expected: 'both or neither' })
  return settings
}
