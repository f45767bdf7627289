// When the Pods of a silent peer wait for its daemon, and who is asked.
import { deepEqual } from 'node:assert/strict'
import type { MemberView } from '../../../../node/base/views.ts'
import { Outages } from '../../../../node/controllers/node-lifecycle/outages.ts'
import type { Node } from '../../../../node/objects/generated/core-v1.ts'
import { suspicionMinMs } from '../../../../protocol/membership/limits.ts'
import { ManualClock } from '../../../support/manual-clock.ts'

describe('controllers / node lifecycle / outages', () => {
  const node: Node = {
    metadata: { name: 'n' },
    status: {
      addresses: [
        { type: 'Hostname', address: 'n' },
        { type: 'InternalIP', address: '10.0.0.1' },
      ],
      daemonEndpoints: { kubeletEndpoint: { Port: 10250 } },
    },
  }
  const clock = new ManualClock()
  const asked: string[] = []
  let isRefused = true
  const outages = new Outages({
    clock,
    heardMs: () => undefined,
    refuses: (address, port) => {
      asked.push(`${address}:${port}`)
      return Promise.resolve(isRefused)
    },
  })
  const member = (state: MemberView['state'], sinceMs: number): MemberView => ({
    name: 'n',
    peerId: 'n',
    state,
    sinceMs,
  })

  it('asks the machine of a dead member only, and not again in the same death once it was silent', async () => {
    const sinceMs = clock.bootMs()
    const found = []
    for (const state of ['alive', 'suspect', 'left', 'dead'] as const)
      found.push(await outages.isOutage(member(state, sinceMs), node))
    deepEqual([found, asked], [[false, false, false, true], ['10.0.0.1:10250']])
    isRefused = false
    for (let i = 0; i < 3; i++) deepEqual(await outages.isOutage(member('dead', sinceMs), node), false)
    isRefused = true
    deepEqual(
      [
        await outages.isOutage(member('dead', sinceMs), node),
        await outages.isOutage(member('dead', sinceMs + 1), node),
        asked.length,
      ],
      [false, true, 3],
    )
  })
  it('waits for a daemon that the tunnel still hears, and not for one that fell silent with its machine', async () => {
    let heardMs = clock.bootMs()
    const hearing = new Outages({ clock, heardMs: () => heardMs, refuses: () => Promise.resolve(false) })
    clock.advance(suspicionMinMs)
    const dead = member('dead', clock.bootMs())
    const found = [await hearing.isOutage(dead, node)]
    for (const [afterMs, silentMs] of [
      [0, 1_000],
      [10_000, 4_000],
      [10_000, 6_000],
      [40_000, 0],
    ] as const) {
      clock.advance(afterMs)
      heardMs = clock.bootMs() - silentMs
      found.push(await hearing.isOutage(dead, node))
    }
    deepEqual(found, [false, true, true, false, false])
  })
  it('gives the daemon a minute', async () => {
    const sinceMs = clock.bootMs() + 10
    clock.advance(59_000)
    const before = await outages.isOutage(member('dead', sinceMs), node)
    clock.advance(1_010)
    deepEqual([before, await outages.isOutage(member('dead', sinceMs), node)], [true, false])
  })
})
