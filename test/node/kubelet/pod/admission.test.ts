// Which Pods a node refuses, in the words of Kubernetes' kubelet.
import { deepEqual, equal } from 'node:assert/strict'
import type { Node, Pod, PodSpec } from '../../../../node/objects/generated/core-v1.ts'
import { refusalOf } from '../../../../node/kubelet/pod/admission.ts'
import { makePod, named } from '../../../support/kubelet/pod-fixtures.ts'

const allocatable = { cpu: '2', memory: '1Gi', 'ephemeral-storage': '10Gi', pods: '3', 'example.com/lamp': '1' }
const node: Node = { metadata: { name: 'n1', labels: { disk: 'fast' } }, spec: {}, status: { allocatable } }
const asking = (requests: { readonly [name: string]: string }, spec: Partial<PodSpec> = {}): Pod =>
  makePod({ containers: [named('main', { resources: { requests } })], ...spec })
const withPort = (hostPort: number): Pod =>
  makePod({ containers: [named('main', { ports: [{ containerPort: 80, hostPort, protocol: 'TCP' }] })] })
const setting = (name: string, spec: Partial<PodSpec> = {}): Pod =>
  makePod({ securityContext: { sysctls: [{ name, value: '1' }] }, ...spec })
const said = (pod: Pod, others: readonly Pod[] = [], at: Node = node): string | undefined => {
  const refusal = refusalOf(pod, { node: at, others, unsafeSysctls: ['kernel.msg*', 'net/core/somaxconn'] })
  return refusal === undefined ? undefined : `${refusal.reason}: ${refusal.message}`
}

describe('kubelet / pod / admission', () => {
  it('takes what fits, to the last bit', () => {
    equal(said(makePod()), undefined)
    equal(
      said(asking({ cpu: '1500m', memory: '1Gi', 'example.com/lamp': '1' }), [asking({ cpu: '500m' }), makePod()]),
      undefined,
    )
  })

  for (const [name, amount, rest] of [
    ['cpu', '500', 'requested: 500000, used: 100, capacity: 2000'],
    ['memory', '1Gi', 'requested: 1073741824, used: 1024, capacity: 1073741824'],
    ['ephemeral-storage', '11Gi', 'requested: 11811160064, used: 0, capacity: 10737418240'],
    ['example.com/lamp', '2', 'requested: 2, used: 0, capacity: 1'],
  ] as const) {
    it(`refuses what asks for more ${name} than is left`, () => {
      equal(
        said(asking({ [name]: amount }), [asking({ cpu: '100m', memory: '1Ki' })]),
        `OutOf${name}: Node didn't have enough resource: ${name}, requested: ${rest.replace('requested: ', '')}`,
      )
    })
  }

  it('refuses one Pod too many', () =>
    equal(
      said(makePod(), [makePod(), makePod(), makePod()]),
      "OutOfpods: Node didn't have enough resource: pods, requested: 1, used: 3, capacity: 3",
    ))
  it('leaves out of account what the node does not count', () =>
    equal(said(asking({ 'example.com/other': '5' })), undefined))

  it('refuses what wants another node', () => {
    const expected = "NodeAffinity: Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector"
    equal(said(makePod({ nodeSelector: { disk: 'slow' } })), expected)
    equal(said(makePod({ nodeSelector: { disk: 'fast' } })), undefined)
  })

  it('refuses a port that is taken', () => {
    equal(
      said(withPort(8080), [withPort(8080)]),
      "NodePorts: Predicate NodePorts failed: node(s) didn't have free ports for the requested pod ports",
    )
    equal(said(withPort(8080), [withPort(8081)]), undefined)
  })

  it('refuses what a taint would drive away at once', () => {
    const tainted = (effect: string): Node => ({ ...node, spec: { taints: [{ key: 'repair', effect }] } })
    equal(
      said(makePod(), [], tainted('NoExecute')),
      "TaintToleration: Predicate TaintToleration failed: node(s) had taints that the pod didn't tolerate",
    )
    equal(said(makePod(), [], tainted('NoSchedule')), undefined)
    equal(said(makePod({ tolerations: [{ operator: 'Exists' }] }), [], tainted('NoExecute')), undefined)
  })

  it('refuses sysctls that are neither safe nor allowed', () => {
    equal(said(setting('kernel.shmmax')), 'SysctlForbidden: forbidden sysctl: "kernel.shmmax" not allowlisted')
    equal(said(setting('vm/swappiness')), 'SysctlForbidden: forbidden sysctl: "vm.swappiness" not allowlisted')
    deepEqual(
      [
        'net.ipv4.tcp_syncookies',
        'net/ipv4/tcp_syncookies',
        'net.ipv4.tcp_rmem',
        'kernel.msgmax',
        'net.core.somaxconn',
      ].map((name) => said(setting(name))),
      Array(5).fill(undefined),
    )
  })

  it('refuses sysctls that would be those of the machine', () => {
    equal(
      said(setting('net.ipv4.tcp_syncookies', { hostNetwork: true })),
      'SysctlForbidden: forbidden sysctl: "net.ipv4.tcp_syncookies" not allowed with host net enabled',
    )
    equal(
      said(setting('kernel.msgmax', { hostIPC: true })),
      'SysctlForbidden: forbidden sysctl: "kernel.msgmax" not allowed with host ipc enabled',
    )
  })

  it('refuses Pods of another system', () =>
    equal(
      said(makePod({ os: { name: 'windows' } })),
      "PodOSNotSupported: Failed to admit pod as the OS field doesn't match node OS",
    ))
})
