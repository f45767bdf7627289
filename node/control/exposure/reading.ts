// Reads what takes connections on this node, who has opened it, and the node's addresses and firewalls.
import { readFile } from 'node:fs/promises'
import type { OpenPort } from '../../base/findings/exposure.ts'
import { ingressClasses, ingresses, nodes, pods } from '../../client/resource-types.ts'
import { readAnnotations } from '../../ingress/model/ingress/annotations.ts'
import { ingressPorts } from '../../ingress/port-claims.ts'
import { clientsPort } from '../../network/clients/rules.ts'
import { commandFailed } from '../../network/errors.ts'
import { readFirewalls } from '../../network/firewall/reading.ts'
import { commandTimeoutMs } from '../../network/limits.ts'
import type { Served } from '../../network/network.ts'
import { webPorts } from '../../network/proxy/port-claims.ts'
import { addressText } from '../../objects/address-ranges.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { isOnInternet } from '../../objects/node-address.ts'
import { allowsSite, noClients } from '../../objects/services/allowed-clients.ts'
import { isOwnIngress } from '../../objects/services/ingress-class.ts'
import { expecting } from '../../platform/failures.ts'
import { interfacesNow } from '../../platform/kernel/interfaces.ts'
import { runCommand } from '../../platform/processes.ts'
import { publicAddressAnnotation } from '../../public-dns/model/status.ts'
import { type Listener, openPorts, type OuterAddress } from './plan.ts'

