// Leads a check of the Pod network: starts a probe on each machine, has the probes try each other, and stops them. The
// daemon does this, so an interrupted command changes nothing. A guest's answers count only for the guest itself.
import { isTrusted } from '../../../protocol/base/roles.ts'
import type { PeerRecord } from '../../../protocol/engine/types.ts'
import { withTimeout } from '../../base/clock.ts'
import type { PodNetworkCheck } from '../../base/control.ts'
import { addressNumber, addressRange, contains } from '../../objects/address-ranges.ts'
import { type Json, parseObject } from '../../peer/records.ts'
import { maxTargets, pendingAfterMs, stepTimeoutMs } from './limits.ts'
import type { Probes } from './probes.ts'
import type { CheckDeps, Step } from './types.ts'

/** A machine's probe, or without an address the answer that says why it has none. */
interface Started {
  readonly machine: PeerRecord
  readonly address: string | undefined
  readonly answer: Json
}

/** Longer reasons are cut off. */
const reasonMaxChars = 200

const silent: Json = { refused: 'it does not answer' }

/** Returns another machine's answer, or `{ refused }`. `tooOld` names the versions that do not know the question. */
export async function askOther(
  { peer }: Pick<CheckDeps, 'peer'>,
  to: PeerRecord,
  question: Json,
  tooOld = 'older than 0.2.0',
): Promise<Json> {
  const state = peer.members.members().find(({ peerId }) => peerId === to.peer)?.state
  if (state === 'dead' || state === 'left') return silent
  const reply = await peer.ask(to.peer, Buffer.from(JSON.stringify(question)))
  if (!('frame' in reply)) return silent
  return parseObject(reply.frame) ?? { refused: `its daemon is ${tooOld}, or is still starting` }
}

/** Repeats a question while its answer is pending. */
async function settled({ clock }: CheckDeps, ask: () => Promise<Json>): Promise<Json> {
  const late: Json = { refused: 'it did not finish in time' }
  const untilMs = clock.bootMs() + stepTimeoutMs
  for (let waitedMs = 0; waitedMs < stepTimeoutMs; waitedMs += pendingAfterMs) {
    const answer = await withTimeout(clock, Math.max(0, untilMs - clock.bootMs()), ask(), late)
    if (answer['pending'] !== true) return answer
  }
  return late
}

/** A machine must not direct the probes of others at anything but its own Pods. */
function addressIn({ address }: Json, machine: PeerRecord, { nodes }: CheckDeps): string | undefined {
  if (typeof address !== 'string') return undefined
  const range = addressRange(nodes().find(({ metadata }) => metadata.name === machine.name)?.spec?.podCIDR ?? '')
  const number = addressNumber(address)
  return range !== undefined && number !== undefined && contains([range], number) ? address : undefined
}

/** The probes that follow this one in a circle. */
function targetsOf(own: Started, all: readonly Started[]): readonly Started[] {
  const at = all.indexOf(own)
  return [...all.slice(at + 1), ...all.slice(0, at)].filter(({ address }) => address !== undefined).slice(0, maxTargets)
}

/** `tried`: the machines of the targets. `lasted`: those whose probes ran to the end; only they can have failed. */
function resultOf(node: string, answer: Json, tried: readonly string[], lasted: ReadonlySet<string>): PodNetworkCheck {
  const { dns, service, targets, refused } = answer
  if (typeof dns !== 'boolean' || typeof service !== 'boolean' || !Array.isArray(targets)) {
    const reason = typeof refused === 'string' ? refused : 'its answer is not valid'
    return { node, unchecked: reason.slice(0, reasonMaxChars).replaceAll(/\p{C}/gu, ' ') }
  }
  const pods = (tried.length === 0 ? [node] : tried).map((other, at) => ({
    node: other,
    packets: (['large', 'small'] as const).find((size) => size === targets[at]) ?? ('none' as const),
  }))
  return { node, dns, service, pods: pods.filter((pod) => pod.packets === 'large' || lasted.has(pod.node)) }
}

/** Checks the machines that `shoal doctor` examines. A guest checks only itself, against some full peers. */
export async function checkPodNetwork(deps: CheckDeps, probes: Probes): Promise<readonly PodNetworkCheck[]> {
  const { peer } = deps
  const self = peer.peers().find((record) => record.peer === peer.peerId)
  if (self === undefined) return []
  const ask = (to: PeerRecord, what: Step, targets?: unknown): Promise<Json> =>
    settled(deps, () => (to === self ? probes.answer(to.peer, what, targets) : askOther(deps, to, { what, targets })))
  const withPods = peer.survivors.examined().asked.filter(({ role }) => role !== 'witness')
  const others = isTrusted(self) ? withPods : withPods.filter(({ role }) => role === 'peer').slice(0, maxTargets)

  const started = await Promise.all(
    [self, ...others].map(async (machine): Promise<Started> => {
      const answer = await ask(machine, 'probe-start')
      return { machine, answer, address: addressIn(answer, machine, deps) }
    }),
  )
  const checked = started.filter(({ machine }) => isTrusted(self) || machine === self)
  const runs = await Promise.all(
    checked.map(async (own) => {
      const targets = targetsOf(own, started)
      const addresses = targets.map(({ address }) => address)
      const answer = own.address === undefined ? own.answer : await ask(own.machine, 'probe-run', addresses)
      return { node: own.machine.name, answer, tried: targets.map(({ machine }) => machine.name) }
    }),
  )
  const lasted = new Set<string>()
  await Promise.all(
    started.map(async ({ machine, address }) => {
      const stopped = ask(machine, 'probe-stop')
      // Nobody waits a second time for a machine that is silent.
      if (address !== undefined && (await stopped)['hasRun'] === true) lasted.add(machine.name)
    }),
  )
  return runs.map(({ node, answer, tried }) => resultOf(node, answer, tried, lasted))
}
