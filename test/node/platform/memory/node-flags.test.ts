// The pinned Node accepts the flags and sizes its heaps by them, and the launcher passes the same ones.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { daemonFlags, edgeFlags } from '../../../../node/platform/memory/node-flags.ts'
import { youngRoom } from '../../../../node/platform/memory/young-room.ts'

const launcher = join(import.meta.dirname, '../../../../shoal')
const printLimit = "console.log(require('node:v8').getHeapStatistics().heap_size_limit / 2 ** 20)"

const heapLimitMiB = (flags: readonly string[], script = printLimit): number =>
  Number(execFileSync(process.execPath, [...flags, '-e', script], { encoding: 'utf8' }))

/** A heap's limit is that of the old generation and three semi-spaces. */
const semiSpaceMiB = (flags: readonly string[], script?: string): number =>
  (heapLimitMiB([...flags, '--max-old-space-size=100'], script) - 100) / 3

describe('platform / memory / Node flags', () => {
  it('limit the young generation, and let a thread of the daemon ask for its own', () => {
    // V8 sizes it by the machine's memory. Its only flag for that would hold for every thread.
    ok(semiSpaceMiB(daemonFlags) <= 32)
    equal(semiSpaceMiB(edgeFlags), 8)
    const options = JSON.stringify({ eval: true, resourceLimits: youngRoom(2) })
    equal(semiSpaceMiB(daemonFlags, `new worker_threads.Worker("${printLimit}", ${options})`), 2)
  })

  it("leave the limit of the old generation at Node's default", () => {
    const oldMiB = (flags: readonly string[]): number => heapLimitMiB(flags) - 3 * semiSpaceMiB(flags)
    equal(oldMiB(daemonFlags), oldMiB([]))
  })

  it('are passed by the launcher as arguments, which no other Node inherits', () => {
    const report = 'console.log(JSON.stringify([process.execArgv,process.env.NODE_OPTIONS]));process.exit()'
    const NODE_OPTIONS = `--import=data:text/javascript,${report}`
    const printed = execFileSync(launcher, ['link'], { env: { ...process.env, NODE_OPTIONS }, encoding: 'utf8' })
    deepEqual(JSON.parse(printed), [[...daemonFlags, '--disable-warning=ExperimentalWarning'], NODE_OPTIONS])
  })

  it("do not include a command's --env-file, which Node would read", () => {
    const printed = execFileSync(launcher, ['deploy', '--env-file', 'missing.env', '--help'], { encoding: 'utf8' })
    ok(printed.startsWith('Usage: shoal deploy'))
  })
})
