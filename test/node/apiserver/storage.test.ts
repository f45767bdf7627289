// Reads share rounds of messages, and each still waits for one that began after it was asked (P11). They share decoded
// objects as well.
import { deepEqual, equal, notEqual, rejects } from 'node:assert/strict'
import { replacedObjectsKept } from '../../../node/apiserver/limits.ts'
import { Storage } from '../../../node/apiserver/storage.ts'
import { encodeObject } from '../../../node/objects/encoding.ts'
import { systemClock } from '../../../node/platform/clock.ts'
import { pods } from '../../../node/resources/pod/pod.ts'
import { SingleAgreed } from '../../support/api/single-agreed.ts'

/** Rounds that end when the test says so. */
class HeldRounds extends SingleAgreed {
  readonly ends: { readonly resolve: () => void; readonly reject: (error: Error) => void }[] = []

  override barrier(): Promise<number> {
    return new Promise((resolve, reject) => this.ends.push({ resolve: () => resolve(0), reject }))
  }
}

/** Until all that was set off has happened. */
async function settled(): Promise<void> {
  for (let turn = 0; turn < 3; turn++) await new Promise((resolve) => setImmediate(resolve))
}

describe('apiserver / storage / fresh reads', () => {
  it('those that are asked for in one turn of the loop share a round', async () => {
    const agreed = new HeldRounds(systemClock())
    const storage = new Storage({ store: agreed.store, agreed, clock: systemClock() })
    const reads = [storage.fresh()]
    // As requests of several connections are handled: each with what it sets off, in the same turn.
    await Promise.resolve()
    reads.push(storage.fresh())
    await settled()
    equal(agreed.ends.length, 1)
    agreed.ends[0]?.resolve()
    deepEqual(await Promise.all(reads), [undefined, undefined])
  })

  it('one that comes while a round is under way waits for the next, also if the first fails', async () => {
    const agreed = new HeldRounds(systemClock())
    const storage = new Storage({ store: agreed.store, agreed, clock: systemClock() })
    const first = storage.fresh()
    await settled()
    const refused = rejects(first, /broken/)
    const states = ['waits', 'waits']
    const later = states.map((_, at) => storage.fresh().then(() => (states[at] = 'answered')))
    await settled()
    equal(agreed.ends.length, 1)
    agreed.ends[0]?.reject(new Error('broken'))
    await refused
    await settled()
    deepEqual([agreed.ends.length, ...states], [2, 'waits', 'waits'])
    agreed.ends[1]?.resolve()
    await Promise.all(later)
  })
})

describe('apiserver / storage / decoding', () => {
  it('keeps what a reader has decoded, and not what a writer is about to replace', () => {
    const agreed = new HeldRounds(systemClock())
    const storage = new Storage({ store: agreed.store, agreed, clock: systemClock() })
    const stored = { value: encodeObject({ metadata: { name: 'web' } }), revision: 7 }
    const replaced = storage.decodeOnce(pods, stored)
    const read = storage.decode(pods, stored)
    notEqual(read, replaced)
    deepEqual(read, replaced)
    equal(storage.decodeOnce(pods, stored), read)
  })

  it('keeps only the latest of the replaced objects, though history has the bytes of all', () => {
    const agreed = new HeldRounds(systemClock())
    const storage = new Storage({ store: agreed.store, agreed, clock: systemClock() })
    const version = (revision: number) => ({
      value: encodeObject({ metadata: { name: 'web', generation: revision } }),
      revision,
    })
    const untouched = version(1)
    const kept = storage.decode(pods, untouched)
    const versions = Array.from({ length: replacedObjectsKept + 3 }, (_, at) => version(at + 2))
    const decoded = versions.map((stored, at) => {
      // Two watches show each change.
      storage.decode(pods, stored, versions[at - 1]?.value)
      return storage.decode(pods, stored, versions[at - 1]?.value)
    })
    const again = versions.map((stored) => storage.decodeOnce(pods, stored))
    deepEqual(again, decoded)
    deepEqual(
      again.flatMap((object, at) => (object === decoded[at] ? [] : [at])),
      [0, 1],
    )
    equal(storage.decode(pods, untouched), kept)
  })
})
