// A step of a backup that makes no progress is reported and then given up, and one that is only slow is not.
import { deepEqual, equal, match, rejects } from 'node:assert/strict'
import { PassThrough, Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { setImmediate as turn } from 'node:timers/promises'
import { localStepMs, progressDeadlineMs, stalledAfterMs } from '../../../../node/backup/limits.ts'
import type { Place } from '../../../../node/backup/places/types.ts'
import { Watchdog } from '../../../../node/backup/places/watchdog.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { BackupSite } from '../state/backup-site.ts'

describe('backup / places / watchdog', () => {
  const clock = new ManualClock()
  let site: BackupSite
  let stalled: string | undefined
  /** Ends the request that hangs. */
  let answer: PromiseWithResolvers<never>
  beforeEach(() => {
    site = new BackupSite()
    answer = Promise.withResolvers()
    stalled = undefined
  })
  afterEach(() => site.remove())

  const run = <T>(work: (place: Place) => Promise<T>): Promise<T> =>
    new Watchdog(clock, site.place, { report: (step) => (stalled = step) }).run(work)
  async function pass(ms: number): Promise<void> {
    await turn()
    clock.advance(ms)
  }

  const steps: { readonly [Name in keyof Place]?: (place: Place) => Promise<unknown> } = {
    save: (place) => place.save('a', Readable.from([])),
    copy: (place) => place.copy('a', 'b'),
    open: (place) => place.open('a'),
    list: (place) => place.list(''),
    listBelow: (place) => place.listBelow('a'),
    folders: (place) => place.folders('a'),
    remove: (place) => place.remove('a'),
    removeBelow: (place) => place.removeBelow('a'),
  }
  for (const [name, step] of Object.entries(steps)) {
    it(`reports ${name} after a minute, and gives it up after ten`, async () => {
      Object.assign(site.place, { [name]: () => answer.promise })
      const running = run(step)
      await pass(stalledAfterMs - 1_000)
      equal(stalled, undefined)
      await pass(1_000)
      match(stalled ?? '', /^the attempt to .* makes no progress$/)
      await pass(progressDeadlineMs - stalledAfterMs)
      await rejects(running, /no progress for 10 minutes/)
      equal(clock.pending, 0)
    })
  }

  it('lets abandoned work do nothing more, and sends nothing to its folder until it has returned', async () => {
    site.place.copy = () => answer.promise
    await site.place.save('kept', Readable.from([]))
    const running = run((place) => place.copy('a', 'b').catch(() => place.remove('kept')))
    await pass(progressDeadlineMs)
    await rejects(running, /cannot copy a/)
    const list = () => run((place) => place.list(''))
    await rejects(list(), /an earlier request to this folder has still not returned/)
    answer.reject(new Error('the share is back'))
    await turn()
    equal((await list()).length, 1)
    equal((await list()).length, 1)
  })

  it('waits for a file whose bytes keep coming, and not for one that breaks off', async () => {
    const file = new PassThrough()
    site.place.open = () => Promise.resolve(file)
    const running = run(async (place) => buffer(await place.open('a')))
    for (let chunk = 0; chunk < 30; chunk++) {
      await pass(stalledAfterMs / 2)
      file.write('x')
      equal(stalled, undefined)
    }
    await pass(progressDeadlineMs)
    await rejects(running, /cannot read a/)
  })

  it('gives an upload the time that a slow line needs', async () => {
    site.place.save = (_name, content) => buffer(content).then(() => answer.promise)
    const running = run((place) => place.save('a', Readable.from([Buffer.alloc(16_000 * 600)])))
    await pass(20 * 60_000)
    equal(stalled, undefined)
    await pass(progressDeadlineMs)
    await rejects(running, /cannot save a/)
  })

  it('gives up a step on the node itself too', async () => {
    const running = run(() => answer.promise)
    await pass(localStepMs + progressDeadlineMs)
    await rejects(running, /cannot make a backup/)
    deepEqual(await run((place) => place.list('')), [])
  })
})
