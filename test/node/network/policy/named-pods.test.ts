// Which Pods of other machines a peer watches for its policies: few, and all that its rules are made of.
import { deepEqual } from 'node:assert/strict'
import * as fc from 'fast-check'
import { isolations } from '../../../../node/network/policy/model.ts'
import { namedPods } from '../../../../node/network/policy/named-pods.ts'
import { fewWatches, type Narrowing } from '../../../../node/network/selection.ts'
import type { Namespace, Pod } from '../../../../node/objects/generated/core-v1.ts'
import type { LabelSelector } from '../../../../node/objects/generated/meta-v1.ts'
import type { NetworkPolicy, NetworkPolicyPeer } from '../../../../node/objects/generated/networking-v1.ts'
import { matchesLabels, parseLabelSelector } from '../../../../node/objects/selector.ts'

const apps = ['a', 'b', 'c']
const namespaces = Array.from({ length: 15 }, (_, number): Namespace => ({
  metadata: { name: `n${number}`, labels: { app: apps[number % 3] ?? '' } },
}))
const pods = namespaces.flatMap(({ metadata }, number) =>
  apps.map((app, at): Pod => ({
    metadata: { name: app, namespace: metadata.name, uid: `${number} ${app}`, labels: { app } },
    spec: { nodeName: number < 2 && app === 'a' ? 'self' : 'other', containers: [] },
    status: { podIP: `10.244.${number}.${at + 2}` },
  })),
)
const own = pods.filter(({ spec }) => spec?.nodeName === 'self')

const only = (app: string): LabelSelector => ({ matchLabels: { app } })

function policy(
  namespace: string,
  podSelector: LabelSelector,
  from: readonly NetworkPolicyPeer[],
  to: readonly NetworkPolicyPeer[] = [],
): NetworkPolicy {
  return {
    metadata: { name: 'p', namespace },
    spec: { podSelector, policyTypes: ['Ingress', 'Egress'], ingress: [{ from }], egress: [{ to }] },
  }
}

function isIn({ metadata }: Pod, { namespace, labelSelector = '' }: Narrowing): boolean {
  const parsed = parseLabelSelector(labelSelector)
  return (
    (namespace === undefined || namespace === metadata.namespace) &&
    parsed.ok &&
    matchesLabels(parsed.value, metadata.labels)
  )
}

describe('network / policy / named Pods', () => {
  const watches = (...policies: readonly NetworkPolicy[]): readonly string[] =>
    namedPods(policies, own, namespaces).map(
      ({ namespace = '*', labelSelector = '*' }) => `${namespace} ${labelSelector}`,
    )

  it('are none for policies of other Pods, for networks and for everybody', () => {
    const fromAll = [{ namespaceSelector: {} }]
    deepEqual(
      watches(
        policy('n0', only('b'), fromAll),
        policy('n5', {}, fromAll),
        policy('n0', {}, [{ ipBlock: { cidr: '192.0.2.0/24' } }]),
      ),
      [],
    )
  })

  it('are watched by namespace and labels; by labels alone if they may be in many namespaces', () => {
    const notB = { matchExpressions: [{ key: 'app', operator: 'NotIn', values: ['b'] }] }
    deepEqual(watches(policy('n0', {}, [{ podSelector: only('b') }], [{ podSelector: {} }])), ['n0 app=b', 'n0 *'])
    deepEqual(watches(policy('n0', {}, [{ namespaceSelector: only('c') }])), ['n2 *', 'n5 *', 'n8 *', 'n11 *', 'n14 *'])
    deepEqual(watches(policy('n0', {}, [{ namespaceSelector: notB, podSelector: notB }, { namespaceSelector: {} }])), [
      '* app!=b',
      '* *',
    ])
  })

  it('are all for a named egress port, unless selectors say whose it is', () => {
    const watchesFor = (...to: readonly NetworkPolicyPeer[]): readonly string[] =>
      watches({
        metadata: { name: 'p', namespace: 'n0' },
        spec: { podSelector: {}, policyTypes: ['Egress'], egress: [{ to, ports: [{ port: 'http' }] }] },
      })
    deepEqual(watchesFor(), ['* *'])
    deepEqual(watchesFor({ ipBlock: { cidr: '10.244.0.0/16' } }), ['* *'])
    deepEqual(watchesFor({ podSelector: only('b') }), ['n0 app=b'])
  })

  it('a selector that cannot be written as text is left to the model', () => {
    deepEqual(watches(policy('n0', {}, [{ podSelector: { matchLabels: { 'a b': 'c' } } }])), ['n0 *'])
  })

  it('make the same rules as all Pods, however few watches there may be', async () => {
    const expression = fc.record({
      key: fc.constant('app'),
      operator: fc.constantFrom('In', 'NotIn'),
      values: fc.subarray(apps, { minLength: 1 }),
    })
    const selector = fc.oneof(
      fc.constant<LabelSelector>({}),
      fc.constantFrom(...apps).map(only),
      expression.map((one) => ({ matchExpressions: [one] })),
    )
    const peers = fc.array(fc.record({ podSelector: selector, namespaceSelector: selector }, { requiredKeys: [] }), {
      maxLength: 2,
    })
    const policies = fc.array(
      fc.tuple(fc.constantFrom('n0', 'n1', 'n2'), selector, peers, peers).map((parts) => policy(...parts)),
      { maxLength: 3 },
    )
    const namespace = (name: string): Namespace | undefined => namespaces.find(({ metadata }) => metadata.name === name)
    await fc.assert(
      fc.property(policies, fc.constantFrom(1, 3, 64), (all, most) => {
        const watched = fewWatches(namedPods(all, own, namespaces), most)
        const known = pods.filter((pod) => own.includes(pod) || watched.some((one) => isIn(pod, one)))
        const rulesOf = (some: readonly Pod[]): unknown =>
          isolations({ policies: all, pods: some, namespace, self: 'self', early: new Map() })
        deepEqual([rulesOf(known), watched.length <= most], [rulesOf(pods), true])
      }),
      { seed: 45, numRuns: 150 },
    )
  })
})
