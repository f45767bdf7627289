// The prober in manual time: paces, delays, what waits for what.
import { deepEqual, equal } from 'node:assert/strict'
import type { Container } from '../../../../node/objects/generated/core-v1.ts'
import { tellProbeFailure } from '../../../../node/kubelet/pod/container-events.ts'
import { Prober } from '../../../../node/kubelet/probes/prober.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { makePod, named } from '../../../support/kubelet/pod-fixtures.ts'

describe('kubelet / probes / prober', () => {
  let clock: ManualClock
  let prober: Prober
  let answer = true
  let isUnknown = false
  const attempts: string[] = []
  const failures: string[] = []
  const probe = { exec: { command: ['x'] }, periodSeconds: 2 }
  beforeEach(() => {
    clock = new ManualClock()
    answer = true
    isUnknown = false
    attempts.length = 0
    failures.length = 0
    prober = new Prober({
      clock,
      attempt: (_, container) => {
        attempts.push(container.name)
        return Promise.resolve(isUnknown ? { ok: false, isUnknown, message: '' } : { ok: answer, message: '' })
      },
      onChange: () => undefined,
      onFailure: (kind) => failures.push(kind),
    })
  })
  const follow = (fields: Partial<Container>): void => prober.follow(new Map([['id', { container: named('a', fields), startedMs: clock.wallMs() }]]))
  const pass = async (ms: number): Promise<void> => {
    clock.advance(ms)
    for (let i = 0; i < 5; i++) await Promise.resolve()
  }
  const health = (): unknown => [prober.health().get('id')?.started, prober.health().get('id')?.ready, prober.health().get('id')?.failure?.reason]

  it('calls containers without probes healthy', () => {
    follow({})
    deepEqual(health(), [true, true, undefined])
  })
  it('waives readiness from the given age on, but not liveness', async () => {
    answer = false
    const container = named('a', { readinessProbe: probe, livenessProbe: { ...probe, initialDelaySeconds: 20 } })
    prober.follow(new Map([['id', { container, startedMs: clock.wallMs(), readyAfterMs: 10_000 }]]))
    for (let second = 0; second < 9; second++) await pass(1_000)
    deepEqual(health(), [true, false, undefined])
    for (let second = 0; second < 20; second++) await pass(1_000)
    deepEqual(health(), [true, true, 'Unhealthy'])
  })
  it('waits for a port that stays closed only once, and again after it has opened', async () => {
    let isKnownClosed = false
    const closedPorts = { has: () => isKnownClosed, set: async (_: unknown, is: boolean) => void (isKnownClosed = is) }
    const attempt = () => Promise.resolve({ ok: answer, message: '' })
    prober = new Prober({ clock, closedPorts, attempt, onChange: () => undefined, onFailure: () => undefined })
    const container = named('a', { readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 2 } })
    const run = async (seconds: number): Promise<void> => {
      for (let step = 0; step < seconds * 4; step++) await pass(250)
    }
    const isReadySoon = async (id: string): Promise<boolean | undefined> => {
      prober.follow(new Map([[id, { container, startedMs: clock.wallMs(), readyAfterMs: 60_000 }]]))
      await run(6)
      const isReady = prober.health().get(id)?.ready
      await run(70)
      return isReady
    }
    answer = false
    deepEqual([await isReadySoon('first'), await isReadySoon('second')], [false, true])
    for (answer of [true, false]) await run(10)
    equal(await isReadySoon('third'), false)
  })
  it('tries a guessed port that is open no more after the wait, and one that stays closed once a minute', async () => {
    const closedPorts = { has: () => false, set: () => Promise.resolve() }
    const attempt = () => Promise.resolve({ ok: answer, message: '' })
    const container = named('a', { readinessProbe: { tcpSocket: { port: 80 }, periodSeconds: 2 } })
    const probesAfter = async (seconds: number): Promise<number> => {
      for (let second = 0; second < seconds; second++) await pass(1_000)
      return prober.counts().reduce((sum, { times }) => sum + times, 0)
    }
    const added: number[] = []
    for (answer of [true, false]) {
      prober = new Prober({ clock, closedPorts, attempt, onChange: () => undefined, onFailure: () => undefined })
      prober.follow(new Map([['id', { container, startedMs: clock.wallMs(), readyAfterMs: 60_000 }]]))
      const before = await probesAfter(700)
      added.push((await probesAfter(180)) - before)
      deepEqual(health(), [true, true, undefined])
    }
    deepEqual(added, [0, 3])
  })
  it('is ready only when clients can reach the Pod, and does not ask that again', async () => {
    const waiting: (() => void)[] = []
    prober = new Prober({
      clock,
      attempt: () => Promise.resolve({ ok: true, message: '' }),
      beforeReady: () => new Promise((resolve) => waiting.push(resolve)),
      onChange: () => undefined,
      onFailure: () => undefined,
    })
    follow({ readinessProbe: probe })
    await pass(0)
    deepEqual(health(), [true, false, undefined])
    waiting.pop()?.()
    for (let round = 0; round < 3; round++) await pass(2_000)
    deepEqual([health(), waiting], [[true, true, undefined], []])
  })
  it('passes an attempt with a warning, and records the warning', async () => {
    const events: string[] = []
    const recorder = { event: (_: unknown, ...words: readonly unknown[]) => events.push(words.join(' ')) }
    prober = new Prober({
      clock,
      attempt: () => Promise.resolve({ ok: true, isWarning: true, message: 'moved' }),
      onChange: () => undefined,
      onFailure: (kind, container, result) => tellProbeFailure(recorder, makePod(), kind, container, result),
    })
    follow({ readinessProbe: probe })
    await pass(0)
    deepEqual(health(), [true, true, undefined])
    deepEqual(events, ['Warning ProbeWarning Readiness probe warning: moved'])
  })
  it('asks at once, then at the probe\'s pace', async () => {
    follow({ readinessProbe: probe })
    deepEqual(health(), [true, false, undefined])
    await pass(0)
    deepEqual(health(), [true, true, undefined])
    await pass(1_999)
    equal(attempts.length, 1)
    await pass(1)
    equal(attempts.length, 2)
  })
  it('leaves a container as it is while nothing can be learned about it', async () => {
    follow({ livenessProbe: { ...probe, failureThreshold: 1 }, readinessProbe: probe })
    await pass(0)
    isUnknown = true
    for (let i = 0; i < 10; i++) await pass(2_000)
    deepEqual([health(), attempts.length], [[true, true, undefined], 22])
    isUnknown = false
    answer = false
    await pass(2_000)
    equal(prober.health().get('id')?.failure?.reason, 'Unhealthy')
  })
  it('asks sooner until it is ready for the first time, and never more often than that afterwards', async () => {
    answer = false
    follow({ readinessProbe: { ...probe, periodSeconds: 10 } })
    const atMs: number[] = []
    for (let nowMs = 0; nowMs <= 37_000; nowMs += 50) {
      const before = attempts.length
      await pass(nowMs === 0 ? 0 : 50)
      if (attempts.length > before) atMs.push(nowMs)
      if (nowMs === 14_000) answer = true
      if (nowMs === 17_000) answer = false
    }
    deepEqual(atMs, [0, 50, 100, 150, 250, 400, 600, 900, 1_350, 1_850, 2_850, 4_850, 8_850, 16_850, 26_850, 36_850])
  })
  it('reports no failure of readiness in a container\'s first second, but one of liveness', async () => {
    answer = false
    follow({ readinessProbe: probe, livenessProbe: probe })
    await pass(0)
    deepEqual(failures, ['liveness'])
    await pass(1_000)
    deepEqual(failures, ['liveness', 'readiness'])
  })
  it('counts a failure in the first second that follows a success', async () => {
    follow({ readinessProbe: { ...probe, successThreshold: 2 } })
    await pass(0)
    answer = false
    await pass(500)
    answer = true
    await pass(1_000)
    deepEqual([attempts.length, health()], [3, [true, false, undefined]])
  })
  it('waits out the initial delay', async () => {
    follow({ readinessProbe: { ...probe, initialDelaySeconds: 5 } })
    await pass(4_999)
    equal(attempts.length, 0)
    await pass(1)
    equal(attempts.length, 1)
  })
  it('asks for liveness and readiness only after startup', async () => {
    answer = false
    follow({ startupProbe: { ...probe, failureThreshold: 10 }, readinessProbe: probe, livenessProbe: probe })
    await pass(0)
    await pass(2_000)
    deepEqual([attempts.length, health()], [2, [false, false, undefined]])
    answer = true
    await pass(2_000)
    await pass(0)
    deepEqual(health(), [true, true, undefined])
  })
  it('reports liveness that failed for good, once', async () => {
    answer = false
    follow({ livenessProbe: { ...probe, failureThreshold: 2 } })
    await pass(0)
    equal(prober.health().get('id')?.failure, undefined)
    await pass(2_000)
    equal(prober.health().get('id')?.failure?.reason, 'Unhealthy')
    await pass(10_000)
    equal(attempts.length, 2)
  })
  it('stops liveness when the Pod ends, and everything when it is gone', async () => {
    follow({ livenessProbe: probe, readinessProbe: probe })
    await pass(0)
    prober.endLiveness()
    attempts.length = 0
    await pass(2_000)
    equal(attempts.length, 1)
    prober.stop()
    equal(clock.pending, 0)
    follow({ livenessProbe: probe, readinessProbe: probe })
    equal(clock.pending, 0)
  })
})
