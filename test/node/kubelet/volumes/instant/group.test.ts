// One instant for several volumes, with a real process that writes to them in turn.
import { deepEqual, equal, ok, rejects } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { FrozenWork } from '../../../../../node/kubelet/volumes/instant/freezing/freezer.ts'
import { InstantGroup } from '../../../../../node/kubelet/volumes/instant/group.ts'
import { InstantBench } from '../../../../support/instant/bench.ts'

const { signal } = new AbortController()

describe('kubelet / volumes / instant / group', () => {
  it('has the same records in two volumes, although a third fails', async () => {
    const home = mkdtempSync(join(tmpdir(), 'shoal-group-'))
    const bench = new InstantBench(home)
    try {
      const names = ['a', 'b', 'broken']
      for (const name of names) mkdirSync(join(bench.volumesDirectory, name))
      await bench.run('app', 'a', ['sh', '-c', 'echo; while :; do echo >> log; echo >> ../b/log; sleep 0.002; done'])
      const group = new InstantGroup(names)
      const records = (name: string, readAhead = async (): Promise<string[]> => []): Promise<number> =>
        bench.instants.use(name, { group, readAhead }, async ({ folder }) => statSync(join(folder, 'log')).size)
      const failing = records('broken', () => Promise.reject(new Error('no holder')))
      const [a, b] = await Promise.all([records('a'), records('b'), rejects(failing, /no holder/)])
      ok(a === b || a === b + 1, `${a} and ${b} records`)
    } finally {
      await bench.stop()
      rmSync(home, { recursive: true })
    }
  })

  it('freezes each Pod once, and tells a failure during the freeze only to its volume', async () => {
    const frozen: string[] = []
    const freezer = {
      whileFrozen: async (work: FrozenWork) => {
        const pods = await work.pods()
        frozen.push(...pods.map(({ uid }) => uid))
        await work.run(signal, pods)
        return { atMs: 7, frozenMs: 1 }
      },
    }
    const group = new InstantGroup(['a', 'b'])
    const freeze = (volume: string, run: FrozenWork['run']) => {
      const pods = async () => ['both', volume].map((uid) => ({ uid, group: undefined, containers: [] }))
      return group.whileFrozen(freezer, { volume, pods, run, signal })
    }
    const sound = freeze('a', async () => undefined)
    await rejects(
      freeze('b', () => Promise.reject(new Error('full'))),
      /full/,
    )
    equal((await sound).atMs, 7)
    deepEqual(frozen, ['both', 'a', 'b'])
  })
})
