// The ids of Pods with user namespaces: each has its own, for as long as it lives.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freeRange, UserRanges } from '../../../node/kubelet/user-ranges.ts'

describe('kubelet / user ranges', () => {
  const folder = mkdtempSync(join(tmpdir(), 'shoal-ranges-'))
  after(() => rmSync(folder, { recursive: true }))

  it('gives Pods that come at once ranges of their own, which a new daemon knows, and which are free after their Pods', async () => {
    const ranges = new UserRanges(folder)
    const given = await Promise.all(['a', 'b', 'c'].map((uid) => ranges.of(uid)))
    const firsts = given.map(({ hostId }) => hostId).toSorted((a, b) => a - b)
    ok(firsts.every((first, at) => at === 0 || first - (firsts[at - 1] ?? 0) >= 65_536))
    const next = new UserRanges(folder)
    deepEqual(await next.of('b'), given[1])
    await next.free('a')
    deepEqual(await next.of('d'), given[0])
  })

  it('has an end below 2^31', () => {
    const all = new Set(Array.from({ length: 2 ** 15 }, (_, index) => index * 65_536))
    equal(freeRange(all), undefined)
  })
})
