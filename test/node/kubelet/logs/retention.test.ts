// Which archived logs go: the limits hold, and those who use little lose nothing.
import { deepEqual, ok } from 'node:assert/strict'
import * as fc from 'fast-check'
import { planRemovals, type RetainedLog } from '../../../../node/kubelet/logs/retention.ts'

const block = 4096
const roomy = { ageMs: Infinity, bytes: Infinity, files: Infinity }

function logOf(namespaceKey: string, workloadKey: string, archivedMs: number, sizeBytes = 1): RetainedLog {
  return { namespaceKey, workloadKey, archivedMs, sizeBytes }
}

describe('kubelet / logs / retention', () => {
  const quiet = [logOf('shop', 'db', 0), logOf('blog', 'web', 1), logOf('blog', 'web', 2)]

  it('a noisy workload loses its own oldest logs', () => {
    const noisy = [3, 4, 5].map((ms) => logOf('shop', 'web', ms, 10 * block))
    deepEqual(planRemovals([...quiet, ...noisy], { ...roomy, bytes: 13 * block }, 9), noisy.slice(0, 2))
  })

  it('thousands of short Pods displace only each other', () => {
    const short = Array.from({ length: 6_000 }, (_, at) => logOf('shop', 'cron', 3 + at))
    deepEqual(planRemovals([...quiet, ...short], { ...roomy, files: 5_003 }, 9_000), short.slice(0, 1_000))
  })

  it('keeps to the limits, and spares a namespace that is within its share', async () => {
    const entry = fc.tuple(fc.constantFrom('a', 'b'), fc.string({ maxLength: 1 }), fc.integer({ min: 1, max: 9 }))
    const limit = fc.integer({ min: 8, max: 40 })
    const property = fc.property(fc.array(entry, { size: 'medium' }), limit, limit, (entries, blocks, files) => {
      const others = entries.map(([namespace, workload, size], at) => logOf(namespace, workload, 3 + at, size * block))
      const logs = [...quiet, ...others]
      const removed = planRemovals(logs, { ...roomy, bytes: blocks * block, files }, 0)
      const kept = logs.filter((log) => !removed.includes(log))
      ok(kept.length <= files)
      ok(kept.reduce((sum, log) => sum + Math.max(block, log.sizeBytes), 0) <= blocks * block)
      deepEqual(kept.slice(0, 3), quiet)
    })
    await fc.assert(property, { seed: 1 })
  })
})
