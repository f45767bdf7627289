// What a Pod leaves behind goes when it is of no use any more, and not before.
import { deepEqual } from 'node:assert/strict'
import { silentLogger } from '../../../../node/base/logger.ts'
import { evictedReason } from '../../../../node/kubelet/pod/plan.ts'
import { Remains } from '../../../../node/kubelet/pod/remains.ts'
import { makeContainer, makeSandbox, makeView } from '../../../support/kubelet/pod-fixtures.ts'

describe('kubelet / pod / remains', () => {
  let removed: string[]
  let remains: Remains
  beforeEach(() => {
    removed = []
    const note = async (what: string): Promise<void> => void removed.push(what)
    remains = new Remains({
      logger: silentLogger,
      runtime: { removeSandbox: note },
      volumes: { free: () => note('volumes') },
      userRanges: { free: () => Promise.resolve() },
      starter: { removeContainer: ({ id }) => note(id), removeLogs: () => note('logs') },
    })
  })
  const ended = makeContainer({ id: 'ended', sandboxId: 'old', state: 'exited' })
  const view = makeView({
    containers: [ended],
    sandboxes: [
      makeSandbox({ id: 'new' }),
      makeSandbox({ id: 'old', ready: false }),
      makeSandbox({ id: 'oldest', ready: false }),
    ],
  })

  it('keeps a replaced sandbox as long as one of its containers is kept', async () => {
    await remains.removeOldSandboxes(view)
    deepEqual(removed, ['oldest'])
  })

  it('removes the containers of an ended Pod only if it was evicted, and goes on telling of them', async () => {
    await remains.free(view, { phase: 'Succeeded' })
    deepEqual([removed, [...remains.removedContainers()]], [['volumes'], []])
    await remains.free(view, { phase: 'Failed', reason: evictedReason })
    deepEqual([removed, [...remains.removedContainers()]], [['volumes', 'volumes', 'ended'], [ended]])
  })

  it('removes everything of a deleted Pod, containers first', async () => {
    await remains.removeAll(view)
    deepEqual(removed, ['ended', 'new', 'old', 'oldest', 'logs'])
  })
})
