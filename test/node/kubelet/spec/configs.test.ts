// Configurations for the runtime: what a later daemon recognises containers by, and what they are started with.
import { deepEqual, equal } from 'node:assert/strict'
import { containerConfig, containerLogPath, podLogFolder, restartCountAnnotation, sandboxConfig } from '../../../../node/kubelet/spec/configs.ts'
import { makePod, named } from '../../../support/kubelet/pod-fixtures.ts'

const image = { id: 'sha256:1', tags: [], digests: [], sizeBytes: 0, uid: undefined, username: '' }

describe('kubelet / spec / configs', () => {
  const context = { clusterDomain: 'c', clusterDns: [], machine: { servers: [], searches: [], options: [] }, logDirectory: '/l', cgroupParent: '/p' }
  it('name kernel parameters with dots, however the Pod separates them', () => {
    const sysctls = ['net.ipv4.conf.eth0/1.rp_filter', 'net/ipv4/conf/eth0.1/rp_filter', 'kernel/shm_rmid_forced'].map((name) => ({ name, value: '1' }))
    const named = sandboxConfig(makePod({ securityContext: { sysctls } }), 0, context).linux.sysctls
    deepEqual(named, { 'net.ipv4.conf.eth0/1.rp_filter': '1', 'kernel.shm_rmid_forced': '1' })
  })
  it('label sandboxes with the Pod\'s identity, which its own labels cannot forge', () => {
    const pod = makePod({}, { labels: { app: 'x', 'io.kubernetes.pod.uid': 'forged' } })
    const config = sandboxConfig(pod, 2, context)
    deepEqual(config.labels, { app: 'x', 'io.kubernetes.pod.name': 'web', 'io.kubernetes.pod.namespace': 'default', 'io.kubernetes.pod.uid': 'uid-1' })
    deepEqual([config.metadata.attempt, config.linux.cgroupParent, config.hostname], [2, '/p', 'web'])
  })
  it('expand variables in commands and arguments', () => {
    const container = named('main', { command: ['run', '$(PORT)'], args: ['$$(PORT)', '$(NONE)'] })
    const config = containerConfig(makePod(), container, { attempt: 3, image, imageRef: 'sha256:1', environment: [{ key: 'PORT', value: '80' }], mounts: [], resources: undefined, terminationFile: '/t' })
    deepEqual([config.command, config.args], [['run', '80'], ['$(PORT)', '$(NONE)']])
    deepEqual([config.annotations[restartCountAnnotation], config.logPath, config.linux.resources], ['3', 'main/3.log', undefined])
  })
  it('give an ordinary user\'s containers their devices as mounts', () => {
    const devices = [{ containerPath: '/dev/mine', hostPath: '/dev/zero', permissions: 'r' }]
    const of = (resources: object | undefined) => containerConfig(makePod(), named('main', {}), { attempt: 0, image, imageRef: 'sha256:1', environment: [], mounts: [], volumeDevices: devices, resources: resources as never, terminationFile: '/t' })
    deepEqual([of({}).devices, of({}).mounts], [devices, []])
    deepEqual([of(undefined).devices, of(undefined).mounts], [undefined, [{ containerPath: '/dev/mine', hostPath: '/dev/zero', readonly: true, propagation: 'PROPAGATION_PRIVATE' }]])
  })
  it('name logs as every kubelet does', () => {
    equal(podLogFolder(makePod()), 'default_web_uid-1')
    equal(containerLogPath('main', 0), 'main/0.log')
  })
})
