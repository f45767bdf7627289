// Starts a relay (entry.ts) for each Pod of this node that has Docker's defaults, and listens over IPv4 only at a port
// that is published over IPv6.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Clock, delay, every } from '../../base/clock.ts'
import { CoalescedRun } from '../../base/coalesced-run.ts'
import type { Startable } from '../../base/lifecycle.ts'
import type { Logger } from '../../base/logger.ts'
import { together } from '../../client/informer.ts'
import type { Informers } from '../../client/informers.ts'
import { nodes, pods, services } from '../../client/resource-types.ts'
import type { Runtime } from '../../kubelet/runtime/types.ts'
import { commandFailed } from '../../network/errors.ts'
import { peerPortKey, protocolOf } from '../../network/proxy/model.ts'
import { hasDockerDefaults } from '../../objects/docker/annotations.ts'
import { disablesIpv6 } from '../../objects/docker/network-settings.ts'
import type { ContainerPort, Pod, Service } from '../../objects/generated/core-v1.ts'
import { interfaceAddresses } from '../../objects/services/allowed-clients.ts'
import { familiesOf, familyOf } from '../../objects/services/ip-families.ts'
import { inNetworkOf, programAt, startDetached } from '../../platform/detached/program.ts'
import { socketsOf } from '../../platform/kernel/listening-ports.ts'
import { putBehind } from '../../platform/priority.ts'
import { hasEnded } from '../../platform/process-table.ts'
import { edgeDirectory } from '../files.ts'
import { ipv4Only, relayName, type RelaySettings } from './plan.ts'

/** A program may begin to listen at any time. */
const checkEveryMs = 10_000
/** A relay that does not start must not keep IPv4 clients from its Pod. */
const startTimeoutMs = 10_000
const startPollMs = 100

/** The relays of a node. */
export interface Ipv6Relays extends Startable {
  /** Resolves once the Pod, which has these addresses, has a relay or needs none. Never rejects. */
  readonly whenRelayed: (pod: Pod, addresses: readonly string[]) => Promise<void>
}

interface RelayDeps {
  readonly informers: Informers
  readonly runtime: Pick<Runtime, 'listSandboxes' | 'sandboxPid'>
  readonly clock: Clock
  readonly logger: Logger
}

const isIpv6 = (address: string): boolean => familyOf(address) === 'IPv6'
const portKey = ({ containerPort, protocol }: ContainerPort): string => peerPortKey(containerPort, protocolOf(protocol))

function isPublished({ metadata }: Pod, port: ContainerPort, all: readonly Service[]): boolean {
  const { hostPort = 0, hostIP = '', containerPort } = port
  if (hostPort !== 0 && (hostIP === '' || isIpv6(hostIP))) return true
  return all
    .filter((service) => service.metadata.namespace === metadata.namespace && familiesOf(service).includes('IPv6'))
    .filter(({ spec }) =>
      Object.entries(spec?.selector ?? {}).every(([key, value]) => metadata.labels?.[key] === value),
    )
    .some(({ spec }) => (spec?.ports ?? []).some(({ targetPort }) => targetPort === containerPort))
}

/** Undefined if the Pod needs no relay, or has one. */
async function missingRelay(pod: Pod, { informers, runtime }: RelayDeps): Promise<RelaySettings | undefined> {
  const [ipv4, ipv6] = (pod.status?.podIPs ?? []).map(({ ip }) => ip)
  if (ipv4 === undefined || ipv6 === undefined || pod.spec?.hostNetwork === true || disablesIpv6(pod)) return undefined
  const declared = (pod.spec?.containers ?? []).flatMap(({ ports }) => ports ?? [])
  const published = declared.filter((port) => isPublished(pod, port, informers.of(services).cache.list()))
  if (published.length === 0 || pod.metadata.deletionTimestamp !== undefined) return undefined
  const sandbox = (await runtime.listSandboxes(pod.metadata.uid)).find(({ ready }) => ready)
  const sandboxPid = sandbox && (await runtime.sandboxPid(sandbox.id))
  if (sandboxPid === undefined) return undefined
  const hasRelay = (await readFile(`/proc/${sandboxPid}/net/unix`, 'latin1')).includes(`@${relayName}`)
  if (hasRelay || ipv4Only(published.map(portKey), ipv4, await socketsOf(sandboxPid)).length === 0) return undefined
  // The other ports can be published later without a new Pod.
  return { sandboxPid, ipv4, ipv6, ports: declared.map(portKey) }
}

/** Resolves with its process ID. */
async function startRelay(settings: RelaySettings): Promise<number> {
  const relay = await programAt(new URL(import.meta.resolve('./entry.ts')), [JSON.stringify(settings)])
  const inPod = inNetworkOf(settings.sandboxPid, relay)
  const { status, stdout, stderr } = await startDetached(inPod, join(edgeDirectory, 'ipv6-relay.log'))
  if (status !== 0) throw commandFailed.make({ command: relayName, reason: stderr.trim() })
  putBehind(Number(stdout))
  return Number(stdout)
}

/** Keeps the relays of the node `self` running. They stay when it stops. */
export function ipv6Relays(deps: RelayDeps, self: string): Ipv6Relays {
  const { informers, clock, logger } = deps
  const ownPods = informers.of(pods, `spec.nodeName=${self}`)
  const due = new Map<string | undefined, Pod>()
  // By Pod UID. A relay that is still loading has no socket yet.
  const started = new Map<string | undefined, number>()
  const failed = (error: unknown): void => logger.warn('a relay for IPv6 could not be started', { error })
  const isIpv6InUse = (): boolean => informers.of(nodes).cache.list().flatMap(interfaceAddresses).some(isIpv6)
  const run = async (): Promise<void> => {
    const hasIpv6 = isIpv6InUse()
    for (const [uid, pid] of started) if (hasEnded(pid)) started.delete(uid)
    for (const [uid, pod] of due) {
      due.delete(uid)
      const settings = hasIpv6 && !started.has(uid) ? await missingRelay(pod, deps) : undefined
      if (settings !== undefined) started.set(uid, await startRelay(settings))
    }
  }
  const starting = new CoalescedRun({ clock, run, failed }, checkEveryMs)
  const check = (pod: Pod): void => {
    if (!hasDockerDefaults(pod)) return
    due.set(pod.metadata.uid, pod)
    starting.changed()
  }
  const awaitRelay = async (pod: Pod): Promise<void> => {
    if (!hasDockerDefaults(pod) || !isIpv6InUse()) return
    check(pod)
    const untilMs = clock.bootMs() + startTimeoutMs
    while (clock.bootMs() < untilMs && (await missingRelay(pod, deps)) !== undefined) await delay(clock, startPollMs)
  }
  let unsubscribe: (() => void) | undefined
  return {
    // The stored status may not have the addresses yet.
    whenRelayed: (pod, addresses) =>
      awaitRelay({ ...pod, status: { podIPs: addresses.map((ip) => ({ ip })) } }).catch(failed),
    start: async () => {
      const timer = every(clock, checkEveryMs, () => ownPods.cache.list().forEach(check))
      unsubscribe = together(
        ownPods.onChange(({ object }) => check(object)),
        () => timer.cancel(),
      )
    },
    stop: () => {
      unsubscribe?.()
      due.clear()
      return starting.stop()
    },
  }
}
