// Copies of volumes that are read in place, with the real kernel and real restic.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { setTimeout as pause } from 'node:timers/promises'
import { settleMs } from '../../../../node/kubelet/volumes/instant/limits.ts'
import { InPlaceBench } from '../../../support/copies/in-place.ts'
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
})
