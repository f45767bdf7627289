// Decides what `shoal add` does: which cluster is meant, who invites, and which steps each machine still lacks. Pure.
// It goes by what the machines say now, and no run keeps a record. So a run after a failure leaves out what is done.
import { required } from '../../../protocol/base/assert.ts'
import { badArgument } from '../errors.ts'
import { isPublicIPv4, type Route } from './destination.ts'
import { differentClusters, machineUnfit, nobodyInvites } from './errors.ts'
import { chooseNames } from './names.ts'
import type { Membership, Survey } from './survey.ts'

/** Types of processors, as Node names them. */
export type Processor = 'x64' | 'arm64'

/** A machine that has answered. */
export interface Found {
  /** As the user has named it. */
  readonly host: string
  readonly survey: Survey
  /** Undefined for the machine on which the command runs. */
  readonly route: Route | undefined
  /** The IPv4 addresses of the route's host name. */
  readonly resolved: readonly string[]
}

/** A cluster that is reached through a kubeconfig. */
export interface KnownCluster {
  /** What stands in the place of a host, in messages and in the plan. */
  readonly host: string
  readonly membership: Pick<Membership, 'cluster' | 'names' | 'hasTunnel'>
}

/** A cluster or a machine, with what it says of the cluster. */
interface Party {
  readonly host: string
  readonly membership: KnownCluster['membership'] | undefined
}

/** What the user wants, and what was found. */
export interface Situation {
  readonly hosts: readonly Found[]
  /** The machine of `--via`. */
  readonly via: Found | undefined
  /** The machine on which the command runs, if it was asked. */
  readonly local: Found | undefined
  /** The cluster of the kubeconfig, if that one is meant. */
  readonly known?: KnownCluster | undefined
  /** The build that new machines get. */
  readonly build: string
  readonly asGuests: boolean
  /** Flags for `shoal init`, as words. */
  readonly initFlags: readonly string[]
}

/** What is left to do for a machine that is no member. */
export interface Newcomer {
  readonly host: string
  readonly name: string
  readonly processor: Processor
  readonly needsArchive: boolean
  readonly needsInstall: boolean
  /** Lines to add to /etc/default/shoal. */
  readonly options: readonly string[]
}

/** What a run does. */
export interface Plan {
  /** The host that makes invitations and the kubeconfig. If it is among the newcomers, it makes the cluster first. */
  readonly inviter: string
  readonly newcomers: readonly Newcomer[]
  /** Hosts that are in the cluster already, and are left as they are. */
  readonly members: readonly { readonly host: string; readonly name: string }[]
}

const processors: ReadonlyMap<string, Processor> = new Map([
  ['amd64', 'x64'],
  ['arm64', 'arm64'],
])
const oldestReleases: ReadonlyMap<string, number> = new Map([
  ['debian', 12],
  ['ubuntu', 22],
])
const sshPort = 22

/** Host names that the API has too; a cluster lets no guest in under them. */
const apiNames = ['kubernetes', 'shoal'] as const

const isFullPeer = ({ survey }: Found): boolean => survey.membership?.isFullPeer === true
const partyOf = ({ host, survey }: Found): Party => ({ host, membership: survey.membership })
const isMember = ({ survey }: Found): boolean => survey.membership !== undefined

/** Whether the machine on which the command runs has a say: only if no other one is known to invite. */
export const needsLocal = (hosts: readonly Found[], via: Found | undefined): boolean =>
  via === undefined && !hosts.some(isFullPeer)

/** Throws SHOAL_MACHINE_UNFIT unless Shoal runs on the machine. */
function processorOf({ host, survey }: Found): Processor {
  const { system, like, release, architecture } = survey
  const isDebianLike = [system, ...like].some((id) => oldestReleases.has(id))
  if (!isDebianLike) throw machineUnfit.make({ host, reason: `its system is ${system}` })
  const isTooOld = Number.parseInt(release, 10) < (oldestReleases.get(system) ?? 0)
  if (isTooOld) throw machineUnfit.make({ host, reason: `its system is ${system} ${release}` })
  if (!survey.hasSystemd) throw machineUnfit.make({ host, reason: 'systemd is not running' })
  const processor = processors.get(architecture)
  if (processor === undefined) throw machineUnfit.make({ host, reason: `its architecture is ${architecture}` })
  return processor
}

/**
 * The host name, if it leads to the machine through a cloud's 1:1 NAT: the machine cannot know that address by itself.
 * A jump host or another port suggests that the address is a gateway's, which passes on nothing else.
 */
