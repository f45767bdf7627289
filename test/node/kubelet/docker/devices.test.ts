// Which files a container gets as devices. A folder in /dev/shm stands for one under /dev that a project may write.
import { deepEqual, rejects } from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { hostDevices } from '../../../../node/kubelet/docker/devices.ts'
import { devicesAnnotation } from '../../../../node/objects/docker/annotations.ts'
import type { Volume, VolumeMount } from '../../../../node/objects/generated/core-v1.ts'
import { makePod, named } from '../../../support/kubelet/pod-fixtures.ts'

describe('kubelet / docker / devices', () => {
  let folder: string
  beforeEach(() => (folder = mkdtempSync('/dev/shm/shoal-devices-')))
  afterEach(() => rmSync(folder, { recursive: true }))

  const at = (path: string): Partial<Volume> => ({ hostPath: { path } })
  function devicesOf(source: Partial<Volume>, mount: Partial<VolumeMount> = {}) {
    const pod = makePod({ volumes: [{ ...source, name: 'stick' }] }, { annotations: { [devicesAnnotation]: 'stick' } })
    const container = named('a', { volumeMounts: [{ name: 'stick', mountPath: '/dev/stick', ...mount }] })
    return hostDevices(pod, container, join(folder, 'copies'))
  }

  it('follows a link that the volume names, but none within a folder', async () => {
    symlinkSync('/dev/null', join(folder, 'by-id'))
    deepEqual(await devicesOf(at(join(folder, 'by-id')), { readOnly: true }), [
      { hostPath: '/dev/null', containerPath: '/dev/stick', permissions: 'r' },
    ])
    await rejects(devicesOf(at(folder)), /has no device at/)
  })

  it('takes only marked host paths under /dev', async () => {
    deepEqual(await devicesOf(at('/dev/null'), { name: 'other' }), [])
    await rejects(devicesOf({ emptyDir: {} }), /must be a hostPath under/)
    await rejects(devicesOf(at('/srv/media')), /must be a hostPath under/)
    await rejects(devicesOf(at(folder), { subPath: 'a' }), /without subPath/)
    await rejects(devicesOf(at(join(folder, 'unplugged'))), /has no device at/)
  })

  it('refuses a device file that the kernel has not created', async () => {
    // Every user may create the device 0:0.
    execFileSync('mknod', [join(folder, 'made'), 'c', ...(process.getuid?.() === 0 ? ['1', '3'] : ['0', '0'])])
    await rejects(devicesOf(at(folder)), /the kernel has no device named/)
  })
})
