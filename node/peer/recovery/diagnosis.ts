// What `shoal doctor` says: causes in one sentence each, from what this peer sees and what the others answered when they were
// asked. Pure. It names a port, a clock, a key, a version, a packet size or an incarnation, and says who sees whom.
// It guesses nothing that the answers do not show.
import { broken, type Observation, onNodes, reported, type ReportedFinding, warning } from '../../base/findings/finding.ts'
import { someOf } from '../../base/many.ts'
import { joinClockSkewMs } from '../limits.ts'
import { endpointsOf, hostsOf } from '../addresses.ts'
import { clockRemedy, offInWords, spanInWords } from '../time/clock-words.ts'
import { historyFindings, ofRefusal } from './history-findings.ts'
import type { Looked, Sight } from './sight.ts'

export interface Diagnosis {
  readonly findings: readonly ReportedFinding[]
  /** In a large cluster: how many machines were not asked. */
  readonly unasked?: number
  /** Row by row who answers: this peer, then the others in the order of their names. `sees`: whom it takes to be alive. */
  readonly views: readonly { readonly name: string; readonly answers: boolean; readonly sees: readonly string[]; readonly misses: readonly string[] }[]
}

const noQuorumRemedy = 'Bring the missing nodes back, or restore their connection.'

/** Another answer than a clock's is due below this difference: messages take time and clocks are set in steps. */
const clockWarningMs = 2_000

/** `looked` are the other agreed peers; `ends` when this peer's certificates end; `clusterMs` the cluster's time, if it has one of its own. */
export function diagnose(own: Sight, looked: readonly Looked[], ends: { readonly certificateMs: number }, clusterMs?: number): Diagnosis {
  const names = new Map([[own.peer, own.name], ...looked.map(({ record }) => [record.peer, record.name] as const)])
  const nameOf = (peer: string): string => names.get(peer) ?? peer
  const seen = [own, ...looked.flatMap(({ sight }) => (sight === undefined ? [] : [sight]))]
  const role = own.role === 'guest' || own.role === 'witness' ? own.role : 'peer'
  const self = { peer: own.peer, name: own.name, role, addresses: [], zone: '' } as const
  const ofHistory = historyFindings(own, seen, [self, ...looked.map(({ record }) => record)], clusterMs ?? own.wallMs)
  // A fork, or voters that may not vote, are the reason if there is no quorum.
  const isExplained = ofHistory.some(({ severity }) => severity === 'broken')
  const findings = [
    ...ofHistory,
    ...(isExplained ? [] : agreement(own, looked, nameOf).map((found) => reported([], found))),
    ...(ownNarrowPath(own, looked) ?? looked.flatMap((one) =>
      (one.sight === undefined ? [unanswered(own, one, looked)] : differences(own, one, one.sight)))),
    ...clocks(own, looked, clusterMs),
    ...brokenWays(own, looked, nameOf),
    ...ownFaults(own, ends.certificateMs, clusterMs ?? own.wallMs, nameOf).map((found) => onNodes([own.name], found)),
  ]
  const views = [own.peer, ...looked.map(({ record }) => record.peer)].map((peer) => {
    const sight = seen.find((one) => one.peer === peer)
    const others = [...names.keys()].filter((other) => other !== peer)
    return {
      name: nameOf(peer), answers: sight !== undefined,
      sees: sight === undefined ? [] : others.filter((other) => !sight.misses.includes(other)).map(nameOf),
      misses: sight === undefined ? [] : others.filter((other) => sight.misses.includes(other)).map(nameOf),
    }
  })
  return { findings: findings.sort((a, b) => Number(a.severity === 'warning') - Number(b.severity === 'warning')), views }
}

/** The diagnosis of a large cluster, of which `unasked` machines were not asked; `missed` names those of them that are not heard. */
export function withUnasked(diagnosis: Diagnosis, unasked: number, missed: readonly string[]): Diagnosis {
  const finding = onNodes(missed, broken('nodes-not-checked', `also unreachable, and not checked: ${someOf(missed)}`, '`shoal status --verbose` lists them.'))
  return { ...diagnosis, findings: missed.length === 0 ? diagnosis.findings : [finding, ...diagnosis.findings], unasked }
}

