// What the scheduler writes is read back as the same value, and so is what nodes of 0.3.0 have stored.
import { deepEqual, equal } from 'node:assert/strict'
import { placingRemedy, remedyFor } from '../../../../node/objects/pods/placing-remedies.ts'
import { type NodeRejection, rejectionsIn, rejectionText } from '../../../../node/objects/scheduling/rejections.ts'

/** Never change a sentence here: it is stored in Pods. */
const released: readonly (readonly [string, NodeRejection])[] = [
  ['node(s) were suspected to be down', { kind: 'suspected' }],
  ["node(s) didn't support user namespaces", { kind: 'userNamespaces' }],
  ["node(s) didn't support image volumes", { kind: 'imageVolumes' }],
  ["node(s) didn't support supplementalGroupsPolicy Strict", { kind: 'groupsPolicy' }],
  ['node(s) were unschedulable', { kind: 'cordoned' }],
  ["node(s) didn't match Pod's node affinity/selector", { kind: 'nodeAffinity' }],
  ["node(s) didn't have free ports for the requested pod ports", { kind: 'hostPorts' }],
  ['Too many pods', { kind: 'tooManyPods' }],
  ['node(s) had volume node affinity conflict', { kind: 'volumeElsewhere' }],
  ["node(s) didn't match pod affinity rules", { kind: 'podAffinity' }],
  ["node(s) didn't match pod anti-affinity rules", { kind: 'antiAffinity' }],
  ["node(s) didn't satisfy existing pods anti-affinity rules", { kind: 'othersAntiAffinity' }],
  ["node(s) didn't match pod topology spread constraints", { kind: 'spread' }],
  ["node(s) didn't match pod topology spread constraints (missing required label)", { kind: 'spreadLabel' }],
  ['Insufficient example.org/gpu', { kind: 'insufficient', resource: 'example.org/gpu' }],
  ['node(s) had untolerated taint {role: db}', { kind: 'taint', key: 'role', value: 'db' }],
  ['node(s) had untolerated taint {a.b/unschedulable: }', { kind: 'taint', key: 'a.b/unschedulable', value: '' }],
  ['cannot allocate all claims', { kind: 'other', text: 'cannot allocate all claims' }],
]

describe('objects / scheduling / rejections', () => {
  it('writes each reason as 0.3.0 did, and gives it the same remedy as its sentence', () => {
    for (const [text, rejection] of released) {
      equal(rejectionText(rejection), text)
      equal(remedyFor(rejection), placingRemedy(text), text)
    }
  })

  it('reads all of them out of one message, and none of what it says about preemption', () => {
    const reasons = released.map(([text], at) => `${at + 1} ${text}`).join(', ')
    const preemption = 'preemption: 0/9 nodes are available: 9 Preemption is not helpful for scheduling.'
    deepEqual(
      rejectionsIn(`0/9 nodes are available: ${reasons}. ${preemption}`),
      released.map(([, rejection], at) => ({ ...rejection, nodes: at + 1 })),
    )
    deepEqual(rejectionsIn('0/9 nodes are available: persistentvolumeclaim "data" not found.'), [])
  })
})
