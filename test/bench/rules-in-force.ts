// When the rules of the peers stop leading to a Pod. An nft that stays in the network of each peer is asked over and over: one
// that is started for every look takes the processor from the daemons that change the rules, and is late itself.
import type { Pod } from '../../node/objects/generated/core-v1.ts'
import { Dialogue } from '../../node/platform/dialogue.ts'
import { rootless } from '../support/clusters/cluster.ts'
import { type BenchCluster, secondsUntil } from './cluster.ts'

/** Answered by nft without the kernel, after everything that was asked before. */
const lastQuestion = 'describe ip version'
const lastAnswer = /^payload expression,.*\n/m
const lookEveryMs = 5

/** Whether a map of endpoints, as nft lists it, has one of this Pod. */
export const leadsTo = (rules: string, pod: Pod): boolean => rules.includes(` ${pod.status?.podIP ?? '-'} . `)

export class RulesInForce {
  readonly #peers: readonly Dialogue[]

  private constructor(peers: readonly Dialogue[]) {
    this.#peers = peers
  }

  /** Ready when every one of these peers has answered once. */
  static async of(cluster: BenchCluster, names: readonly string[]): Promise<RulesInForce> {
    const pids = await cluster.local.pids()
    const user = rootless ? ['-U', '--preserve-credentials'] : []
    const rules = new RulesInForce(names.map((name) => new Dialogue({
      file: 'nsenter', args: ['-t', String(pids.get(name)?.machinePid), ...user, '-n', 'env', 'HOME=/nonexistent', 'nft', '--interactive'], mark: lastAnswer,
    })))
    await Promise.all(rules.#peers.map((peer) => rules.#look(peer)))
    return rules
  }

  /** Seconds after `startMs` until no peer's rules lead to any of these Pods; NaN when that takes longer than `timeoutSeconds`. */
  async untilWithout(pods: readonly Pod[], startMs: number, timeoutSeconds: number): Promise<number> {
    const each = await Promise.all(this.#peers.map((peer) => secondsUntil(startMs, timeoutSeconds, async () => {
      const rules = await this.#look(peer)
      return !pods.some((pod) => leadsTo(rules, pod))
    }, lookEveryMs)))
    return each.some(Number.isNaN) ? Number.NaN : Math.max(...each)
  }

  close(): void {
    for (const peer of this.#peers) peer.close()
  }

  async #look(peer: Dialogue): Promise<string> {
    const reply = await peer.ask(`list map ip shoal node_endpoints\n${lastQuestion}\n`)
    if (reply.kind === 'ended') throw new Error(`nft ended: ${reply.text}`)
    return reply.text
  }
}