/** Devices that lead only to this node's containers or to other nodes. */
const innerDevice = /^(?:lo$|shoal|docker\d|br-[\da-f]{12}$|veth)/
/** Protocol, address, device, port, and the first process with its ID. */
const socketLine =
  /^(tcp|udp) +\S+ +\d+ +\d+ +\[?([^\s\]%]+)\]?(?:%(\S+))?:(\d+) +\S+(?: +users:\(\("(.*?)",pid=(\d+))?/gm
const anyAddress: Readonly<Record<string, string>> = { node: '0.0.0.0', node6: '::' }

async function outputOf(command: string, ...args: readonly string[]): Promise<string> {
  const { status, stdout, stderr } = await runCommand(command, args, { timeoutMs: commandTimeoutMs })
  if (status !== 0) throw commandFailed.make({ command, reason: stderr.trim() })
  return stdout
}

const ofPod = ({ metadata }: Pod) => ({ project: metadata.namespace ?? '', openedBy: `Pod ${metadata.name}` })

/** A process of a Pod in the host's network has the Pod's UID in the name of its cgroup. */
async function podOf(pid: string, ownPods: readonly Pod[]): Promise<Pod | undefined> {
  const cgroups = await readFile(`/proc/${pid}/cgroup`, 'utf8').catch(expecting(['ENOENT', 'ESRCH'], ''))
  return ownPods.find(({ metadata }) => cgroups.replaceAll('_', '-').includes(`pod${metadata.uid}`))
}

async function readSockets(ownPods: readonly Pod[]): Promise<readonly Listener[]> {
  const listed = await outputOf('ss', '--listening', '--numeric', '--tcp', '--udp', '--processes')
  const found: Listener[] = []
  for (const [, protocol = '', address = '', device, number, program = 'kernel', pid] of listed.matchAll(socketLine)) {
    const port = Number(number)
    // The proxy's table admits only other nodes there.
    if (port === clientsPort && pid === undefined) continue
    const pod = pid === undefined ? undefined : await podOf(pid, ownPods)
    const owner =
      pod === undefined ? { project: '', openedBy: Number(pid) === process.pid ? 'shoal' : program } : ofPod(pod)
    found.push({ protocol, address: address.replace(/^::ffff:(?=.*\.)/, ''), device, port, ...owner })
  }
  return found
}

const outerRanges = (ranges: readonly string[] | undefined): readonly string[] | undefined =>
  ranges?.filter((range) => `${range}/32` !== noClients)

/** The Ingresses and Gateways behind a socket. */
function entrancesAt(socket: Listener, { informers }: Served): readonly Listener[] {
  const port = `${socket.port}/${socket.protocol}`
  const classes = informers.of(ingressClasses).cache.list()
  const all = webPorts.includes(port) ? informers.of(ingresses).cache.list() : []
  const ofIngresses = all
    .filter((ingress) => isOwnIngress(ingress, classes))
    .map((ingress) => {
      const hosts = new Set((ingress.spec?.rules ?? [{}]).map(({ host }) => host ?? '*'))
      const { allowed } = readAnnotations(ingress, classes).settings.request
      const ranges = allowed?.map(({ first, last }) => [...new Set([first, last])].map(addressText).join('-'))
      const sources = outerRanges(ranges)?.concat(allowsSite(ingress.metadata) ? ['its site'] : [])
      return { project: ingress.metadata.namespace ?? '', openedBy: `Ingress for ${[...hosts].join(', ')}`, sources }
    })
  const ofGateways = ingressPorts
    .claims(informers)
    .filter((claim) => claim.port === port && claim.object?.kind === 'Gateway')
    .map(({ object }) => ({ project: object?.namespace ?? '', openedBy: `Gateway ${object?.name}` }))
  return [...ofIngresses, ...ofGateways].map((owner) => ({ ...socket, ...owner }))
}

/** A rule without a backend refuses connections. */
function proxied({ rulesByOwner }: Served, ownPods: readonly Pod[]): readonly Listener[] {
  return [...rulesByOwner].flatMap(([key, rules]) =>
    rules.flatMap(({ frontend, backends: [backend], sources }) => {
      if (backend === undefined || frontend.inside === true) return []
      const [project = '', name] = key.split('/')
      const hasBackend = ({ status }: Pod): boolean => (status?.podIPs ?? []).some(({ ip }) => ip === backend.address)
      const pod = key === '' ? ownPods.find(hasBackend) : undefined
      const owner = pod === undefined ? { project, openedBy: `Service ${name}` } : ofPod(pod)
      const address = anyAddress[frontend.address] ?? frontend.address
      return { ...frontend, ...owner, address, backend, sources: outerRanges(sources) }
    }),
  )
}

function outerAddresses(self: string, served: Served | undefined): readonly OuterAddress[] {
  const node = served?.informers.of(nodes).cache.get(self)
  const hasPublicAddress = node?.metadata.annotations?.[publicAddressAnnotation] !== undefined
  const isPublicNode = hasPublicAddress || (node !== undefined && isOnInternet(node))
  const published = isPublicNode ? (node?.status?.addresses ?? []).map(({ address }) => address) : []
  return Object.entries(interfacesNow())
    .filter(([device]) => !innerDevice.test(device))
    .flatMap(([label, addresses = []]) =>
      addresses
        .filter(({ scopeid = 0 }) => scopeid === 0)
        .map(({ address, family }) => ({
          device: label.replace(/:.*/, ''),
          address,
          isForwardedTo: family === 'IPv4' && published.includes(address),
        })),
    )
}

/** The open ports of the node `self`. A witness serves nothing. Throws SHOAL_NETWORK_COMMAND_FAILED. */
export async function readOpenPorts(self: string, served?: Served): Promise<readonly OpenPort[]> {
  const ownPods = served?.informers.of(pods, `spec.nodeName=${self}`).cache.list() ?? []
  const sockets = await readSockets(ownPods)
  const ofShoal = sockets.filter(({ openedBy }) => openedBy.startsWith('shoal'))
  const entrances = served?.hasEntrances === true ? ofShoal.flatMap((socket) => entrancesAt(socket, served)) : []
  return openPorts({
    addresses: outerAddresses(self, served),
    listeners: [...sockets, ...entrances, ...(served === undefined ? [] : proxied(served, ownPods))],
    firewalls: await readFirewalls(await outputOf('nft', 'list', 'chains')),
    podCidrs: served?.podCidrs ?? [],
  })
}
