// Filling replaces a folder, so it begins only for a volume that waits for it here, and ends when that changes.
import { once } from 'node:events'
import { deepEqual, equal } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../../node/base/logger.ts'
import { createClient } from '../../../../node/client/client.ts'
import { holderFailed } from '../../../../node/copies/errors.ts'
import { Filler } from '../../../../node/copies/filling/filler.ts'
import { fillingFrom } from '../../../../node/copies/model/copies.ts'
import { isToBeFilled, replaces } from '../../../../node/objects/volumes/replacement.ts'
import { fillingAnnotation } from '../../../../node/copies/model/replacing/filling.ts'
import { fillIfMissing } from '../../../../node/copies/model/restoring.ts'
import type { PersistentVolume } from '../../../../node/objects/generated/core-v1.ts'
import { provisionedBy } from '../../../../node/objects/volumes/annotations.ts'
import { copiedAt } from '../../../../node/objects/volumes/snapshots.ts'
import { annotated, deleted } from '../replacing/views.ts'
import { FakeApi, settle } from '../../../support/api/fake-api.ts'
import { copiedVolume, makeSnapshot, testKey } from '../../../support/copies/fixtures.ts'
import { eventually } from '../../../support/eventually.ts'

const path = '/api/v1/persistentvolumes'
const from = (round: number) =>
  fillingFrom(['b', 'c'].map((holder) => ({ ...makeSnapshot(round), holder, repository: `${testKey}-1` })))
const waiting = copiedVolume({ annotations: from(1) })
const failed = annotated(waiting, fillingAnnotation(waiting, { state: 'failed', message: '' }))

describe('copies / filling / filler guards', () => {
  let api: FakeApi
  let home: string
  let filler: Filler
  let known: PersistentVolume | undefined
  /** One for each copy that was opened. Holders are silent until it is aborted, or refuse at once. */
  let signals: AbortSignal[]
  let isRefusing: boolean
  const aborted = (): boolean[] => signals.map((signal) => signal.aborted)

  async function learn(volume: PersistentVolume | undefined): Promise<void> {
    known = volume
    filler.consider(waiting)
    api.clock.advance(0)
    await settle()
  }
  const create = (volume: PersistentVolume): Promise<void> => learn(api.put(path, volume))

  beforeEach(() => {
    api = new FakeApi()
    home = mkdtempSync(join(tmpdir(), 'shoal-filler-'))
    signals = []
    isRefusing = false
    async function open(_volume: string, _copy: unknown, signal: AbortSignal): Promise<never> {
      signals.push(signal)
      if (!isRefusing && !signal.aborted) await once(signal, 'abort')
      throw holderFailed.make({ reason: 'no answer' })
    }
    filler = new Filler({
      self: 'a',
      client: createClient(api),
      clock: api.clock,
      logger: silentLogger,
      volumesDirectory: home,
      repositories: { open },
      recorder: { event: () => {} },
      folders: { make: async () => {}, remove: async () => {}, workshop: String },
      volumes: { get: () => known, list: () => [] },
    })
  })
  afterEach(async () => {
    await filler.stop()
    rmSync(home, { recursive: true })
  })

  for (const [which, volume] of Object.entries({
    'of another peer': copiedVolume({ home: 'b', annotations: from(1) }),
    'of another provisioner': annotated(waiting, { [provisionedBy]: 'other' }),
    'that is being deleted': deleted(waiting),
    'that has no source yet': annotated(waiting, { ...fillingFrom([]), [replaces]: 'old' }),
    'whose controller has its answer': annotated(failed, { [replaces]: 'old' }),
  })) {
    it(`does not touch a volume ${which}`, async () => {
      await create(volume)
      deepEqual([signals, api.writes], [[], []])
    })
  }

  for (const [when, volume] of Object.entries({
    'is gone': undefined,
    'was opened to Pods': annotated(waiting, { [copiedAt]: 'now' }),
    'names another copy': annotated(waiting, from(2)),
  })) {
    it(`stops when the volume ${when}`, async () => {
      await create(failed)
      await learn(failed)
      deepEqual(aborted(), [false])
      await learn(volume)
      deepEqual(aborted().filter(Boolean), [true])
    })
  }

  it('gives holders time to restart before it tries them again', async () => {
    isRefusing = true
    await create(waiting)
    equal(signals.length, 2)
  })

  for (const [what, folder, volume] of [
    ['a folder that an earlier attempt has left', 'v', waiting],
    ['a missing folder after a restore', 'other', annotated(waiting, { [fillIfMissing]: '' })],
  ] as const) {
    it(`does not take ${what} for the data`, async () => {
      mkdirSync(join(home, folder))
      await create(volume)
      await eventually('its first report', () => api.writes.length > 0)
      deepEqual(api.all<PersistentVolume>(path).map(isToBeFilled), [true])
    })
  }

  it('does not go on while a report is being written, which could overwrite its answer', async () => {
    const { promise, resolve } = Promise.withResolvers<void>()
    const send = api.send.bind(api)
    api.send = async (request) => {
      if (request.method !== 'GET') await promise
      return send(request)
    }
    isRefusing = true
    await create(waiting)
    const opened = signals.length
    resolve()
    equal(opened, 1)
  })
})
