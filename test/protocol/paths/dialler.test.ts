// Rounds of attempts; sim/paths runs them among routers.
import { deepEqual } from 'node:assert/strict'
import { seededRandom } from '../../../protocol/base/random.ts'
import { Dialler } from '../../../protocol/paths/dialler.ts'

describe('paths / dialler', () => {
  it('a machine that does not punch gets its turn, though the link over TCP has a handshake', () => {
    const told: string[] = []
    const dialler = new Dialler(
      { random: seededRandom(1), dial: () => undefined, tell: (kind) => told.push(kind) },
      2,
      true,
    )
    const attempt = {
      target: { host: '203.0.113.1', port: 7447, transport: 'udp' },
      needsPunch: true,
      isNear: false,
    } as const
    dialler.begin({ kind: 'relayed', attempts: [attempt], roundTripMs: 0, fallback: undefined }, 0)
    dialler.tick(2_000)
    dialler.checked(true, 2_000)
    deepEqual(told, ['punch', 'turn'])
  })
})
