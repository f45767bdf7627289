// This machine's part in a check of the Pod network: it starts, runs and stops one probe for each machine that asks.
// Every step may be asked for again while it is pending.
import { isIPv4 } from 'node:net'
import type { PeerId } from '../../../protocol/base/ids.ts'
import { isTrusted } from '../../../protocol/base/roles.ts'
import { type Timer, withTimeout } from '../../base/clock.ts'
import { messageOf } from '../../base/errors.ts'
import type { Probe } from '../../network/probe/probe.ts'
import type { ProbeResult } from '../../network/probe/types.ts'
import type { Json } from '../../peer/records.ts'
import { maxProbes, maxTargets, pendingAfterMs, probeLifetimeMs, trySeconds } from './limits.ts'
import type { CheckDeps, Step } from './types.ts'

interface Session {
  readonly probe: Promise<Probe>
  readonly expiry: Timer
  result?: Promise<ProbeResult> | undefined
  stopped?: Promise<boolean>
}

/** The probes that run on this machine, by who has asked for them. */
export class Probes {
  readonly #deps: CheckDeps
  readonly #sessions = new Map<PeerId, Session>()

  constructor(deps: CheckDeps) {
    this.#deps = deps
  }

  /** Returns the step's result, `{ pending }`, or `{ refused }` with the reason. */
  answer(from: PeerId, step: Step, targets?: unknown): Promise<Json> {
    const done = this.#take(from, step, targets).catch((error: unknown) => ({ refused: messageOf(error) }))
    return withTimeout<Json>(this.#deps.clock, pendingAfterMs, done, { pending: true })
  }

  async stopAll(): Promise<void> {
    await Promise.all([...this.#sessions.keys()].map((from) => this.#stop(from)))
  }

  async #take(from: PeerId, step: Step, targets: unknown): Promise<Json> {
    if (step === 'probe-start') return this.#start(from)
    if (step === 'probe-stop') return { hasRun: await this.#stop(from) }
    const session = this.#sessions.get(from)
    if (session === undefined) return { refused: 'its probe ended early' }
    const addresses = Array.isArray(targets) ? targets.map(String).filter(isIPv4).slice(0, maxTargets) : []
    session.result ??= session.probe.then((probe) => this.#run(probe, addresses))
    return { ...(await session.result) }
  }

  async #start(from: PeerId): Promise<Json> {
    const { clock, network, peer } = this.#deps
    let session = this.#sessions.get(from)
    if (session === undefined) {
      // Guests must not be able to take all places.
      const mayTakeAny = peer.peers().some((record) => record.peer === from && isTrusted(record))
      if (this.#sessions.size >= (mayTakeAny ? maxProbes : 1)) return { refused: 'it is busy with other checks' }
      session = { probe: network.startProbe(), expiry: clock.after(probeLifetimeMs, () => void this.#stop(from)) }
      this.#sessions.set(from, session)
    }
    // A daemon that has restarted must not get the result of its earlier check.
    session.result = undefined
    const { address } = await session.probe
    return { address }
  }

  /** Without other machines, a second probe on this one shows whether packets of Pods are forwarded. */
  async #run(probe: Probe, targets: readonly string[]): Promise<ProbeResult> {
    if (targets.length > 0) return probe.run(targets, trySeconds)
    const second = await this.#deps.network.startProbe()
    try {
      return await probe.run([second.address], trySeconds)
    } finally {
      await second.stop()
    }
  }

  async #stop(from: PeerId): Promise<boolean> {
    const session = this.#sessions.get(from)
    if (session === undefined) return false
    session.expiry.cancel()
    // Why a probe did not start was the answer to the first step.
    session.stopped ??= session.probe
      .then(
        (probe) => probe.stop(),
        () => false,
      )
      .finally(() => this.#sessions.delete(from))
    return session.stopped
  }
}
