// The Node object: Kubernetes documentation, Node Status and Well-Known Labels.
import { deepEqual, equal } from 'node:assert/strict'
import type { NodeStatus } from '../../../../node/objects/generated/core-v1.ts'
import { nodeLabels, nodeStatus, nodeStatusChanged, nodeStatusPatch, placeMetadata } from '../../../../node/kubelet/node/node-status.ts'
import type { NodeFacts } from '../../../../node/kubelet/node/node-status.ts'
import { testOptions } from '../../../support/kubelet/kubelet-bench.ts'

const options = testOptions('/x')
const facts: NodeFacts = {
  machine: {
    processors: 4, memoryBytes: 8 * 1024 ** 3, processes: 32_768, swapBytes: 0, architecture: 'amd64', kernel: '6.1', osImage: 'Debian', machineId: 'm', bootId: 'b', systemUuid: 's',
    cgroups: { isUnified: true, controllers: new Set(['cpu', 'memory', 'pids']) },
  },
  diskBytes: 100 * 1024 ** 3,
  pressures: new Map(),
  runtime: { name: 'containerd', version: '1.6', ready: true, networkReady: true, message: '' },
  images: [{ id: 'i', tags: ['a:1'], digests: [], sizeBytes: 5, uid: undefined, username: '' }],
  handlers: [],
  hasGroupsPolicy: false,
  devices: { capacity: {}, allocatable: {} },
  kubeletPort: 10250,
  nowMs: Date.UTC(2026, 0, 1),
}
const condition = (status: NodeStatus, type: string): string => {
  const found = status.conditions?.find((each) => each.type === type)
  return `${found?.status} ${found?.reason}`
}

