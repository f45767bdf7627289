// When garbage is collected by force, and that the real V8 and glibc return memory only when they are asked.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { daemonFlags } from '../../../../node/platform/memory/node-flags.ts'
import { IdleCollection } from '../../../../node/platform/memory/release.ts'

function run(body: string, flags = daemonFlags): string {
  const script = `
    import { collectGarbage, trimAllocator } from '${import.meta.resolve('../../../../node/platform/memory/release.ts')}'
    ${body}`
  return execFileSync(process.execPath, [...flags, '--input-type=module', '-e', script], { encoding: 'utf8' })
}

describe('platform / memory / release', () => {
  it('collects after an unbroken rest, and again only when the heap has grown', () => {
    const collection = new IdleCollection()
    const byLoad = [0, 0, 0, 0.5, 0, 0, 0, 0].map((cpuShare) => collection.isDue(cpuShare, 100))
    equal(byLoad.indexOf(true), 7)
    const bySize = [60, 50, 59, 61, 61].map((size) => collection.isDue(0, size))
    deepEqual(bySize, [false, false, false, true, false])
  })

  it('shrinks the young generation, which a regular collection keeps', () => {
    const printed = run(`
      import { getHeapSpaceStatistics } from 'node:v8'
      const young = () => getHeapSpaceStatistics().find((space) => space.space_name === 'new_space').space_size
      Array.from({ length: 1e6 }, (_, index) => ({ index }))
      gc()
      const before = young()
      collectGarbage()
      console.log(young() / before)`)
    ok(Number(printed) <= 0.5, printed)
  })

  it('limits unused buffers on a small node, which V8 does not', () => {
    const peakMiB = (isSmall: boolean): number => {
      const printed = run(
        `
        import { mock } from 'node:test'
        import { limitGarbage } from '${import.meta.resolve('../../../../node/platform/memory/garbage-limit.ts')}'
        mock.timers.enable({ apis: ['setInterval'] })
        limitGarbage(undefined, ${isSmall})
        gc()
        const before = process.memoryUsage().arrayBuffers
        let peak = 0
        for (let turn = 0; turn < 100; turn++) {
          Buffer.alloc(2 ** 20)
          peak = Math.max(peak, process.memoryUsage().arrayBuffers - before)
          mock.timers.tick(100)
        }
        console.log(peak / 2 ** 20)`,
        [...daemonFlags, '--no-concurrent-array-buffer-sweeping', '--no-warnings'],
      )
      return Number(printed)
    }
    ok(peakMiB(true) < 16)
    ok(peakMiB(false) > 24)
  })

  it('works in a daemon that an earlier `shoal up` starts without the flags', () => {
    equal(run('collectGarbage(); console.log(typeof gc)', []), 'undefined\n')
  })

  it('returns the holes in the arenas, and keeps huge pages from filling them again', () => {
    const printed = run(`
      import { readFileSync } from 'node:fs'
      let pieces = Array.from({ length: 8192 }, () => Buffer.allocUnsafeSlow(32 * 1024).fill(1))
      pieces = pieces.filter((_, at) => at % 16 === 15)
      collectGarbage()
      collectGarbage()
      const before = process.memoryUsage.rss()
      await trimAllocator({ warn: console.log })
      const freedMiB = (before - process.memoryUsage.rss()) / 2 ** 20
      const hugePages = /THP_enabled:\\s+1/.test(readFileSync('/proc/self/status', 'utf8'))
      console.log(JSON.stringify({ hugePages, kept: pieces.length, freedMiB }))`)
    const { freedMiB, ...rest } = JSON.parse(printed)
    deepEqual(rest, { hugePages: false, kept: 512 })
    ok(freedMiB > 160, `${freedMiB} of 240 MiB`)
  })
})