function outsideAddress({ route, resolved, survey }: Found): string | undefined {
  if (route === undefined || route.isProxied || route.port !== sshPort) return undefined
  const isOutside = (address: string): boolean => isPublicIPv4(address) && !survey.addresses.includes(address)
  return resolved.length > 0 && resolved.every(isOutside) ? route.hostName : undefined
}

function newcomerOf(found: Found, name: string, build: string, hasTunnel: boolean): Newcomer {
  const { host, survey } = found
  const isInPlace = survey.installedBuild === build
  const nameByItself = survey.configuredName === '' ? survey.hostName.toLowerCase() : survey.configuredName
  // VXLAN needs an address that the machine has.
  const address = hasTunnel && survey.configuredAddress === '' ? outsideAddress(found) : undefined
  return {
    host,
    name,
    processor: processorOf(found),
    needsArchive: !isInPlace && !survey.receivedBuilds.includes(build),
    needsInstall: !isInPlace || !survey.isWaiting,
    options: [
      ...(name === nameByItself ? [] : [`SHOAL_NAME=${name}`]),
      ...(address === undefined ? [] : [`SHOAL_ADDRESS=${address}`]),
    ],
  }
}

/** Two installations at once would destroy each other. */
function checkDistinct(hosts: readonly Found[]): void {
  for (const same of Map.groupBy(hosts, ({ survey }) => survey.identity).values()) {
    if (same.length === 1) continue
    const argument = same.map(({ host }) => host).join(' ')
    throw badArgument.make({ argument, expected: 'each machine once; these are the same machine' })
  }
}

function checkOneCluster(members: readonly Party[]): void {
  const clusterOf = ({ membership }: Party): string => membership?.cluster ?? ''
  if (new Set(members.map(clusterOf)).size <= 1) return
  throw differentClusters.make({
    members: members.map((member) => `${member.host} (${clusterOf(member).slice(0, 8)})`),
  })
}

/** Who invites to the cluster that is meant; undefined if there is no cluster yet. */
function existingInviter({ hosts, via, local, known }: Situation): Party | undefined {
  if (known !== undefined) {
    checkOneCluster([known, ...hosts.filter(isMember).map(partyOf)])
    return known
  }
  if (via !== undefined && !isFullPeer(via)) {
    throw nobodyInvites.make({ reason: `${via.host} is ${isMember(via) ? 'a guest or a witness' : 'in no cluster'}` })
  }
  const here = local !== undefined && needsLocal(hosts, via) ? local : undefined
  const members = [via, ...hosts, here].filter((found) => found !== undefined).filter(isMember)
  checkOneCluster(members.map(partyOf))
  const inviter = members.find(isFullPeer)
  const [lesser] = members
  if (inviter === undefined && lesser !== undefined)
    throw nobodyInvites.make({ reason: `${lesser.host} is a guest or a witness` })
  return inviter === undefined ? undefined : partyOf(inviter)
}

/**
 * Plans a run, or refuses it as a whole. Throws SHOAL_BAD_ARGUMENT and the errors of errors.ts that say that no machine
 * was changed.
 */
export function planAdd(situation: Situation): Plan {
  const { hosts, build, asGuests, initFlags } = situation
  const first = required(hosts[0], 'a host')
  checkDistinct(hosts)
  const existing = existingInviter(situation)
  if (existing === undefined && asGuests)
    throw nobodyInvites.make({ reason: 'there is no cluster yet, and a guest cannot create one' })
  const inviter = existing ?? partyOf(first)
  // If the first host is a member, an earlier run of the same command may have made the cluster with these flags.
  if (initFlags.length > 0 && inviter.host !== first.host) {
    throw badArgument.make({
      argument: initFlags.join(' '),
      expected: `these flags only for a new cluster; ${inviter.host} already belongs to one`,
    })
  }
  const fresh = hosts.filter((found) => !isMember(found))
  const peerNames = inviter.membership?.names ?? []
  const names = chooseNames(fresh, [...peerNames, ...(asGuests ? apiNames : [])])
  const nameOf = ({ host }: Found): string => required(names.get(host), 'a name for each newcomer')
  const hasTunnel = inviter.membership?.hasTunnel ?? !initFlags.includes('vxlan')
  return {
    inviter: inviter.host,
    newcomers: fresh.map((found) => newcomerOf(found, nameOf(found), build, hasTunnel)),
    members: hosts.flatMap(({ host, survey }) =>
      survey.membership === undefined ? [] : [{ host, name: survey.membership.name }],
    ),
  }
}
