// What kubelet and scheduler may write into a Pod's status, and the word in which the table sums it up.
import { deepEqual, equal } from 'node:assert/strict'
import { valueIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { pods } from '../../../../node/resources/pod/pod.ts'
import { type Judged, judged } from '../../../support/api/judged.ts'

const containers = [
  { name: 'a', image: 'i' },
  { name: 'b', image: 'i' },
]
const pod = (status: JsonObject, spec: JsonObject = {}): JsonObject =>
  pods.defaults({
    metadata: { name: 'p', namespace: 'n', resourceVersion: '1' },
    spec: { nodeName: 'n', containers, ...spec },
    status,
  })
const reported = (status: JsonObject, before: JsonObject = {}, spec: JsonObject = {}): Judged =>
  judged(pods, pod(status, spec), pod(before, spec), 'status')
const ended = (name: string, exitCode: number): JsonObject => ({
  name,
  state: { terminated: { exitCode, reason: exitCode === 0 ? 'Completed' : 'Error' } },
})

describe('resources / pod / status', () => {
  it('keeps the observed generation that an older writer leaves out', () => {
    equal(valueIn(reported({ phase: 'Running' }, { observedGeneration: 2 }).object, 'status', 'observedGeneration'), 2)
  })

  it('nominates no Node for a Pod that has one', () => {
    deepEqual(reported({ nominatedNodeName: 'm' }).faults, [
      'status.nominatedNodeName: Forbidden: may not be set on pods that are already bound to a node',
    ])
    deepEqual(reported({ nominatedNodeName: 'm' }, {}, { nodeName: '' }).faults, [])
  })

  it('lets a container that has ended run again only if its policy says so', () => {
    const again = (restartPolicy: string): readonly string[] =>
      reported(
        { containerStatuses: [{ name: 'a', state: { running: {} } }] },
        { containerStatuses: [ended('a', 1)] },
        { restartPolicy },
      ).fields
    deepEqual([again('OnFailure'), again('Never')], [[], ['status.containerStatuses[0].state']])
  })

  it('takes one address of each family', () => {
    deepEqual(reported({ podIPs: [{ ip: '10.0.0.1' }, { ip: 'fd00::1' }] }).fields, [])
    deepEqual(reported({ podIPs: [{ ip: '10.0.0.1' }, { ip: '10.0.0.2' }] }).fields, ['status.podIPs'])
  })

  it('does not call a Pod completed if one of its containers has failed', () => {
    const word = (exitCode: number): unknown =>
      pods.cells(pod({ containerStatuses: [ended('a', 0), ended('b', exitCode)] }), 0)[2]
    deepEqual([word(0), word(1)], ['Completed', 'Error'])
  })
})
