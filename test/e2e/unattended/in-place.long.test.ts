// Volumes and host folders that are read in place, in the circumstances that take longer to set up. Real restic, no
// cluster.
import { deepEqual, equal, match, ok } from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { required } from '../../../protocol/base/assert.ts'
import { answersTo, type Copy } from '../../../node/copies/model/copies.ts'
import { type CopyRequest, tagOf } from '../../../node/copies/model/requests.ts'
import { Round } from '../../../node/copies/rounds/round.ts'
import { settleMs } from '../../../node/kubelet/volumes/instant/limits.ts'
import { folderVolume } from '../../../node/objects/volumes/host-folders.ts'
import { makeAssignment } from '../../support/copies/fixtures.ts'
import { InPlaceBench } from '../../support/copies/in-place.ts'
import { digestOf } from '../../support/instant/differences.ts'

/** Adds a numbered file to any directory, removes an old one, and then notes the number. */
const uploader = String.raw`
syswrite STDOUT, "ready"; open my $log, ">", "last" or die;
sub path { ($_[0] * 7 % 50) . "/$_[0]" }
for (my $n = 3000; ; $n++) {
  open my $file, ">", path($n) or die; close $file; unlink path($n - 3000);
  sysseek $log, 0, 0; syswrite $log, $n; select undef, undef, undef, 0.003;
}`

describe('e2e / unattended / copies that are read in place', function () {
  this.timeout(240_000)
  let bench: InPlaceBench
  let host: string
  let copy: Copy | undefined
  beforeEach(() => {
    bench = new InPlaceBench()
    host = `${bench.directory} host[1]`
  })
  afterEach(async () => {
    await bench.pods.stop()
    bench.shell(`rm -rf '${host}'`)
    bench.remove()
  })

  async function backUp(fields: Partial<CopyRequest> = {}, path?: string): Promise<void> {
    const request = { by: 'backup', id: String(bench.record.round), to: 'b', ...fields }
    const { spec } = path === undefined ? bench.volume : folderVolume('v', { node: 'a', path, namespaces: ['shop'] })
    await new Round(bench.deps, {
      volume: { ...bench.volume, spec },
      assignment: makeAssignment({ requests: [request] }),
      deliveries: [{ holder: 'b', tags: [tagOf(request)] }],
      learnt: new Map(),
      signal: new AbortController().signal,
    }).run()
    copy = answersTo(bench.volume, request)[0]
  }
  const restored = (): Promise<string> => bench.restore(required(copy, JSON.stringify(bench.record.failures)))

  it('saves a host folder without what is excluded, and stages none of that', async () => {
    bench.shell(
      `mkdir '${host}'; cd '${host}'; mkdir -p cache sub/cache; touch cache/a sub/cache/a a.tmp sub/b.tmp 'x[1]' x1`,
    )
    await pause(settleMs)
    bench.afterRead = `cd '${host}'; mkdir new; touch cache/b new/c.tmp new/c`
    await backUp({ exclude: ['/cache', '*.tmp', 'x[1]', 'proc', 'v'] }, host)
    const names = readdirSync(await restored(), { recursive: true, encoding: 'utf8' }).toSorted()
    deepEqual([names, bench.staged], [['new', 'new/c', 'sub', 'sub/cache', 'sub/cache/a', 'x1'], ['new/c']])
    equal(copy?.isPartial, true)
  })

  for (const [when, script, content] of [
    ['stays', ':', 'one\n'],
    ['changes', 'echo two', 'one\ntwo\n'],
  ]) {
    it(`saves a single file of the host that ${when}`, async () => {
      bench.shell(`echo one > '${host}'`)
      await pause(settleMs)
      bench.afterRead = `${script} >> '${host}'`
      await backUp({}, host)
      equal(readFileSync(await restored(), 'utf8'), content)
    })
  }

  it('is of one instant while files keep arriving and going in all directories', async () => {
    bench.shell('mkdir $(seq 0 49); for n in $(seq 0 2999); do : > $((n * 7 % 50))/$n; done')
    await pause(settleMs)
    await bench.pods.run('uploader', 'v', ['perl', '-e', uploader])
    await backUp()
    const folder = await restored()
    const last = Number(readFileSync(join(folder, 'last'), 'utf8'))
    const paths = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((path) => path.includes('/'))
    // The uploader may have been frozen in the middle of a step.
    const numbers = paths.map((path) => Number(path.split('/')[1])).filter((n) => n !== last + 1 && n !== last - 2999)
    deepEqual([numbers.length, Math.min(...numbers), Math.max(...numbers)], [2999, last - 2998, last])
  })

  it('refuses a file that a process outside the Pods keeps writing, unless a live read is accepted', async () => {
    bench.shell('head -c 200M /dev/zero > log')
    const script =
      'open my $file, "+<", "log"; while (1) { sysseek $file, 0, 0; syswrite $file, ++$n; select undef, undef, undef, 0.001 }'
    const outsider = spawn('perl', ['-e', script], { cwd: bench.folder })
    try {
      await backUp()
      match(bench.record.failures[0]?.reason ?? '', /a process outside its Pods keeps changing "log"/)
      equal(bench.shell(`find '${bench.directory}/b' -path '*/snapshots/*'`), '')
      await backUp({ acceptsLive: true })
      deepEqual([bench.record.failures, bench.newest.isLive], [[], true])
    } finally {
      outsider.kill()
      await once(outsider, 'close')
    }
  })

  it('goes on from a full staging folder and its snapshot, sends no data again, and frees the folder', async () => {
    bench.shell('head -c 5M /dev/urandom > photo')
    await pause(settleMs)
    const { use } = bench.deps.instants
    bench.deps.instants.use = (name, wish, read) =>
      bench.pods.instants.use(name, { ...wish, readAhead: undefined }, read)
    await bench.round()
    const held = (): number =>
      Number.parseInt(bench.shell(`find '${bench.directory}/b' -type f -exec cat {} + | wc -c`), 10)
    const before = held()
    bench.deps.instants.use = use
    bench.write('new', 'x')
    await bench.round(1000)
    ok(held() - before < 10_000)
    ok(!bench.staged.includes('photo'))
    equal(digestOf(await bench.restore()), digestOf(bench.folder))
  })

  it('builds on the last snapshot of an unchanged volume without losing a change just before the instant', async () => {
    bench.shell('echo 1 > same; echo 1 > late')
    await pause(settleMs)
    const learnt = new Map()
    const order = { assignment: makeAssignment(), deliveries: [{ holder: 'b', tags: ['backup/1'] }], learnt }
    const round = (): Promise<void> =>
      new Round(bench.deps, { ...order, volume: bench.volume, signal: new AbortController().signal }).run()
    await round()
    equal(bench.instant?.frozenMs, 0)
    bench.afterRead = 'echo 2 > late'
    await round()
    equal(digestOf(await bench.restore()), digestOf(bench.folder))
  })
})