function ownFaults(own: Sight, certificateMs: number, nowMs: number, nameOf: (peer: string) => string): readonly Observation[] {
  const faults: Observation[] = []
  if (certificateMs < nowMs) faults.push(broken('node-certificate-expired', `the certificates of ${own.name} expired on ${new Date(certificateMs).toISOString()}`))
  return [...faults, ...ofRefusal(own, nameOf)]
}

function agreement(own: Sight, looked: readonly Looked[], nameOf: (peer: string) => string): readonly Observation[] {
  if (own.quorum) return []
  const voters = own.role === 'guest' ? votersBy(looked) : own.voters
  if (voters === undefined) return [broken('no-quorum', `no node that holds the state answers ${own.name}, which has no copy of it: nothing changes there, and its Pods that need a lease are stopped`, noQuorumRemedy)]
  const answering = new Set([own.peer, ...looked.flatMap(({ sight }) => (sight === undefined ? [] : [sight.peer]))])
  const missing = voters.filter((voter) => !answering.has(voter)).map(nameOf)
  const there = voters.length - missing.length
  const needed = Math.floor(voters.length / 2) + 1
  if (there >= needed) return [warning('no-leader', `no leader is known although ${there} of ${voters.length} voters answer: an election may be under way`)]
  return [broken('no-quorum', `no quorum: ${there} of ${voters.length} voters answer and ${needed} are needed; missing ${missing.join(', ')}: nothing is written, and Pods that need a lease are stopped`, noQuorumRemedy)]
}

/** Who votes, as the full peer has it that answered and knows most; undefined if none did. */
function votersBy(looked: readonly Looked[]): readonly string[] | undefined {
  const full = looked.flatMap(({ sight }) => (sight === undefined || sight.role === 'guest' || sight.role === 'witness' ? [] : [sight]))
  return full.toSorted((a, b) => b.commit - a.commit)[0]?.voters
}

/** If long messages reach none of several nodes that answer short ones, this node is what the paths have in common. */
function ownNarrowPath(own: Sight, looked: readonly Looked[]): readonly ReportedFinding[] | undefined {
  if (looked.length < 2 || !looked.every(({ small }) => small === true)) return undefined
  const cause = `the network of ${own.name} loses large packets: the other nodes answer only its short messages`
  return [onNodes([own.name], broken('path-mtu', cause, 'Check its connection for packet loss, or lower its MTU.'))]
}

/** Silence does not show which end is at fault. It names this peer too, unless others blame the silent one. */
function unanswered(own: Sight, silent: Looked, looked: readonly Looked[]): ReportedFinding {
  const { name, peer } = silent.record
  const found = unreachable(silent)
  if (silent.isUnhealthy === true) return onNodes([name], found)
  if (found.code === 'path-mtu') {
    const remedy = `Check the path between ${own.name} and ${name} for packet loss, or lower the MTU of one of them.`
    return onNodes([name, own.name], { ...found, remedy })
  }
  const others = looked.flatMap(({ sight }) => sight ?? [])
  const isConfirmed = looked.length === 1 || others.some(({ misses }) => misses.includes(peer))
  if (found.code !== 'node-no-response' || isConfirmed) return onNodes([name], found)
  const doubt = others.length === 0
    ? `No node answers ${own.name}, so the fault may be on ${own.name} itself.`
    : `Other nodes still see ${name}, so the fault may be on ${own.name} or on the link between the two.`
  return onNodes([name, own.name], { ...found, remedy: `${found.remedy} ${doubt}` })
}

