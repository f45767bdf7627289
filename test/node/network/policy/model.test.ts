// Which Pods of a peer network policies isolate, and whom they let through: the recipes that people begin with, and what policies have in
// common with nobody else, such as ports by name.
import { deepEqual, equal } from 'node:assert/strict'
import { type Allowance, concernsPolicies, isolations, type Isolation } from '../../../../node/network/policy/model.ts'
import type { Namespace, Pod } from '../../../../node/objects/generated/core-v1.ts'
import type { NetworkPolicyPeer, NetworkPolicySpec } from '../../../../node/objects/generated/networking-v1.ts'

const pod = (name: string, address: string, fields: { readonly namespace?: string; readonly node?: string; readonly app?: string; readonly port?: number } = {}): Pod => ({
  metadata: { name, namespace: fields.namespace ?? 'shop', uid: name, labels: { app: fields.app ?? name } },
  spec: { nodeName: fields.node ?? 'n1', containers: [{ name: 'c', ports: [{ name: 'http', containerPort: fields.port ?? 80 }] }] },
  status: { phase: 'Running', ...(address === '' ? {} : { podIP: address, podIPs: [{ ip: address }] }) },
})
const pods = [pod('web', '10.0.1.2'), pod('db', '10.0.1.3'), pod('far', '10.0.2.2', { node: 'n2', app: 'web', port: 8080 }), pod('spy', '10.0.2.3', { node: 'n2', namespace: 'other' })]
const namespace = (name: string): Namespace => ({ metadata: { name, labels: { 'kubernetes.io/metadata.name': name } } })

function found(spec: NetworkPolicySpec, early = new Map<string, readonly string[]>(), all = pods): readonly Isolation[] {
  return isolations({ policies: [{ metadata: { name: 'p', namespace: 'shop' }, spec }], pods: all, namespace, self: 'n1', early })
}
const allowed = (spec: NetworkPolicySpec): readonly Allowance[] => found(spec)[0]?.allowed ?? []
const tcp = (first: number, last = first): Allowance['ports'] => [{ protocol: 'tcp', first, last }]
const db = { matchLabels: { app: 'db' } }
const from = (...addresses: readonly string[]): Allowance['peers'] => ({ kind: 'addresses', addresses })

