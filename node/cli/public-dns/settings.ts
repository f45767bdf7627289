// Reads the DNS settings from the command line. Credentials come from files, the environment or the terminal, never
// from arguments, and no message quotes them.
import { readFile } from 'node:fs/promises'
import { buffer } from 'node:stream/consumers'
import { domainToASCII } from 'node:url'
import { linesOf, savedText } from '../../base/saved-text.ts'
import { failureCode } from '../../platform/failures.ts'
import { type DnsSettings, maxTtlSeconds, readDnsSettings, rfc2136 } from '../../public-dns/model/settings.ts'
import { domainOf } from '../../public-dns/model/status.ts'
import { droppedSettings } from '../settings/dropped.ts'
import { badArgument } from '../errors.ts'
import { askHidden } from '../passphrase.ts'
import { type CliContext, flagName, secondsFlag } from '../verb.ts'
import type { DnsSetupFlags } from './flags.ts'

/** A name as DNS has it: lower case, in Punycode, without the final dot. */
export const asDnsName = (typed: string): string =>
  (/[/?#]/.test(typed) ? typed : domainToASCII(typed) || typed).replace(/\.$/, '')

async function fileOf(flags: DnsSetupFlags, flag: 'optionsFile' | 'tokenFile'): Promise<string | undefined> {
  const file = flags[flag]
  if (file === undefined) return undefined
  try {
    return savedText(await (file === '-' ? buffer(process.stdin) : readFile(file))).trim()
  } catch (error) {
    // People pass the token itself by mistake, so the name is not repeated.
    throw badArgument.make({ argument: flagName(flag), expected: `a readable file (${failureCode(error)})` })
  }
}

function optionsIn(text: string): ReadonlyMap<string, string> {
  const options = new Map<string, string>()
  for (const [index, line] of linesOf(text).entries()) {
    if (/^\s*(#|$)/.test(line)) continue
    const [, name, , value] = /^-*([\w-]+)\s*=\s*(["']?)(.*)\2$/.exec(line.trim()) ?? []
    if (name === undefined || value === undefined)
      throw badArgument.make({ argument: `line ${index + 1} of --options-file`, expected: 'NAME=VALUE' })
    options.set(name.toLowerCase().replaceAll('-', '_'), value)
  }
  return options
}

async function withToken(settings: DnsSettings): Promise<DnsSettings> {
  const { provider, domains, token, options } = settings
  if (provider !== rfc2136 && /[\r\n]/.test(token))
    throw badArgument.make({ argument: 'the token', expected: 'one line' })
  if (token !== '' || options.size > 0 || provider === '' || domains.length === 0) return settings
  const typed = process.stdin.isTTY ? (await askHidden(`Token for ${provider}: `)).trim() : ''
  if (typed !== '') return { ...settings, token: typed }
  throw badArgument.make({
    argument: 'the token',
    expected: '--token-file, SHOAL_DNS_TOKEN, or an interactive terminal',
  })
}

/** What a change of the settings has dropped, by flags. Domains have a warning of their own. */
export const droppedFromDns = (before: DnsSettings, after: DnsSettings): readonly string[] =>
  droppedSettings([
    ['--token-file', before.token, after.token],
    ['--options-file', [...before.options.keys()], [...after.options.keys()]],
    ['--name-server', before.nameServer, after.nameServer],
    ['--zone', before.zones, after.zones],
  ])

/** The settings after this command line. The credentials of one provider are never carried over to another. */
export async function settingsFromFlags(
  { environment }: Pick<CliContext, 'environment'>,
  flags: DnsSetupFlags,
  before: DnsSettings,
): Promise<DnsSettings> {
  const names = (values?: readonly string[]): readonly string[] | undefined =>
    values?.flatMap((value) => value.match(/[^\s,]+/g) ?? []).map(asDnsName)
  const provider = flags.provider?.toLowerCase() ?? before.provider
  const ofProvider = provider === before.provider ? before : readDnsSettings(undefined)
  const domains = [...new Set(names(flags.domain) ?? before.domains)]
  const options = await fileOf(flags, 'optionsFile')
  return withToken({
    revision: new Date().toISOString(),
    provider,
    token: (await fileOf(flags, 'tokenFile')) ?? (environment['SHOAL_DNS_TOKEN']?.trim() || ofProvider.token),
    options: options === undefined ? ofProvider.options : optionsIn(options),
    nameServer: flags.nameServer ?? ofProvider.nameServer,
    domains,
    zones:
      names(flags.zone) ?? before.zones.filter((zone) => domains.some((one) => domainOf(one, [zone]) !== undefined)),
    ttlSeconds: secondsFlag(flags, 'ttl', before.ttlSeconds, 1, maxTtlSeconds),
    assignments: before.assignments,
    allow: flags.allow ?? before.allow,
  })
}
