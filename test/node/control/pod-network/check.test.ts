// The Pod network check between machines of which some are old, silent, slow or not trusted.
import { deepEqual, equal } from 'node:assert/strict'
import { setImmediate as turn } from 'node:timers/promises'
import { probeLifetimeMs } from '../../../../node/control/pod-network/limits.ts'
import { PodNetworkChecker } from '../../../../node/control/pod-network/on-demand.ts'
import type { CheckDeps } from '../../../../node/control/pod-network/types.ts'
import type { Probe } from '../../../../node/network/probe/probe.ts'
import { podNetworkLines, podNetworkProblems } from '../../../../node/why/network/check-words.ts'
import { required } from '../../../../protocol/base/assert.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

/** Machines whose names say how they behave. */
function clusterOf(...names: readonly string[]) {
  const clock = new ManualClock()
  const running = new Set<Probe>()
  const records = names.map((name) => ({ name, peer: name, role: name.startsWith('guest') ? 'guest' : 'peer' }))
  const nodes = () => names.map((name, at) => ({ metadata: { name }, spec: { podCIDR: `10.244.${at}.0/24` } }))
  const addressOf = (name: string): string => (name === 'liar' ? '192.0.2.1' : `10.244.${names.indexOf(name)}.128`)
  const unreached = ['closed', 'restarted'].map(addressOf)
  const checkers = new Map<string, PodNetworkChecker>()
  const on = (name: string): PodNetworkChecker => required(checkers.get(name), name)
  for (const name of names) {
    const startProbe = async (): Promise<Probe> => {
      if (name === 'full') throw new Error('no memory\nis left')
      const probe: Probe = {
        address: addressOf(name),
        run: async (targets) => {
          for (let second = 0; name === 'slow' && second < 7; second++) clock.advance(await turn(1_000))
          return { dns: true, service: true, targets: targets.map((to) => (unreached.includes(to) ? 'none' : 'large')) }
        },
        stop: async () => running.delete(probe) && name !== 'restarted',
      }
      running.add(probe)
      return probe
    }
    const peer = {
      peerId: name,
      peers: () => records,
      members: { members: () => [] },
      survivors: { examined: () => ({ asked: records.filter((record) => record.name !== name) }) },
      ask: async (to: string, frame: Uint8Array) => {
        if (to === 'silent') return { why: 'timeout' }
        return { frame: to === 'old' ? Buffer.from('the question cannot be read') : await on(to).answer(name, frame) }
      },
    } as unknown as CheckDeps['peer']
    checkers.set(name, new PodNetworkChecker({ clock, peer, nodes, network: { startProbe, served: () => undefined } }))
  }
  return { on, clock, running }
}

describe('control / Pod network check', () => {
  it('says which machines it could not check, and calls none of them broken', async () => {
    const { on, running } = clusterOf('a', 'slow', 'old', 'silent', 'full', 'liar', 'restarted')
    const checks = await on('a').check()
    deepEqual(checks.flatMap(podNetworkProblems), [])
    deepEqual(podNetworkLines(checks), [
      'Pod network of a, restarted, slow: DNS, a Service and large packets to Pods on other nodes work',
      'Pod network of old: not checked, because its daemon is older than 0.2.0, or is still starting',
      'Pod network of silent: not checked, because it does not answer',
      'Pod network of full: not checked, because no memory is left',
      'Pod network of liar: not checked, because its answer is not valid',
    ])
    await turn()
    equal(running.size, 0)
  })

  it('names both ends of a path that is closed; a guest speaks only of itself', async () => {
    const checks = await clusterOf('a', 'closed', 'guest').on('guest').check()
    deepEqual(
      checks.flatMap(podNetworkProblems).map(({ text }) => text),
      ["Pods on guest cannot reach Pods on closed. Check the firewalls' forwarding rules."],
    )
  })

  it('a single machine tries a second probe of its own', async () => {
    const { on, running, clock } = clusterOf('a')
    deepEqual(await on('a').check(), [{ node: 'a', dns: true, service: true, pods: [{ node: 'a', packets: 'large' }] }])
    deepEqual([running.size, clock.pending], [0, 0])
  })

  it('limits probes, most of all for guests, and ends those that nobody stops', async () => {
    const askers = ['guest1', 'guest2', 'b', 'c', 'd']
    const { on, running, clock } = clusterOf('a', ...askers)
    const counts = []
    for (const from of askers) {
      await on('a').answer(from, Buffer.from('{"what":"probe-start"}'))
      counts.push(running.size)
    }
    clock.advance(probeLifetimeMs)
    await turn()
    deepEqual([...counts, running.size], [1, 1, 2, 3, 3, 0])
  })
})
