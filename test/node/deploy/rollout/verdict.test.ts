// When a service counts as done, and when as failed.
import { deepEqual, equal } from 'node:assert/strict'
import type { Workload } from '../../../../node/deploy/convert/types.ts'
import type { Health } from '../../../../node/deploy/rollout/health.ts'
import { judge, type Look, type Verdict } from '../../../../node/deploy/rollout/verdict.ts'

const workloadOf = (kind: 'Deployment' | 'Job', startSeconds = 0): Workload => ({
  service: 'web',
  name: 'web',
  object: { apiVersion: '', kind, metadata: { name: 'web' } },
  dependsOn: [],
  startSeconds,
})

type Moment = readonly [seconds: number, health: Partial<Health>, look?: Partial<Look>]

/** The verdict after each moment, as `done`, its failure, or `-`. */
function verdicts(usual: Partial<Look>, ...moments: readonly Moment[]): readonly string[] {
  let last: Verdict | undefined
  return moments.map(([seconds, health, look]) => {
    last = judge(last, {
      workload: workloadOf('Deployment'),
      isAwaited: false,
      areOthersStarting: false,
      timeoutMs: undefined,
      nowMs: seconds * 1000,
      health: {
        stage: 'started',
        readyPods: 0,
        wantedPods: 3,
        restarts: 0,
        isDown: false,
        obstacle: undefined,
        ...health,
      },
      ...usual,
      ...look,
    })
    return last.isDone ? 'done' : (last.failure ?? '-')
  })
}

describe('deploy / rollout / verdict', () => {
  const down = (restarts: number): Partial<Health> => ({ isDown: true, restarts })

  it('gives up on a service that is down after its second restart', () => {
    deepEqual(verdicts({}, [0, down(0)], [1, down(1)], [11, { restarts: 2 }], [12, down(2)]), [
      '-',
      '-',
      '-',
      'does not stay up',
    ])
  })

  it('does not count the restarts while another service was starting', () => {
    const moments: readonly Moment[] = [
      [30, down(3), { areOthersStarting: true }],
      [31, down(3)],
      [70, down(4)],
      [150, down(5)],
    ]
    deepEqual(verdicts({}, ...moments), ['-', '-', '-', 'does not stay up'])
  })

  it('gives up on an obstacle that lasts, and not on one that passes', () => {
    const held = { stage: 'pending', obstacle: 'no room' } as const
    deepEqual(verdicts({}, [0, held], [20, { stage: 'pending' }], [40, held], [69, held], [70, held]), [
      '-',
      '-',
      '-',
      '-',
      'does not start: no room',
    ])
  })

  it('counts the time from the last Pod that got ready, and gives what the healthcheck asks for', () => {
    const one = { readyPods: 1 }
    deepEqual(verdicts({}, [0, {}], [299, one], [400, {}], [598, one], [599, one]), [
      '-',
      '-',
      '-',
      '-',
      'is not ready after 300 s',
    ])
    deepEqual(verdicts({ workload: workloadOf('Deployment', 900) }, [0, {}], [899, {}], [900, {}]), [
      '-',
      '-',
      'is not ready after 900 s',
    ])
  })

  it('waits for a running Job only if a service does, and then for as long as it takes or the user says', () => {
    const workload = workloadOf('Job')
    const running = (seconds: number): Moment => [seconds, { stage: 'ready' }]
    deepEqual(verdicts({ workload }, running(0), running(10)), ['-', 'done'])
    deepEqual(verdicts({ workload, isAwaited: true }, running(0), running(9_000), [9_001, { stage: 'completed' }]), [
      '-',
      '-',
      'done',
    ])
    equal(
      verdicts({ workload, isAwaited: true, timeoutMs: 60_000 }, running(0), running(60)).at(-1),
      'has not ended after 60 s',
    )
  })
})