/** Why a peer did not answer, from what the system said when it was dialled. */
function unreachable({ record, why, small }: Looked): Observation {
  const at = `${(record.endpoints === undefined ? hostsOf(record.addresses) : endpointsOf(record.endpoints).map(({ host }) => host)).join(', ') || 'an unknown address'}, TCP port ${portsOf(record.addresses)}`
  if (small === true)
    return broken(
      'path-mtu',
      `${record.name} answers short messages and no long ones (${at}): something on the way drops large packets`,
    )
  if (/ECONNREFUSED/.test(why)) return broken('daemon-not-listening', `nothing listens at ${record.name} (${at}): the node is up, but its daemon is stopped or uses another port`, 'Run `systemctl status shoal` there.')
  if (/EHOSTUNREACH|ENETUNREACH/.test(why)) return broken('node-no-response', `there is no route to ${record.name} (${at}): the node is off, or the route is missing`, 'Start it, or check the routes.')
  if (/remote peer|identity|peer id/i.test(why)) return broken('node-key-mismatch', `a machine with another key answers in place of ${record.name} (${at}): the address is taken, or its data directory was replaced`)
  // The transport's own words for this say nothing to people.
  const reason = /muxer|(stream|connection) .*(closed|closing|reset|aborted)/i.test(why) ? 'the connection broke' : why
  const remedy = 'Check that the node is on, and that no firewall drops the packets.'
  return broken('node-no-response', `no answer from ${record.name} (${at}): ${reason}`, remedy)
}

const portsOf = (addresses: readonly string[]): string => [...new Set(addresses.map((address) => /\/tcp\/(\d+)/.exec(address)?.[1] ?? ''))].join(', ')

/** Clocks that differ from the cluster's time, or from this peer's clock where there is no such time. */
function clocks(own: Sight, looked: readonly Looked[], clusterMs: number | undefined): readonly ReportedFinding[] {
  const others = looked.flatMap(({ record, sight, atMs, tookMs }) =>
    (sight === undefined ? [] : [{ name: record.name, aheadMs: sight.wallMs - (atMs - tookMs / 2), vagueMs: tookMs / 2 }]))
  const all = [{ name: own.name, aheadMs: own.wallMs - (clusterMs ?? own.wallMs), vagueMs: 0 }, ...others]
  return all.filter(({ aheadMs, vagueMs }) => Math.abs(aheadMs) > clockWarningMs + vagueMs).map(({ name, aheadMs }) => {
    const offset = clusterMs === undefined ? `${spanInWords(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead of' : 'behind'} that of ${own.name}` : offInWords(aheadMs)
    const effect = clusterMs === undefined
      ? 'nodes cannot join through it, and tokens that it signs may expire early'
      : "Shoal uses the cluster's time, but the Pods there see the wrong one"
    const cause = `the clock of ${name} is ${offset}`
    const isFar = Math.abs(aheadMs) > joinClockSkewMs
    return onNodes([name], isFar ? broken('clock-skew', `${cause}: ${effect}`, clockRemedy) : warning('clock-skew', cause, clockRemedy))
  })
}

function differences(own: Sight, looked: Looked, other: Sight): readonly ReportedFinding[] {
  const { name } = looked.record
  const found: Observation[] = []
  if (other.messageVersion !== own.messageVersion) {
    found.push(broken('protocol-mismatch', `${name} speaks version ${other.messageVersion} of the protocol and ${own.name} version ${own.messageVersion}`, 'Upgrade the older one.'))
  } else if (other.version !== own.version) found.push(warning('version-mismatch', `${name} runs ${other.version} and ${own.name} ${own.version}`, 'Run `shoal upgrade`.'))
  if (other.lineage.incarnation !== own.lineage.incarnation) {
    const cause = `${name} is at incarnation ${other.lineage.incarnation} of the cluster and ${own.name} at ${own.lineage.incarnation}`
    found.push(broken('incarnation-mismatch', cause, 'Check its log for the reason.'))
  }
  return found.map((one) => onNodes([name, own.name], one))
}

/** Ways between two others that are broken though both answer here. */
function brokenWays(own: Sight, looked: readonly Looked[], nameOf: (peer: string) => string): readonly ReportedFinding[] {
  const answering = new Set([own.peer, ...looked.flatMap(({ sight }) => (sight === undefined ? [] : [sight.peer]))])
  return looked.flatMap(({ sight }) => (sight?.misses ?? [])
    .filter((missed) => answering.has(missed))
    .map((missed) => {
      const [from, to] = [nameOf(sight?.peer ?? ''), nameOf(missed)]
      return onNodes([from, to], broken('link-broken', `${from} does not see ${to}, which answers here`, 'Check the network between the two.'))
    }))
}
