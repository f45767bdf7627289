// The daemon's entry to the Pod network check, whose code is loaded when it is first used.
import type { PeerId } from '../../../protocol/base/ids.ts'
import type { PodNetworkCheck } from '../../base/control.ts'
import type { NodeExposure } from '../../base/findings/exposure.ts'
import { parseObject } from '../../peer/records.ts'
import { answerSurvey, surveyExposure } from './survey.ts'
import type { Probes } from './probes.ts'
import { type CheckDeps, steps } from './types.ts'

/** Checks the Pod network, and takes part in the checks of other machines. */
export class PodNetworkChecker {
  readonly #deps: CheckDeps
  #probes: Promise<Probes> | undefined
  #running: Promise<readonly PodNetworkCheck[]> | undefined

  constructor(deps: CheckDeps) {
    this.#deps = deps
  }

  start(): Promise<void> {
    return Promise.resolve()
  }

  async stop(): Promise<void> {
    await (await this.#probes)?.stopAll()
  }

  /** Callers who come while a check runs share its result. */
  check(): Promise<readonly PodNetworkCheck[]> {
    this.#running ??= import('./check.ts')
      .then(async ({ checkPodNetwork }) => checkPodNetwork(this.#deps, await this.#load()))
      .finally(() => {
        this.#running = undefined
      })
    return this.#running
  }

  /** What can be reached from outside the cluster. */
  exposure(): Promise<readonly NodeExposure[]> {
    return surveyExposure(this.#deps)
  }

  /** Answers another machine's question; undefined if it is about something else. */
  async answer(from: PeerId, frame: Uint8Array): Promise<Uint8Array | undefined> {
    const { what, targets } = parseObject(frame) ?? {}
    const step = steps.find((one) => one === what)
    if (step === undefined) return answerSurvey(this.#deps, from, frame)
    const probes = await this.#load()
    return Buffer.from(JSON.stringify(await probes.answer(from, step, targets)))
  }

  #load(): Promise<Probes> {
    this.#probes ??= import('./probes.ts').then(({ Probes }) => new Probes(this.#deps))
    return this.#probes
  }
}
