// During a fork, the commands that would make it harder to end are refused before they do anything.
import { deepEqual } from 'node:assert/strict'
import type { ControlRoutes } from '../../../../node/control/control-server.ts'
import { guardedInFork } from '../../../../node/control/history/fork-guard.ts'
import { controlRoutes } from '../../../../node/control/routes.ts'

describe('control / history / fork guard', () => {
  /** The routes that do not run. */
  async function refusedIf(isForked: boolean): Promise<readonly string[]> {
    const ran = new Set<string>()
    const all = Object.entries(controlRoutes)
    const routes: ControlRoutes = Object.fromEntries(all.map(([key, { name }]) => [name, async () => ran.add(key)]))
    const refuse = (): void => {
      if (isForked) throw new Error('forked')
    }
    const guarded = Object.values(guardedInFork(routes, () => ({ refuse })))
    await Promise.allSettled(guarded.map((run) => Reflect.apply(run, undefined, [])))
    return all.flatMap(([key]) => (ran.has(key) ? [] : key)).toSorted()
  }

  it('refuses changes of members and keys, and only during a fork', async () => {
    const refused = ['invite', 'leave', 'moveVolumesOff', 'removePeer', 'replaceLostKeys', 'rotateKeys', 'trustPeer']
    deepEqual([await refusedIf(true), await refusedIf(false)], [refused, []])
  })

  it('adds no route that the daemon lacks', () => {
    deepEqual(
      guardedInFork({}, () => ({ refuse: () => undefined })),
      {},
    )
  })
})
