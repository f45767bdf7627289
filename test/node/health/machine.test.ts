// The checks against what they check: a real file system, real descriptors, a real socket, and a program that hangs.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { createServer, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { silentLogger } from '../../../node/base/logger.ts'
import { noMetrics } from '../../../node/base/metrics.ts'
import { diskProbes } from '../../../node/health/disk.ts'
import { watchMachine } from '../../../node/health/machine-checks.ts'
import { type NodeChecks, nodeChecks } from '../../../node/health/node-checks.ts'
import { criRuntime } from '../../../node/kubelet/runtime/cri.ts'
import { transact } from '../../../node/network/nft.ts'
import { openLog } from '../../../node/store/log/open-log.ts'
import { skipBecause } from '../../runner/skip.ts'
import { eventually } from '../../support/eventually.ts'
import { HandHealth } from '../../support/hand-health.ts'
import { makeDisk } from '../../support/instant/disks.ts'
import { makeReadOnly } from '../../support/lasting/disk-faults.ts'
import { ManualClock } from '../../support/manual-clock.ts'

describe('health / on a real machine', () => {
  let clock: ManualClock
  let health: HandHealth
  let checks: NodeChecks | undefined
  let folder: string
  beforeEach(() => {
    clock = new ManualClock()
    health = new HandHealth(clock)
    folder = mkdtempSync(join(tmpdir(), 'shoal-health-'))
  })
  afterEach(async () => {
    await checks?.monitor.stop()
    rmSync(folder, { recursive: true })
  })

  async function start(directory: string, hasLog = false): Promise<NodeChecks> {
    const deps = { clock, health, metrics: noMetrics, logger: silentLogger, peers: () => [], paths: () => [] }
    checks = nodeChecks(deps, directory, hasLog)
    await checks.monitor.start()
    return checks
  }

  /** The checks' time passes by a second with each look, until exactly these causes are reported. */
  const reported = (...causes: readonly string[]): Promise<unknown> =>
    eventually(`the symptoms to be [${causes.join()}]`, () => {
      clock.advance(1_000)
      return health.causes.join() === causes.join()
    })

  it('finds a file system that is frozen, read-only or out of inodes, and its recovery', async function () {
    if (process.getuid?.() !== 0) skipBecause(this, 'loop devices need root')
    const disk = makeDisk('ext4', 8, ['-N', '512'])
    try {
      await start(disk.folder)
      execFileSync('fsfreeze', ['--freeze', disk.folder])
      await reported('slowDisk').finally(() => execFileSync('fsfreeze', ['--unfreeze', disk.folder]))
      await reported()
      deepEqual(readdirSync(disk.folder), ['lost+found'])
      execFileSync('mount', ['-o', 'remount,ro', disk.folder])
      await reported('diskErrors')
      execFileSync('mount', ['-o', 'remount,rw', disk.folder])
      await reported()
      for (let left = statfsSync(disk.folder).ffree; left > 0; left--) writeFileSync(join(disk.folder, `${left}`), '')
      await reported('diskErrors')
      rmSync(join(disk.folder, '1'))
      equal(await diskProbes(disk.folder).probe(false), false, 'one free inode is no recovery')
      for (let file = 2; file < 400; file++) rmSync(join(disk.folder, `${file}`))
      await reported()
    } finally {
      disk.remove()
    }
  })

  it('finds a file system that an error has made read-only, while the failure of the log waits', async function () {
    if (process.getuid?.() !== 0) skipBecause(this, 'loop devices need root')
    const disk = makeDisk('ext4', 64)
    try {
      writeFileSync(join(disk.folder, 'cluster.json'), '{}')
      const log = await openLog({ clock, metrics: noMetrics }, { directory: join(disk.folder, 'log'), expected: false })
      await start(disk.folder, true)
      await makeReadOnly(disk.folder)
      let outcome = 'waits'
      const appending = log
        .append({ hardState: { term: 1, vote: undefined, commit: 0 }, entries: [], compactTo: undefined })
        .then(
          () => (outcome = 'saved'),
          () => (outcome = 'failed'),
        )
      await reported('diskErrors')
      equal(outcome, 'waits')
      await Promise.allSettled([log.close()])
      equal(await appending, 'failed')
    } finally {
      disk.remove()
    }
  })

  it('finds that the process has no descriptors left', () => {
    const module = JSON.stringify(import.meta.resolve('../../../node/health/descriptors.ts'))
    const script = `
      import { closeSync, openSync } from 'node:fs'
      import { descriptorsCheck } from ${module}
      const [check, files] = [descriptorsCheck(), []]
      const seen = [check(9000)]
      try { for (;;) files.push(openSync('/dev/null')) } catch {}
      seen.push(check(1000), check(9000))
      files.forEach((file) => closeSync(file))
      console.log(JSON.stringify([...seen, check(1000)]))`
    const limited = ['-c', 'ulimit -n 128 && exec "$@"', 'sh', process.execPath, '--input-type=module', '-e', script]
    const seen: unknown = JSON.parse(execFileSync('sh', limited, { encoding: 'utf8' }))
    deepEqual(seen, [[], [], [{ cause: 'descriptors', forMs: 10_000 }], []])
  })

  it('finds a runtime that takes connections and says nothing', async () => {
    const [path, sockets] = [join(folder, 'cri.sock'), new Set<Socket>()]
    const server = createServer((socket) => sockets.add(socket)).listen(path)
    const runtime = watchMachine(await start(folder), criRuntime(path))
    const listing = runtime.listSandboxes().catch(() => 'cancelled')
    try {
      for (let second = 0; second < 50; second++) clock.advance(1_000)
      ok(!health.causes.includes('runtime'), 'it may still be starting')
      await reported('runtime')
    } finally {
      runtime.close()
      for (const socket of sockets) socket.destroy()
      server.close()
    }
    equal(await listing, 'cancelled')
  })

  it('finds an nft that hangs, until it returns', async () => {
    const release = join(folder, 'release')
    writeFileSync(join(folder, 'nft'), `#!/bin/sh\nuntil [ -e ${release} ]; do sleep 0.05; done\n`, { mode: 0o755 })
    const runtime = watchMachine(await start(folder), criRuntime(join(folder, 'none')))
    const { PATH } = process.env
    process.env['PATH'] = `${folder}:${PATH}`
    const transaction = transact('')
    process.env['PATH'] = PATH
    await reported('firewall').finally(() => writeFileSync(release, ''))
    await transaction
    await reported()
    runtime.close()
  })
})
