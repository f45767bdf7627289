// What a round does to send less, and what it reports of its traffic.
import { deepEqual, equal, match } from 'node:assert/strict'
import { resticFailed } from '../../../../node/copies/errors.ts'
import type { CopyAssignment } from '../../../../node/copies/model/assignment.ts'
import { bucketHolder } from '../../../../node/copies/model/names.ts'
import { Round } from '../../../../node/copies/rounds/round.ts'
import { copyFindings, volumeStatusOf } from '../../../../node/why/volumes/overview.ts'
import { CopiesBench } from '../../../support/copies/bench.ts'
import { dayMs, makeAssignment, minuteMs } from '../../../support/copies/fixtures.ts'
import { MemoryHolder, MemoryRestic } from '../memory-holder.ts'

describe('copies / rounds / sending', () => {
  let bench: CopiesBench
  let files: MemoryHolder
  beforeEach(() => {
    bench = new CopiesBench()
    files = new MemoryHolder()
  })
  afterEach(() => bench.remove())

  interface Circumstances extends Partial<CopyAssignment> {
    readonly laterMs?: number
    readonly sentBytes?: number
    readonly onCompress?: () => void
  }

  /** Resolves with the steps that prepared the repository. */
  async function round({ laterMs = 5 * minuteMs, sentBytes = 2, onCompress, ...fields }: Circumstances = {}) {
    const calls: string[] = []
    bench.api.clock.advance(laterMs)
    bench.deps.repositories.open = async (_volume, { holder, repository }) => {
      const restic = new MemoryRestic(files, repository, (command) => {
        calls.push(command)
        // The snapshot itself has two files of one byte.
        if (command === 'backup') files.files.set(`${repository}/data/${files.files.size}`, sentBytes - 2)
        if (command === 'compress') onCompress?.()
      })
      return { holder, repository, files, restic }
    }
    const seeder = { seed: async () => void calls.push('seed') }
    const assignment = makeAssignment(fields)
    const deliveries = assignment.holders.map((holder) => ({ holder, tags: [] }))
    const { signal } = new AbortController()
    const deps = { ...bench.deps, seeder, fingerprint: async () => undefined }
    await new Round(deps, { volume: bench.volume, assignment, deliveries, learnt: new Map(), signal }).run()
    return calls.filter((call) => ['seed', 'init', 'compress'].includes(call))
  }

  const formats = () => bench.record.repositories.map(({ format }) => format)
  const status = () => volumeStatusOf(bench.volume, [], bench.api.clock.wallMs())
  const warnings = (): string[] => copyFindings({ used: [status()] }).map(({ text }) => text)

  it('begins a compressed repository if all nodes can read it', async () => {
    deepEqual([await round({ mayCompress: true }), formats()], [['seed', 'init'], [2]])
  })

  it("compresses a node's repository once, and records no format meanwhile", async () => {
    await round()
    deepEqual([await round(), formats()], [[], [1]])
    const onCompress = (): void => deepEqual(formats(), [undefined])
    deepEqual([await round({ mayCompress: true, onCompress }), formats()], [['compress'], [2]])
    deepEqual(await round({ mayCompress: true }), [])
  })

  it('leaves the format of existing backups', async () => {
    await round({ holders: [bucketHolder] })
    deepEqual([await round({ holders: [bucketHolder], mayCompress: true }), formats()], [[], [1]])
  })

  it('goes on copying if the format cannot be raised', async () => {
    await round()
    function onCompress(): never {
      files.files.set(`${bench.newest.repository}/config/`, 1)
      throw resticFailed.make({ status: 1, reason: 'no migration' })
    }
    await round({ mayCompress: true, onCompress })
    match(bench.events.join(), /no migration/)
    await round({ mayCompress: true, onCompress })
    equal(bench.newest.round, 3)
  })

  it('reports the daily traffic without the first copy, and warns while it is large', async () => {
    await round({ sentBytes: 100e9 })
    equal(status().copy?.dailyBytes, undefined)
    await round({ sentBytes: 200e6 })
    deepEqual([status().copy?.dailyBytes, warnings()], [288 * 200e6, []])
    await round({ sentBytes: 200e6 })
    await round({ sentBytes: 200e6 })
    match(warnings().join(), /copies send about 58 GB a day.*copy-every/)
    await round({ sentBytes: 200e6, laterMs: dayMs - 5 * minuteMs })
    deepEqual([status().copy?.dailyBytes, warnings()], [400e6, []])
  })
})
