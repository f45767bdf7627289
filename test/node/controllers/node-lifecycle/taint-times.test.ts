// Taints as `kubectl taint` sets them, without a time: Pods tolerate them as long as they say, each from its own
// beginning.
import { deepEqual } from 'node:assert/strict'
import type { Pod } from '../../../../node/objects/generated/core-v1.ts'
import { ControlPlane } from '../../../support/controllers/control-plane.ts'

describe('controllers / node lifecycle / taint times', () => {
  const plane = new ControlPlane()
  before(() => plane.start())
  after(() => plane.stop())

  const addPod = (name: string): void => {
    const tolerations = [{ key: 'repair', operator: 'Exists', tolerationSeconds: 60 }]
    const pod: Pod = { metadata: { name }, spec: { nodeName: 'a', containers: [], tolerations } }
    plane.api.put('/api/v1/namespaces/default/pods', pod)
  }
  const stayingAfter = async (seconds: number): Promise<readonly (string | undefined)[]> => {
    await plane.run()
    plane.clock.advance(seconds * 1000)
    await plane.run()
    return plane
      .pods()
      .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
      .map(({ metadata }) => metadata.name)
  }

  it('ends each Pod when its time is over', async () => {
    plane.addNode('a', { taints: [{ key: 'repair', effect: 'NoExecute' }] })
    addPod('early')
    deepEqual(await stayingAfter(40), ['early'])
    addPod('late')
    deepEqual(await stayingAfter(30), ['late'])
    deepEqual(await stayingAfter(40), [])
  })
})
