// Security contexts: Kubernetes documentation, Configure a Security Context for a Pod or Container.
import { deepEqual, equal, throws } from 'node:assert/strict'
import type { RuntimeImage } from '../../../../node/kubelet/runtime/types.ts'
import { containerSecurity, namespaceOptions, sandboxSecurity } from '../../../../node/kubelet/spec/security.ts'
import { makePod, named } from '../../../support/kubelet/pod-fixtures.ts'

const image: RuntimeImage = { id: 'i', tags: [], digests: [], sizeBytes: 0, uid: undefined, username: '' }

describe('kubelet / spec / security', () => {
  it('prefers the container\'s setting to the Pod\'s', () => {
    const pod = makePod({ securityContext: { runAsUser: 1, runAsGroup: 2, fsGroup: 3, supplementalGroups: [4] } })
    const own = containerSecurity(pod, named('a', { securityContext: { runAsUser: 9 } }), image)
    deepEqual([own.runAsUser, own.runAsGroup, own.supplementalGroups], [{ value: 9 }, { value: 2 }, [4, 3]])
  })
  it('masks the kernel\'s files unless privileged', () => {
    equal(containerSecurity(makePod(), named('a'), image).maskedPaths.includes('/proc/kcore'), true)
    const privileged = containerSecurity(makePod(), named('a', { securityContext: { privileged: true } }), image)
    deepEqual([privileged.privileged, privileged.maskedPaths, privileged.seccomp.profileType], [true, [], 'Unconfined'])
  })
  it('passes capabilities, read-only roots, seccomp and no-new-privileges on', () => {
    const own = containerSecurity(makePod(), named('a', {
      securityContext: { capabilities: { add: ['NET_ADMIN'], drop: ['ALL'] }, readOnlyRootFilesystem: true, allowPrivilegeEscalation: false, seccompProfile: { type: 'RuntimeDefault' } },
    }), image)
    deepEqual([own.capabilities, own.readonlyRootfs, own.noNewPrivs, own.seccomp.profileType],
      [{ addCapabilities: ['NET_ADMIN'], dropCapabilities: ['ALL'] }, true, true, 'RuntimeDefault'])
  })
  it('refuses root where it is forbidden', () => {
    const pod = makePod({ securityContext: { runAsNonRoot: true } })
    throws(() => containerSecurity(pod, named('a'), image), /image will run as root/)
    throws(() => containerSecurity(pod, named('a', { securityContext: { runAsUser: 0 } }), image), /breaks non-root policy/)
    throws(() => containerSecurity(pod, named('a'), { ...image, username: 'app' }), /non-numeric user/)
    equal(containerSecurity(pod, named('a'), { ...image, uid: 33 }).runAsUser, undefined)
  })
  it('runs a group without a user as the image\'s own user, by number or name', () => {
    const pod = makePod({ securityContext: { runAsGroup: 5 } })
    const as = (more: Partial<RuntimeImage>): readonly unknown[] => {
      const own = containerSecurity(pod, named('a'), { ...image, ...more })
      return [own.runAsUser?.value, own.runAsUsername, own.runAsGroup?.value]
    }
    deepEqual([as({}), as({ uid: 33 }), as({ username: 'app' })], [[0, undefined, 5], [33, undefined, 5], [undefined, 'app', 5]])
  })
  it('passes AppArmor profiles and SELinux labels on', () => {
    const seLinuxOptions = { level: 's0:c1,c2' }
    const own = containerSecurity(makePod({ securityContext: { seLinuxOptions, appArmorProfile: { type: 'Unconfined' } } }), named('a'), image)
    deepEqual([own.selinuxOptions, own.apparmor], [{ user: '', role: '', type: '', level: 's0:c1,c2' }, { profileType: 'Unconfined' }])
    const profile = (type: string): unknown => containerSecurity(makePod(), named('a', { securityContext: { appArmorProfile: { type, localhostProfile: 'mine' } } }), image).apparmor
    deepEqual([profile('Localhost'), profile('RuntimeDefault')], [{ profileType: 'Localhost', localhostRef: 'mine' }, undefined])
  })
  it('joins the processes of another container, unless all are seen anyway', () => {
    deepEqual(containerSecurity(makePod(), named('a'), image, 'id').namespaceOptions, { network: 'POD', pid: 'TARGET', ipc: 'POD', targetId: 'id' })
    equal(containerSecurity(makePod({ shareProcessNamespace: true }), named('a'), image, 'id').namespaceOptions.pid, 'POD')
  })
  it('shares namespaces as asked', () => {
    deepEqual(namespaceOptions(makePod()), { network: 'POD', pid: 'CONTAINER', ipc: 'POD' })
    deepEqual(namespaceOptions(makePod({ hostNetwork: true, hostPID: true, hostIPC: true })), { network: 'NODE', pid: 'NODE', ipc: 'NODE' })
    equal(namespaceOptions(makePod({ shareProcessNamespace: true })).pid, 'POD')
    equal(sandboxSecurity(makePod({ containers: [named('a', { securityContext: { privileged: true } })] })).privileged, true)
  })
  it('finds a seccomp profile in the folder in which every kubelet looks', () => {
    const using = (localhostProfile: string) => makePod({ securityContext: { seccompProfile: { type: 'Localhost', localhostProfile } } })
    const expected = { profileType: 'Localhost', localhostRef: '/var/lib/kubelet/seccomp/profiles/audit.json' }
    deepEqual([containerSecurity(using('profiles/audit.json'), named('a'), image).seccomp, sandboxSecurity(using('profiles/audit.json')).seccomp], [expected, expected])
    deepEqual(sandboxSecurity(using('/etc/audit.json')).seccomp, { ...expected, localhostRef: '/etc/audit.json' })
  })
})
