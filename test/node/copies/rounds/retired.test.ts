// When a round looks for signs of a rollback in a repository that gets no more copies.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { copyDamaged, holderFailed } from '../../../../node/copies/errors.ts'
import type { CopyRequest } from '../../../../node/copies/model/requests.ts'
import type { Learnt } from '../../../../node/copies/rounds/types.ts'
import { CopiesBench } from '../../../support/copies/bench.ts'
import { MemoryHolder } from '../memory-holder.ts'
import { type Circumstances, scriptedRound } from './scripted-round.ts'

const damaged = copyDamaged.make({ reason: 'a pack is missing' })
const unreachable = holderFailed.make({ reason: 'no answer' })
const move: CopyRequest = { by: 'move', id: '1', to: 'c' }

describe('copies / rounds / a repository that gets no more copies', () => {
  let bench: CopiesBench
  let holders: { readonly b: MemoryHolder; readonly c: MemoryHolder }
  let learnt: Map<string, Learnt>
  let abort: AbortController
  let calls: string[]

  function round(circumstances: Circumstances = {}): Promise<void> {
    calls = []
    return scriptedRound({ bench, holders, learnt, abort, calls }, circumstances)
  }

  /** Counts how often the snapshots on a holder are listed from now on. */
  function listings(holder: MemoryHolder, effect?: () => void): () => number {
    const list = holder.list.bind(holder)
    let count = 0
    holder.list = (repository, kind) => {
      if (kind === 'snapshots') count++
      effect?.()
      return list(repository, kind)
    }
    return () => count
  }

  afterEach(() => bench.remove())
  beforeEach(async () => {
    bench = new CopiesBench()
    holders = { b: new MemoryHolder(), c: new MemoryHolder() }
    learnt = new Map()
    abort = new AbortController()
    await round()
    learnt.clear()
  })

  it('is examined once, and not while a move waits', async () => {
    const listed = listings(holders.b)
    await round({ holders: ['c', 'd'], requests: [move] })
    equal(listed(), 0)
    await round({ holders: ['c'] })
    await round({ holders: ['c'] })
    equal(listed(), 1)
  })

  it('is not examined if it is known to be damaged', async () => {
    await round()
    await round({ on: { 'b backup': () => holders.b.lose('/data/'), 'b check': damaged } })
    equal(bench.record.repositories[0]?.damage, damaged.message)
    learnt.clear()
    const listed = listings(holders.b)
    await round({ holders: ['c'] })
    equal(listed(), 0)
  })

  it('does not keep a round from ending when it is aborted', async () => {
    listings(holders.b, () => {
      abort.abort()
      throw unreachable
    })
    await rejects(round({ holders: ['c'] }), { name: 'AbortError' })
    deepEqual([calls, await holders.c.repositories()], [[], []])
  })
})
