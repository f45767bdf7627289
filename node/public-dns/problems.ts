// What people are told about public DNS: each problem with its remedy. Pure.
import { someOf } from '../base/many.ts'
import type { ProviderFault } from './errors.ts'
import { maxAlarmLength, maxHosts } from './limits.ts'
import { pipxInstall } from './model/lexicon.ts'
import { type DnsProblem, type HostEntry, publicAddressAnnotation, scopeAnnotation } from './model/status.ts'

const at =
  (level: DnsProblem['level']) =>
  (reason: string, what: string, remedy: string): DnsProblem => ({ level, reason, what, remedy })
const broken = at('broken')
const note = at('note')

/** A host as an argument of a command. */
export const forShell = (host: string): string => (host.startsWith('*') ? `'${host}'` : host)
const optOut = `To manage the name yourself, annotate its Ingress or route with ${scopeAnnotation}=false.`
const installLexicon = `On every node, run \`apt install pipx && ${pipxInstall}\` as root.`

const providerTexts: Readonly<Record<ProviderFault['reason'], readonly [cause: string, remedy: string]>> = {
  CredentialsRefused: [
    'the provider refuses the credentials',
    'Create a token that may edit the zone, and run `shoal dns setup --token-file FILE`.',
  ],
  RateLimited: [
    "the provider's rate limit is reached",
    'Shoal waits and retries. Do other tools use the same account?',
  ],
  ProviderUnreachable: ['the provider is unreachable', 'Check that every node can connect to it.'],
  ProviderFailed: ['the provider reports an error', 'Check the provider, zone and TTL given to `shoal dns setup`.'],
  LexiconMissing: ['Lexicon is not installed', installLexicon],
  LexiconTooOld: ['Lexicon is too old for this provider', installLexicon],
  ChangeNotApplied: [
    'the provider did not apply a change as requested',
    'Correct the record at your provider, or try a newer Lexicon if you use it.',
  ],
  RecordsChanged: [
    'Shoal has stopped all updates, because other records were changed or deleted during one of its writes',
    'Compare these records with your zone, restore any that you did not change, and run `shoal dns resume`.',
  ],
}

/** `name` is a zone, or a name in it. */
export function providerProblem(name: string, { reason, detail }: ProviderFault): DnsProblem {
  const [cause, remedy] = providerTexts[reason]
  return {
    ...broken(reason, `The DNS records of ${name} cannot be updated: ${cause}`, remedy),
    detail: detail.slice(0, maxAlarmLength),
  }
}

/** A test of `shoal dns setup` for something that not every cluster needs. */
export const failedTrial = (feature: string, { detail }: ProviderFault): DnsProblem => ({
  ...note(
    'DnsTrialFailed',
    `The provider failed the test of ${feature}`,
    'If you need such records, check the permissions of the token and run `shoal dns setup`, or manage them yourself.',
  ),
  detail,
})

/** Somebody has written the Secret without the command. */
export const invalidSettings = (mistake: string): DnsProblem =>
  broken('InvalidSettings', `The DNS settings are invalid: ${mistake}`, 'Run `shoal dns setup`.')

/** An older peer would stop updating the records once it runs the controllers. */
export const upgradeNeeded = broken(
  'UpgradeNeeded',
  'Some nodes run a version that cannot manage DNS records',
  'Run `shoal upgrade`.',
)

/** Any peer may have to write the records. */
export const lexiconMissing = (node: string): DnsProblem =>
  broken('LexiconMissing', `${node} cannot update DNS records: Lexicon is not installed`, installLexicon)

/** The same for a version that calls a retired API. */
export const lexiconTooOld = (node: string, minimum: string): DnsProblem =>
  broken('LexiconTooOld', `${node} cannot update DNS records: the provider needs Lexicon ${minimum}`, installLexicon)

/** The annotation is not quoted, since a URL may contain a token. */
export const unknownAddress = (node: string, cause: string): DnsProblem =>
  broken(
    'UnknownAddress',
    `The public address of ${node} is unknown: ${cause}`,
    `Set its annotation ${publicAddressAnnotation} to IP addresses, a DNS name, a URL that returns the address, or none.`,
  )

/** The name needs an administrator's consent. */
export const notAssigned = ({ host, namespace }: HostEntry, cause: string): DnsProblem =>
  broken(
    'DnsNotAssigned',
    `${host} gets no DNS record: ${cause}`,
    `An administrator can allow it with \`shoal dns assign ${forShell(host)} ${namespace}\`. ${optOut}`,
  )

/** Records of somebody else that lead to this cluster. */
export const manualRecord = (host: string): DnsProblem =>
  note(
    'DnsManualRecord',
    `${host} has a DNS record that Shoal did not create, and that does not follow the nodes`,
    `Run \`shoal dns adopt ${forShell(host)}\` to have Shoal manage it.`,
  )

/** Records of somebody else that lead elsewhere. */
export const foreignRecord = (host: string, values: readonly string[]): DnsProblem =>
  broken(
    'DnsForeignRecord',
    `${host} has a DNS record that Shoal did not create, pointing to ${someOf(values)}`,
    `Run \`shoal dns adopt ${forShell(host)}\` to replace it. ${optOut}`,
  )

/** Also what a cluster finds that was restored from the backup of another. */
export const otherCluster = (host: string): DnsProblem =>
  broken(
    'DnsOtherCluster',
    `The DNS records of ${host} belong to another Shoal cluster`,
    `If this cluster replaces that one, run \`shoal dns adopt ${forShell(host)}\`. ${optOut}`,
  )

/** No node qualifies for the host's scope. */
export const noAddress = ({ host, scope }: HostEntry): DnsProblem =>
  broken(
    'DnsNoAddress',
    `${host} gets no DNS record: no Ready node has a ${scope} address`,
    '`shoal dns status` lists the addresses of the nodes.',
  )

/** The last public node has left the cluster, or has lost its annotation. */
export const noPublicNode = (host: string): DnsProblem =>
  broken(
    'DnsNoPublicNode',
    `${host} keeps its last public address, but no node has one any more`,
    `Add a public node, or annotate one with ${publicAddressAnnotation}. ` +
      `To publish LAN addresses, run \`shoal dns adopt ${forShell(host)}\`.`,
  )

/** Lexicon cannot change the TTL of a record safely. */
export const longTtl = (host: string, ttlSeconds: number): DnsProblem =>
  note('DnsLongTtl', `${host} has a TTL of ${ttlSeconds} s, which delays a failover`, 'Lower it at your provider.')

/** The annotation has an unknown value, which counts as `false`. */
export const invalidScope = (host: string): DnsProblem =>
  broken(
    'DnsInvalidAnnotation',
    `${host} gets no DNS record: its annotation ${scopeAnnotation} is invalid`,
    'Set it to public, private or false.',
  )

/** Kubernetes accepts hosts that DNS does not. */
export const nameTooLong = (host: string): DnsProblem =>
  broken('DnsNameTooLong', `${host} gets no DNS record: it or one of its labels is too long`, 'Choose a shorter host.')

/** Told of the first host beyond the limit. */
export const tooManyHosts = (hosts: readonly string[]): DnsProblem =>
  broken(
    'DnsTooManyHosts',
    `Shoal manages DNS records for at most ${maxHosts} hosts, which leaves out ${someOf(hosts)}`,
    `Use a wildcard record, and annotate the hosts that it covers with ${scopeAnnotation}=false.`,
  )
