// The real clock: time since the start of the machine, never back, and timers that can be called off.
import { equal, ok } from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import os from 'node:os'
import { mock } from 'node:test'
import { systemClock } from '../../../node/platform/clock.ts'

describe('platform / clock', () => {
  it('counts from the start of the machine', () => {
    const uptimeMs = Number.parseFloat(readFileSync('/proc/uptime', 'utf8')) * 1000
    ok(Math.abs(systemClock().bootMs() - uptimeMs) < 500)
    ok(Math.abs(systemClock().wallMs() - Date.now()) < 500)
  })

  it('never goes back', () => {
    const clock = systemClock()
    let lastMs = clock.bootMs()
    for (let i = 0; i < 1_000; i++) {
      const nowMs = clock.bootMs()
      ok(nowMs >= lastMs)
      lastMs = nowMs
    }
  })

  it('counts the time in which the machine was suspended, as soon as the wall clock shows it', () => {
    const clock = systemClock()
    const before = { bootMs: clock.bootMs(), uptime: os.uptime(), wallMs: Date.now() }
    const sinceMs = performance.now()
    const passedMs = (): number => performance.now() - sinceMs
    const uptime = mock.method(os, 'uptime', () => before.uptime + 60 + passedMs() / 1000)
    syncBuiltinESMExports()
    try {
      ok(clock.bootMs() - before.bootMs < 10_000)
      equal(uptime.mock.callCount(), 0)
      mock.method(Date, 'now', () => before.wallMs + 60_000 + passedMs())
      ok(clock.bootMs() - before.bootMs > 59_000)
    } finally {
      mock.restoreAll()
      syncBuiltinESMExports()
    }
  })

  it('runs a timer once, and not when it was called off', async () => {
    const clock = systemClock()
    const ran: string[] = []
    const called = clock.after(1, () => ran.push('called off'))
    called.cancel()
    called.cancel()
    await new Promise<void>((resolve) => clock.after(5, () => resolve(void ran.push('kept'))))
    equal(ran.join(), 'kept')
  })

  it('keeps to a delay that is longer than a timer can be', () => {
    const longestMs = 2 ** 31 - 1
    const delayMs = 60 * 86_400_000
    mock.timers.enable({ apis: ['setTimeout'] })
    try {
      const clock = systemClock()
      const ran: string[] = []
      clock.after(delayMs, () => ran.push('kept'))
      const called = clock.after(delayMs, () => ran.push('called off'))
      mock.timers.tick(longestMs)
      mock.timers.tick(longestMs)
      mock.timers.tick(delayMs - 2 * longestMs - 1)
      equal(ran.join(), '')
      called.cancel()
      mock.timers.tick(1)
      equal(ran.join(), 'kept')
    } finally {
      mock.timers.reset()
    }
  })
})
