// When the copier runs rounds, with a holder that is gone, so that none gets as far as restic.
import { deepEqual, equal } from 'node:assert/strict'
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { createClient } from '../../../../node/client/client.ts'
import type { ApiRequest } from '../../../../node/client/types.ts'
import { holderFailed } from '../../../../node/copies/errors.ts'
import { Copier } from '../../../../node/copies/rounds/copier.ts'
import type { PersistentVolume } from '../../../../node/objects/generated/core-v1.ts'
import { recordOf } from '../../../../node/copies/model/record.ts'
import { CopiesBench, filesWith } from '../../../support/copies/bench.ts'
import {
  copiedVolume,
  hourMs,
  makeAssignment,
  makeRepository,
  makeSnapshot,
  startMs,
} from '../../../support/copies/fixtures.ts'
import { eventually } from '../../../support/eventually.ts'
import { settle } from '../../../support/api/fake-api.ts'

describe('copies / rounds / copier', () => {
  let bench: CopiesBench
  let copier: Copier
  let known: () => PersistentVolume | undefined

  beforeEach(() => {
    bench = new CopiesBench()
    bench.holders.set(
      'b',
      filesWith(bench.folderFiles('b'), { list: () => Promise.reject(holderFailed.make({ reason: 'b is gone' })) }),
    )
    known = () => bench.volume
    copier = new Copier({
      ...bench.deps,
      self: 'a',
      volumes: { get: (name) => (name === 'v' ? known() : undefined), list: () => [] },
    })
  })
  afterEach(async () => {
    await copier.stop()
    bench.remove()
  })

  it('tries again by itself, tells of the failure once, and stops no Pod for a holder that is gone', async () => {
    copier.consider(bench.volume)
    await eventually('the first attempt', () => bench.record.failures[0]?.tries === 1 && bench.api.clock.pending > 0)
    bench.api.clock.advance(6_000)
    await eventually('the second', () => bench.record.failures[0]?.tries === 2)
    deepEqual([bench.events, bench.instants], [['CopyFailed: No copy was brought to b: b is gone'], 0])
  })

  it('takes no round on a machine that returns, and does not know yet that its volume was replaced', async () => {
    const stale = bench.volume
    known = () => stale
    bench.api.change('/api/v1/persistentvolumes/v', () =>
      copiedVolume({ assignment: makeAssignment({ holders: [], everyMs: undefined }) }),
    )
    copier.consider(stale)
    await settle()
    await copier.stop()
    equal(bench.record.round, 0)
  })

  it('lets no first copies take all turns from a volume that has copies, and begins the next when one has ended', async () => {
    const record = { repositories: [makeRepository('c', [makeSnapshot(1, startMs - hourMs)])] }
    const volumes = new Map(['x', 'y', 'z'].map((name) => [name, copiedVolume({ name, assignment: makeAssignment() })]))
    volumes.set('regular', copiedVolume({ name: 'regular', assignment: makeAssignment({ holders: ['c'] }), record }))
    const path = '/api/v1/persistentvolumes'
    for (const volume of volumes.values()) bench.api.put(path, volume)
    const get = (name: string): PersistentVolume | undefined => bench.api.get<PersistentVolume>(`${path}/${name}`)
    const hasTried = (name: string): boolean => recordOf(get(name) ?? copiedVolume()).failures.length > 0
    const slow = Promise.withResolvers<void>()
    const refuse = (): Promise<never> => Promise.reject(holderFailed.make({ reason: 'it is gone' }))
    bench.holders.set('b', filesWith(bench.folderFiles('b'), { list: () => slow.promise.then(refuse) }))
    bench.holders.set('c', filesWith(bench.folderFiles('c'), { list: refuse }))
    // The fake API knows no selectors of fields.
    const send = async (request: ApiRequest): Promise<unknown> => {
      const name = request.query?.['fieldSelector']?.replace('metadata.name=', '')
      return name === undefined ? bench.api.send(request) : { metadata: {}, items: [get(name)] }
    }
    const client = createClient({ send, watch: (request, signal) => bench.api.watch(request, signal) })
    copier = new Copier({ ...bench.deps, client, self: 'a', volumes: { get, list: () => [] } })
    for (const volume of volumes.values()) copier.consider(volume)
    await eventually('the regular round', () => hasTried('regular')).finally(slow.resolve)
    await eventually('all first ones', () => ['x', 'y', 'z'].every(hasTried))
  })

  it('removes the cache of a volume that has gone while the daemon did not run', async () => {
    const cache = join(bench.directory, 'cache', 'gone')
    mkdirSync(join(cache, 'repository'), { recursive: true })
    await copier.start()
    await eventually('its removal', () => !existsSync(cache))
  })
})
