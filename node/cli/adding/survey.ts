// What a machine says of itself before anything is changed: reads the answer of the step `survey` in machine.sh. Pure.
// The machine may be one that nobody trusts, so every field is checked.
import { machineOccupied } from './errors.ts'
import { printable } from './shell.ts'
import { fieldOf } from '../../base/control.ts'

/** The place of a machine in a cluster. */
export interface Membership {
  readonly cluster: string
  readonly name: string
  /** Only a full peer makes invitations and kubeconfigs. */
  readonly isFullPeer: boolean
  /** Whether the cluster runs over WireGuard. Daemons that do not say have VXLAN. */
  readonly hasTunnel: boolean
  /** Of all members. */
  readonly names: readonly string[]
}

/** A machine as it was found. */
export interface Survey {
  /** ID of os-release(5), such as `debian`. */
  readonly system: string
  /** ID_LIKE: the systems that it derives from. */
  readonly like: readonly string[]
  /** VERSION_ID; empty for Debian's testing. */
  readonly release: string
  /** As dpkg names it, such as `amd64`. */
  readonly architecture: string
  readonly hasSystemd: boolean
  readonly hostName: string
  /** The same for two destinations only if they lead to one machine. */
  readonly identity: string
  /** IPv4 addresses of its interfaces. */
  readonly addresses: readonly string[]
  /** SHOAL_NAME in /etc/default/shoal; empty if it is not set. */
  readonly configuredName: string
  /** SHOAL_ADDRESS, likewise. */
  readonly configuredAddress: string
  /** The build in /opt/shoal; empty without one. */
  readonly installedBuild: string
  /** Builds that an earlier run has sent and not installed. */
  readonly receivedBuilds: readonly string[]
  /** Whether a daemon runs that waits for `init` or `join`. */
  readonly isWaiting: boolean
  readonly membership: Membership | undefined
}

/** The lines `key=value` of a step's answer; a key that is missing has the empty text. */
export function fieldsOf(answer: string): (key: string) => string {
  const lines = answer.split('\n')
  return (key) => lines.find((line) => line.startsWith(`${key}=`))?.slice(key.length + 1) ?? ''
}

function text(value: unknown, name: string): string {
  const found = fieldOf(value, name)
  return typeof found === 'string' ? printable(found) : ''
}

const words = (list: string): readonly string[] => list.split(' ').filter((word) => word !== '')

function parsed(host: string, json: string): unknown {
  try {
    return JSON.parse(json)
  } catch (error) {
    throw machineOccupied.make({ host, reason: 'its daemon returned an invalid cluster status' }, error)
  }
}

function namesIn(status: unknown): readonly string[] {
  const peers = fieldOf(status, 'peers')
  return Array.isArray(peers) ? peers.map((peer: unknown) => text(peer, 'name')) : []
}

function membershipOf(host: string, value: (key: string) => string): Membership | undefined {
  if (value('daemon') === 'joining')
    throw machineOccupied.make({
      host,
      reason: 'its daemon is still joining a cluster, or starting as a member of one',
    })
  if (value('peer') === '') return undefined
  // If it were taken for a new machine, a second cluster might be made beside its own.
  if (value('daemon') !== 'member')
    throw machineOccupied.make({ host, reason: "it has a node's data, but its daemon does not respond" })
  const peer = parsed(host, value('peer'))
  const status = parsed(host, value('status'))
  if (fieldOf(status, 'removed') === true)
    throw machineOccupied.make({ host, reason: 'it was removed from its cluster, and still has its data' })
  return {
    cluster: text(status, 'cluster'),
    name: text(peer, 'name'),
    isFullPeer: text(peer, 'role') === 'peer',
    hasTunnel: text(fieldOf(status, 'network'), 'overlay') === 'wireguard',
    names: namesIn(status),
  }
}

/** Reads the answer. Throws SHOAL_MACHINE_OCCUPIED for a machine that is neither a working member nor free. */
export function readSurvey(host: string, answer: string): Survey {
  const value = fieldsOf(answer)
  return {
    system: value('system'),
    like: words(value('like')),
    release: value('release'),
    architecture: value('architecture'),
    hasSystemd: value('systemd') === 'yes',
    hostName: value('hostname'),
    identity: value('identity'),
    addresses: words(value('addresses')),
    configuredName: value('name'),
    configuredAddress: value('address'),
    installedBuild: value('installed'),
    receivedBuilds: words(value('received')),
    isWaiting: value('daemon') === 'fresh',
    membership: membershipOf(host, value),
  }
}
