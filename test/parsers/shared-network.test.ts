// Properties of the annotation of a Pod whose services share a network. Any user who may create Pods can write it.
import { equal, ok } from 'node:assert/strict'
import * as fc from 'fast-check'
import { dependentsOf } from '../../node/kubelet/docker/sidecars/turns.ts'
import { planPod } from '../../node/kubelet/pod/plan.ts'
import { podsOfServices, sharedNetworkAnnotation } from '../../node/objects/docker/shared-network.ts'
import { makePod, makeSandbox, makeView, named } from '../support/kubelet/pod-fixtures.ts'
import { forAll, itHolds } from './properties.ts'

const names = ['vpn', 'app', 'constructor']
const name = fc.constantFrom(...names, '__proto__')
const anything = fc.jsonValue({ maxDepth: 2 })
const field = fc.constantFrom('after', 'restartsWith', 'graceSeconds', 'annotations', 'initContainers', 'volumes')
const service = fc.dictionary(field, fc.oneof(anything, fc.dictionary(name, anything), fc.array(name)))
const shared = fc.record({ tunnel: anything, services: fc.oneof(anything, fc.dictionary(name, service)) })
const texts = fc.oneof(
  fc.string(),
  fc.json(),
  shared.map((value) => JSON.stringify(value)),
)

describe('parsers / shared network', () => {
  itHolds({
    'any text leaves a Pod that starts its sidecar first, and can end': forAll(texts, (text) => {
      const containers = names.map((each) => named(each))
      const pod = makePod({ containers }, { annotations: { [sharedNetworkAnnotation]: text } })
      const [first] = planPod(makeView({ pod, sandboxes: [makeSandbox()] })).actions
      ok(first?.kind === 'startContainer' && first.target.container.name === 'vpn')
      equal(podsOfServices(pod).length, names.length)
      for (const [at, each] of names.entries()) ok(dependentsOf(pod, each).every((other) => names.indexOf(other) > at))
    }),
  })
})
