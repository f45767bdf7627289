// Control group settings and quality of service (Kubernetes documentation, Pod Quality of Service Classes).
import { deepEqual, equal } from 'node:assert/strict'
import { containerResources, memoryFolderBytes, oomScore, podBounds, qosClass } from '../../../../node/kubelet/spec/resources.ts'
import { dockerDefaultsAnnotation } from '../../../../node/objects/docker/annotations.ts'
import { managerLabel, projectLabel } from '../../../../node/objects/pods/projects.ts'
import { makePod, named } from '../../../support/kubelet/pod-fixtures.ts'

describe('kubelet / spec / resources', () => {
  it('turns CPUs into shares and quota, memory into bytes', () => {
    const cgroups = { isUnified: false, controllers: new Set(['cpu', 'memory']) }
    deepEqual(containerResources(named('a', { resources: { requests: { cpu: '250m' }, limits: { cpu: '1500m', memory: '64Mi' } } }), cgroups),
      { cpuShares: 256, cpuPeriod: 100_000, cpuQuota: 150_000, memoryLimitInBytes: 67_108_864 })
    deepEqual(containerResources(named('a'), cgroups), { cpuShares: 2 })
    deepEqual(containerResources(named('a', { resources: { limits: { cpu: '1m' } } }), cgroups), { cpuShares: 2, cpuPeriod: 100_000, cpuQuota: 1_000 })
  })
  it('asks for nothing that the kernel cannot bound', () => {
    const container = named('a', { resources: { limits: { cpu: '1', memory: '64Mi' } } })
    const of = (...controllers: readonly string[]): unknown => containerResources(container, { isUnified: true, controllers: new Set(controllers) })
    deepEqual(of('cpu', 'pids'), { cpuShares: 1024, cpuPeriod: 100_000, cpuQuota: 100_000 }, 'Raspberry Pi OS')
    deepEqual(of('memory'), { memoryLimitInBytes: 67_108_864, unified: { 'memory.oom.group': '1' } })
  })
  it('knows the three classes', () => {
    const of = (...resources: object[]): string => qosClass(makePod({ containers: resources.map((each, index) => named(`c${index}`, { resources: each })) }))
    equal(of({}, {}), 'BestEffort')
    equal(of({ requests: { cpu: '1' } }, {}), 'Burstable')
    equal(of({ limits: { cpu: '1', memory: '1Gi' }, requests: { cpu: '1000m', memory: '1024Mi' } }), 'Guaranteed')
    equal(of({ limits: { cpu: '1', memory: '1Gi' } }, {}), 'Burstable')
  })
  describe('the bounds of a Pod', () => {
    const limited = (name: string, limits: Record<string, string>) => named(name, { resources: { limits } })
    const containers = [limited('a', { cpu: '100m', memory: '1M' }), limited('b', { cpu: '200m', memory: '2M' })]
    const unbounded = { cpuQuota: Infinity, memoryBytes: Infinity }

    it("are its own limits, or else the sum of its containers' limits, plus its overhead", () => {
      deepEqual(podBounds(makePod({ containers })), { cpuQuota: 30_000, memoryBytes: 3e6 })
      const own = { resources: { limits: { cpu: '500m' } }, overhead: { cpu: '10m', memory: '1M' } }
      deepEqual(podBounds(makePod({ containers, ...own })), { cpuQuota: 51_000, memoryBytes: 4e6 })
    })
    it('leave room for a container with a higher limit or none', () => {
      const initContainers = [limited('init', { cpu: '1' })]
      deepEqual(podBounds(makePod({ containers, initContainers })), { cpuQuota: 100_000, memoryBytes: Infinity })
      deepEqual(podBounds(makePod({ containers: [...containers, limited('c', { cpu: '0' })] })), unbounded)
    })
    it("are not summed with Docker's defaults", () => {
      const metadata = { annotations: { [dockerDefaultsAnnotation]: 'true' } }
      deepEqual(podBounds({ ...makePod({ containers }), metadata }), unbounded)
    })
    it('are not summed in a project that an earlier release deployed', () => {
      const metadata = { labels: { [managerLabel]: 'shoal', [projectLabel]: 'shop' } }
      deepEqual(podBounds({ ...makePod({ containers }), metadata }), unbounded)
    })
  })
  it('shares among containers the memory that only their Pod requests', () => {
    const pod = makePod({ containers: [named('a'), named('b')], resources: { requests: { memory: '512Mi' } } })
    deepEqual([qosClass(pod), oomScore(pod, named('a'), 1024 ** 3)], ['Burstable', 750])
  })
  it('scores what is killed first when memory runs out', () => {
    const score = (resources: object): number => oomScore(makePod({ containers: [named('a', { resources })] }), named('a', { resources }), 1024 ** 3)
    equal(score({}), 1000)
    equal(score({ limits: { cpu: '1', memory: '1Gi' }, requests: { cpu: '1', memory: '1Gi' } }), -997)
    equal(score({ requests: { memory: '512Mi' } }), 500)
    equal(score({ requests: { memory: '2Mi' } }), 999, 'only whole thousandths count')
  })
  it('scores a sidecar no higher than the smallest container of its Pod', () => {
    const requesting = (memory: string) => ({ resources: { requests: { memory } } })
    const initContainers = [
      named('small', { restartPolicy: 'Always' }),
      named('large', { restartPolicy: 'Always', ...requesting('768Mi') }),
      named('init'),
    ]
    const containers = [named('a', requesting('256Mi')), named('b', requesting('512Mi'))]
    const pod = makePod({ initContainers, containers })
    deepEqual(initContainers.map((each) => oomScore(pod, each, 1024 ** 3)), [750, 250, 999])
  })
  it('what a node itself needs is killed last, whatever it requests', () => {
    deepEqual(oomScore(makePod({ priorityClassName: 'system-node-critical' }), named('main'), 1024 ** 3), -997)
  })
  it('an emptyDir in memory is no larger than its limit and than what Pods may have', () => {
    const size = (sizeLimit?: string): number => memoryFolderBytes({ name: 'v', emptyDir: { medium: 'Memory', sizeLimit } }, { memory: '1000' })
    deepEqual([size(), size('0'), size('10'), size('2k')], [1000, 1000, 10, 1000])
  })
})
