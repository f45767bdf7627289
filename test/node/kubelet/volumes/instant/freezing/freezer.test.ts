// Freezing real processes by signals: they thaw whatever becomes of the work or the daemon, and starts and probes keep
// out of the way.
import { deepEqual, doesNotReject, equal, ok, rejects } from 'node:assert/strict'
import { type ChildProcess, execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Freezer, type FrozenWork } from '../../../../../../node/kubelet/volumes/instant/freezing/freezer.ts'
import { systemClock } from '../../../../../../node/platform/clock.ts'
import { killGroup } from '../../../../../../node/platform/dialogue.ts'
import { childrenOf } from '../../../../../../node/platform/process-table.ts'
import { eventually } from '../../../../../support/eventually.ts'

const room = join(import.meta.dirname, '../../../../../../node/kubelet/volumes/instant/freezing')
const isStopped = (pid: number): boolean => /^State:\tT/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'))
const untilAborted = async (signal: AbortSignal): Promise<void> =>
  void (signal.aborted || (await once(signal, 'abort')))

describe('kubelet / volumes / instant / freezing / freezer', () => {
  let folder: string
  let started: ChildProcess[]
  /** A container's first process, and its child. */
  let pids: readonly [number, number]
  let freezer: Freezer
  const start = (file: string, ...args: readonly string[]): ChildProcess => {
    const child = spawn(file, args, { detached: true, stdio: 'ignore' })
    started.push(child)
    return child
  }
  beforeEach(async () => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-freezer-'))
    started = []
    const first = start('sh', '-c', 'sleep 1000 & wait').pid ?? 0
    pids = [first, await eventually('its child', () => childrenOf(first)[0])]
    freezer = new Freezer(systemClock(), folder)
  })
  afterEach(() => {
    for (const { pid } of started) if (pid !== undefined) killGroup(pid)
    rmSync(folder, { recursive: true })
  })
  const frozen = (run: FrozenWork['run']): Promise<unknown> =>
    freezer.whileFrozen({
      volume: 'v',
      run,
      signal: new AbortController().signal,
      pods: () => Promise.resolve([{ uid: 'pod', group: undefined, containers: [{ id: 'main', pid: pids[0] }] }]),
    })
  const stopped = (): readonly boolean[] => pids.map(isStopped)

  it('stops all processes for the work, and leaves stopped what was', async () => {
    await frozen(() => Promise.resolve(deepEqual(stopped(), [true, true])))
    deepEqual(stopped(), [false, false])
    process.kill(pids[1], 'SIGSTOP')
    await eventually('the child to stop', () => isStopped(pids[1]))
    await rejects(
      frozen(() => Promise.reject(new TypeError('the disk broke'))),
      /the disk broke/,
    )
    deepEqual(stopped(), [false, true])
  })

  it('gives up when the time is over, when a Pod has to stop, and when somebody else has thawed it', async () => {
    await rejects(
      frozen((signal) => {
        freezer.release('pod')
        return untilAborted(signal)
      }),
      /its Pods had to be thawed before the copy finished/,
    )
    await rejects(
      frozen(() => Promise.resolve(void execFileSync(join(room, 'thaw.sh'), [join(folder, 'frozen')]))),
      /had to be thawed/,
    )
    freezer = new Freezer(systemClock(), folder, 100)
    await rejects(frozen(untilAborted), /its Pods were thawed after 0.1 s/)
    deepEqual(stopped(), [false, false])
  })

  for (const [fate, signal, mostMs] of [
    ['is killed', 'SIGKILL', 1e6],
    ['hangs', 'SIGSTOP', 1_000],
  ] as const) {
    it(`thaws when the daemon ${fate}`, async () => {
      const daemon = start(
        process.execPath,
        '--input-type=module',
        '-e',
        `
        import { FreezeNote } from '${room}/freeze-note.ts'
        const note = new FreezeNote('${folder}')
        await note.open(${mostMs})
        note.addProcess(${pids[0]})
        process.kill(${pids[0]}, 'SIGSTOP')
        process.kill(process.pid, '${signal}')`,
      )
      await eventually(
        'the daemon to meet its fate',
        () => daemon.signalCode === signal || isStopped(daemon.pid ?? 0),
        30_000,
      )
      await eventually(
        'the thaw',
        () => readFileSync(join(folder, 'frozen'), 'utf8').includes('thawed') && !isStopped(pids[0]),
      )
    })
  }

  it('thaws at its start what a daemon left whose shell was killed with it', async () => {
    writeFileSync(join(folder, 'frozen'), `CONT ${pids[0]}\n`)
    process.kill(pids[0], 'SIGSTOP')
    await freezer.thawLeftovers()
    deepEqual(stopped(), [false, false])
  })

  it('waits for a container that is being started, and has the next one wait', async () => {
    const order: string[] = []
    const slow = Promise.withResolvers<void>()
    const first = freezer.starting(() => slow.promise.then(() => order.push('first start')))
    const freeze = frozen(() => Promise.resolve(void order.push('frozen')))
    await new Promise(setImmediate)
    const second = freezer.starting(() => Promise.resolve(order.push(`second start, stopped: ${isStopped(pids[0])}`)))
    slow.resolve()
    await Promise.all([first, freeze, second])
    deepEqual(order, ['first start', 'frozen', 'second start, stopped: false'])
  })

  it('repeats a probe that a freeze made fail, holds back one that is due, and excuses nothing else', async () => {
    const met = Promise.withResolvers<void>()
    const probe = (): Promise<{ ok: boolean }> => Promise.resolve({ ok: !isStopped(pids[0]) })
    const probes = [freezer.undisturbed('main', () => met.promise.then(probe))]
    let attempts = 0
    const failing = (): Promise<{ ok: boolean }> => met.promise.then(() => ({ ok: ++attempts < 0 }))
    const ofAnother = freezer.undisturbed('other', failing)
    await frozen(async () => {
      met.resolve()
      probes.push(freezer.undisturbed('main', probe))
      ok(!(await ofAnother).ok)
    })
    deepEqual(await Promise.all(probes), [{ ok: true }, { ok: true }])
    ok(!(await freezer.undisturbed('main', failing)).ok)
    equal(attempts, 2)
  })

  it('looks for the containers to freeze only when none is being started', async () => {
    let isStarted = false
    const starting = freezer.starting(() => new Promise(setImmediate).then(() => (isStarted = true)))
    const pods = async () => {
      ok(isStarted)
      return []
    }
    await freezer.whileFrozen({ volume: 'v', pods, run: async () => {}, signal: new AbortController().signal })
    await starting
  })

  it('begins a new note for each freeze', async () => {
    writeFileSync(join(folder, 'frozen'), 'thawed\n')
    await doesNotReject(frozen(async () => {}))
  })
})
