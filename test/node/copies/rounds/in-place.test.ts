// Copies of volumes that are read in place, with the real kernel and real restic.
import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { settleMs } from '../../../../node/kubelet/volumes/instant/limits.ts'
import { instantStamps } from '../../../../node/kubelet/volumes/instant/staging/places.ts'
import { InPlaceBench } from '../../../support/copies/in-place.ts'
import { eventually } from '../../../support/eventually.ts'
import { agreedCount, writer } from '../../../support/instant/counters.ts'
import { digestOf } from '../../../support/instant/differences.ts'

describe('copies / rounds / in place', function () {
  this.timeout(120_000)
  let bench: InPlaceBench
  afterEach(async () => {
    await bench.pods.stop()
    bench.remove()
  })

  it('stages only what changes during the read, and makes one snapshot that restic finds whole', async () => {
    bench = new InPlaceBench({ mayCompress: true })
    const odd = String.raw`"$(printf 'caf\351 "{\\\n\303\251\342\200\213')"`
    bench.shell(`mkdir -p photos/old moved gone away mode odd odd/${odd}
      for file in photos/same photos/edited photos/removed photos/old/same moved/a gone/a away/a mode/same linked odd/${odd}/a odd/z
      do echo "$file" > "$file"; done
      ln linked photos/linked; ln -s "$(printf '\\351')" link`)
    await pause(settleMs)
    bench.beforeRead = 'mv away ..'
    bench.afterRead = `mv ../away .; echo more >> photos/edited; rm -r photos/removed gone; echo new > photos/new
      mv moved renamed; chmod 700 mode; echo more >> linked; ln -sf plain link; echo new > odd/${odd}/b; echo file > gone`
    await bench.round()
    equal(digestOf(await bench.restore()), digestOf(bench.folder))
    deepEqual(
      bench.staged.filter((path) => !path.startsWith('odd/')),
      ['away/a', 'gone', 'linked', 'photos/edited', 'photos/linked', 'photos/new', 'renamed/a'],
    )
    equal(bench.newest.bytes, Number(bench.shell('find . -type f -exec cat {} + | wc -c')))
    deepEqual(
      ['snapshots', 'keys'].map((kind) => bench.filesOf(bench.newest, kind).length),
      [1, 1],
    )
    const { restic } = await bench.deps.repositories.open('check', bench.newest, new AbortController().signal)
    await restic.run(['check', '--read-data'])
  })

  it('is of one instant while a Pod writes in every way', async () => {
    bench = new InPlaceBench()
    bench.write('photo', 'same')
    await bench.pods.run('writer', 'v', writer)
    await pause(settleMs)
    await bench.round()
    ok(agreedCount(await bench.restore()) > 0)
    ok(!bench.staged.includes('photo'))
  })

  it('starts the stager during the read if a file is being written, and ends it when the read fails', async () => {
    bench = new InPlaceBench()
    bench.write('photo', 'same')
    await bench.pods.run('writer', 'v', [
      'sh',
      '-c',
      'exec 3> log; echo >&3; echo ready; while sleep 0.1; do echo >&3; done',
    ])
    await pause(settleMs)
    const stamp = join(bench.pods.volumesDirectory, instantStamps, 'v')
    const hasStager = (): boolean => spawnSync('flock', ['--nonblock', stamp, 'true']).status === 1
    const failure = new Error('the holder is gone')
    const readAhead = async (): Promise<never> => {
      await eventually('the stager', () => Promise.resolve(hasStager() || undefined), 30_000)
      throw failure
    }
    // With its notes, the stamp stays. A stager that is left would hold the next instant up.
    await bench.pods.instants.use('v', { isRepeated: true }, () => Promise.resolve())
    await eventually('the first stager to end', () => Promise.resolve(!hasStager() || undefined), 30_000)
    await rejects(
      bench.pods.instants.use('v', { readAhead }, () => Promise.resolve()),
      { cause: failure },
    )
    await eventually('the stager to end', () => Promise.resolve(!hasStager() || undefined), 30_000)
  })
})
