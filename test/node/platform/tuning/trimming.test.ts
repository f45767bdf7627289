// Holes in glibc's arenas go back to the system.
import { deepEqual, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'

const tuning = join(import.meta.dirname, '../../../../node/platform/tuning')

describe('platform / tuning / trimming', () => {
  for (const trim of ['trimAllocator', 'trimAfterBurst'])
    it(`${trim} gives back what is free between pieces in use, and keeps the kernel from filling the holes again`, function () {
      this.timeout(60_000)
      const script = `
      import { readFileSync } from 'node:fs'
      import { collectGarbage } from '${tuning}/settling.ts'
      import { ${trim} } from '${tuning}/trimming.ts'
      const warnings = []
      const logger = { warn: (_, { error }) => warnings.push(String(error)) }
      let pieces = Array.from({ length: 8192 }, () => Buffer.allocUnsafeSlow(32 * 1024).fill(1))
      pieces = pieces.filter((_, at) => at % 16 === 15)
      collectGarbage()
      collectGarbage()
      const before = process.memoryUsage.rss()
      await ${trim}(logger)
      const hugePages = /THP_enabled:\\s+1/.test(readFileSync('/proc/self/status', 'utf8'))
      console.log(JSON.stringify({ warnings, hugePages, kept: pieces.length, freedMiB: (before - process.memoryUsage.rss()) / 2 ** 20 }))`
      const { freedMiB, ...rest } = JSON.parse(
        execFileSync(process.execPath, ['--input-type=module', '--disable-warning=ExperimentalWarning', '-e', script], {
          encoding: 'utf8',
        }),
      )
      deepEqual(rest, { warnings: [], hugePages: false, kept: 512 })
      ok(freedMiB > 160, `${freedMiB} of 240 MiB`)
    })
})