describe('network / policy / model', () => {
  it('nothing is isolated without a policy, and only what one selects, on this node', () => {
    deepEqual(isolations({ policies: [], pods, namespace, self: 'n1', early: new Map() }), [])
    deepEqual(found({ podSelector: {}, policyTypes: ['Ingress'] }), [{ direction: 'in', addresses: ['10.0.1.2'], allowed: [] }, { direction: 'in', addresses: ['10.0.1.3'], allowed: [] }])
    deepEqual(found({ podSelector: { matchLabels: { app: 'spy' } }, policyTypes: ['Ingress'] }), [])
  })

  it('Pods by label, in the own namespace or in chosen ones', () => {
    deepEqual(allowed({ podSelector: db, policyTypes: ['Ingress'], ingress: [{ from: [{ podSelector: { matchLabels: { app: 'web' } } }], ports: [{ port: 5432 }] }] }), [{ peers: from('10.0.1.2', '10.0.2.2'), ports: tcp(5432) }])
    const other = { namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'other' } } }
    deepEqual(allowed({ podSelector: db, policyTypes: ['Ingress'], ingress: [{ from: [other] }] }), [{ peers: from('10.0.2.3'), ports: undefined }])
    deepEqual(allowed({ podSelector: db, policyTypes: ['Ingress'], ingress: [{ from: [{ ...other, podSelector: db }] }] }), [])
  })

  it('everybody, networks with exceptions, and ranges of ports', () => {
    deepEqual(allowed({ podSelector: db, policyTypes: ['Ingress'], ingress: [{}] }), [{ peers: { kind: 'all' }, ports: undefined }])
    deepEqual(allowed({ podSelector: db, policyTypes: ['Egress'], egress: [{ to: [{ ipBlock: { cidr: '1.0.0.0/8', except: ['1.2.0.0/16'] } }], ports: [{ port: 1000, endPort: 2000 }] }] }),
      [{ peers: { kind: 'network', cidr: '1.0.0.0/8', except: ['1.2.0.0/16'] }, ports: tcp(1000, 2000) }])
  })

  it("a port's name means that of the Pod that is connected to", () => {
    deepEqual(allowed({ podSelector: db, policyTypes: ['Ingress'], ingress: [{ ports: [{ port: 'http' }] }] }), [{ peers: { kind: 'all' }, ports: tcp(80) }])
    deepEqual(allowed({ podSelector: db, policyTypes: ['Egress'], egress: [{ to: [{ podSelector: { matchLabels: { app: 'web' } } }], ports: [{ port: 'http' }] }] }),
      [{ peers: from('10.0.1.2'), ports: tcp(80) }, { peers: from('10.0.2.2'), ports: tcp(8080) }])
    deepEqual(allowed({ podSelector: db, policyTypes: ['Ingress'], ingress: [{ ports: [{ port: 'nobody' }] }] }), [])
  })

  it('a named port without a destination, or with a network, is that of each Pod there', () => {
    const allowedTo = (...to: readonly NetworkPolicyPeer[]): readonly Allowance[] =>
      allowed({ podSelector: db, policyTypes: ['Egress'], egress: [{ to, ports: [{ port: 'http' }] }] })
    const far = { peers: from('10.0.2.2'), ports: tcp(8080) }
    deepEqual(allowedTo(), [{ peers: from('10.0.1.2', '10.0.1.3', '10.0.2.3'), ports: tcp(80) }, far])
    deepEqual(allowedTo({ ipBlock: { cidr: '10.0.2.0/24', except: ['10.0.2.3/32'] } }), [far])
    deepEqual(allowedTo({ ipBlock: { cidr: '::/0' } }), [])
  })

  it('the same rule in two namespaces chooses the Pods of each; one that names namespaces is looked at once', () => {
    const all = [pod('a', '10.0.1.2'), pod('b', '10.0.1.3'), pod('c', '10.0.1.4', { namespace: 'other' })]
    const spec: NetworkPolicySpec = { podSelector: {}, policyTypes: ['Ingress'], ingress: [{ from: [{ podSelector: {} }] }, { from: [{ namespaceSelector: {} }] }] }
    const policies = ['shop', 'other'].map((name) => ({ metadata: { name: 'p', namespace: name }, spec: structuredClone(spec) }))
    let asked = 0
    const isolated = isolations({ policies, pods: all, namespace: (name) => (asked++, namespace(name)), self: 'n1', early: new Map() })
    deepEqual(isolated.map((one) => one.allowed[0]?.peers), [from('10.0.1.2', '10.0.1.3'), from('10.0.1.2', '10.0.1.3'), from('10.0.1.4')])
    for (const one of isolated) deepEqual(one.allowed[1]?.peers, from('10.0.1.2', '10.0.1.3', '10.0.1.4'))
    equal(asked, 2)
  })

  it('a change of a Pod matters if it has an address, and that or its labels change or it ends', () => {
    const [waiting, running] = [pod('web', ''), pod('web', '10.0.1.2')]
    const matters = (before: Pod | undefined, after: Pod | undefined): boolean => concernsPolicies(before, after, new Map())
    const withStatus = (status: Pod['status']): Pod => ({ ...running, status: { ...running.status, ...status } })
    deepEqual([matters(undefined, waiting), matters(waiting, pod('web', '', { app: 'db' })), matters(running, withStatus({ conditions: [{ type: 'Ready', status: 'True' }] }))], [false, false, false])
    for (const after of [waiting, undefined, pod('web', '10.0.1.3'), pod('web', '10.0.1.2', { app: 'db' }), withStatus({ phase: 'Failed' }), pod('other', '10.0.1.2', { app: 'web' })]) {
      deepEqual([matters(running, after), matters(after, running)], [true, true])
    }
  })

  it('a new Pod is isolated before its status has its address, one that has ended is not', () => {
    const fresh = pod('fresh', '')
    deepEqual(found({ podSelector: {}, policyTypes: ['Egress'] }, new Map([['fresh', ['10.0.1.9']]]), [fresh]).map(({ addresses }) => addresses), [['10.0.1.9']])
    deepEqual(found({ podSelector: {}, policyTypes: ['Egress'] }, undefined, [{ ...fresh, status: { phase: 'Failed', podIP: '10.0.1.9' } }]), [])
  })
})