describe('kubelet / node / status', () => {
  it('tells the swap of its machine while it has some, and no version of a kube-proxy', () => {
    const status = nodeStatus(options, { ...facts, machine: { ...facts.machine, swapBytes: 4096 } }, undefined)
    deepEqual([status.nodeInfo?.swap, status.nodeInfo?.kubeProxyVersion], [{ capacity: 4096 }, ''])
    equal(JSON.stringify(nodeStatusPatch(nodeStatus(options, facts, status), status)).includes('"swap":null'), true)
  })
  it('has the zone of its machine, unless people have set another', () => {
    const place = { addresses: [], networks: [], zone: 'site-b' }
    const labels = (label?: string, noted?: string) =>
      placeMetadata({ metadata: { labels: label === undefined ? {} : { 'topology.kubernetes.io/zone': label }, annotations: noted === undefined ? {} : { 'shoal.dev/zone': noted } } }, place).labels
    const own = { 'topology.kubernetes.io/zone': 'site-b' }
    deepEqual([labels(), labels('site-a', 'site-a'), labels('cellar', 'site-a'), labels('cellar')], [own, own, {}, {}])
  })

  it('says what the machine is and has', () => {
    const status = nodeStatus(options, facts, undefined)
    deepEqual(status.addresses, [{ type: 'InternalIP', address: '192.168.1.1' }, { type: 'Hostname', address: 'n1' }])
    deepEqual([status.capacity?.['cpu'], status.capacity?.['memory'], status.allocatable?.['pods'], status.daemonEndpoints?.kubeletEndpoint?.Port], ['4', '8Gi', '110', 10250])
    deepEqual([status.nodeInfo?.containerRuntimeVersion, status.nodeInfo?.kubeletVersion, status.images], ['containerd://1.6', 'v1.32.3+shoal', [{ names: ['a:1'], sizeBytes: 5 }]])
    equal(nodeLabels(options, facts.machine)['kubernetes.io/hostname'], 'n1')
  })
  it('takes as many Pods as it is told, and keeps that number when it is told none', () => {
    const told = (pods: string, old?: NodeStatus): NodeStatus =>
      nodeStatus({ ...options, capacity: { pods } }, facts, old)
    const raised = told('200', nodeStatus(options, facts, undefined))
    const statuses = [raised, nodeStatus(options, facts, raised), told('50', raised)]
    deepEqual(
      statuses.map(({ capacity, allocatable }) => `${capacity?.['pods']} ${allocatable?.['pods']}`),
      ['200 200', '200 200', '50 50'],
    )
  })
  it('is ready when runtime and network are', () => {
    equal(condition(nodeStatus(options, facts, undefined), 'Ready'), 'True KubeletReady')
    for (const runtime of [{ ...facts.runtime, ready: false }, { ...facts.runtime, networkReady: false }]) equal(condition(nodeStatus(options, { ...facts, runtime }, undefined), 'Ready'), 'False KubeletNotReady')
  })
  it('tells people where limits are not enforced, and what helps', () => {
    const message = (more: object): string | undefined => nodeStatus({ ...options, rootless: false }, { ...facts, machine: { ...facts.machine, ...more } }, undefined).conditions?.find(({ type }) => type === 'Ready')?.message
    deepEqual([message({}), message({ cgroups: { isUnified: true, controllers: new Set(['cpu']) } })], ['kubelet is posting ready status',
      'kubelet is posting ready status; memory limits are not enforced: the kernel was started without them (add cgroup_enable=memory to its command line)'])
  })
  it('says what the runtime can do, as long as it does', () => {
    const handlers = [{ name: '', features: { recursiveReadOnlyMounts: true, userNamespaces: false } }]
    const first = nodeStatus(options, { ...facts, handlers }, undefined)
    deepEqual(first.runtimeHandlers, handlers)
    deepEqual([nodeStatus(options, facts, first).runtimeHandlers, 'runtimeHandlers' in nodeStatus(options, facts, undefined)], [[], false])
  })
  it('holds something back from Pods', () => {
    const { capacity, allocatable } = nodeStatus(options, facts, undefined)
    deepEqual([allocatable?.['cpu'], allocatable?.['memory'], allocatable?.['ephemeral-storage']], ['4', '7426Mi', '99Gi'])
    equal(capacity?.['ephemeral-storage'], '100Gi')
  })
  it('says what it is short of', () => {
    const status = nodeStatus(options, { ...facts, pressures: new Map([['DiskPressure', { cause: 'it is full', seenMs: 0 }]]) }, undefined)
    deepEqual(['MemoryPressure', 'DiskPressure', 'PIDPressure'].map((type) => condition(status, type)), ['False KubeletHasSufficientMemory', 'True KubeletHasDiskPressure', 'False KubeletHasSufficientPID'])
    equal(status.conditions?.find(({ type }) => type === 'DiskPressure')?.message, 'kubelet has disk pressure: it is full')
  })
  it('keeps the times and conditions that are not its own to change', () => {
    const old = { conditions: [{ type: 'Ready', status: 'True', lastTransitionTime: 'long ago' }, { type: 'Custom', status: 'True' }] }
    const status = nodeStatus(options, facts, old)
    equal(status.conditions?.find((each) => each.type === 'Ready')?.lastTransitionTime, 'long ago')
    equal(condition(status, 'Custom').split(' ')[0], 'True')
  })
  it('has not changed when only the clock has moved', () => {
    const first = nodeStatus(options, facts, undefined)
    equal(nodeStatusChanged(first, nodeStatus(options, { ...facts, nowMs: facts.nowMs + 60_000 }, first)), false)
    equal(nodeStatusChanged(first, nodeStatus(options, { ...facts, images: [] }, first)), true)
    equal(nodeStatusChanged(undefined, first), true)
    const advertised = { ...first, capacity: { ...first.capacity, 'example.com/dongle': '4' } }
    const second = nodeStatus(options, facts, advertised)
    equal(nodeStatusChanged(advertised, second), true)
    equal(nodeStatusChanged(second, nodeStatus(options, facts, second)), false)
  })
})
