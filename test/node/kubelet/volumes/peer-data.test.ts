// What containers see of the folder in which the peer keeps its keys, by where their mounts lead.
import { deepEqual, equal, rejects } from 'node:assert/strict'
import { existsSync, mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { volumeFailed } from '../../../../node/kubelet/errors.ts'
import type { RuntimeMount } from '../../../../node/kubelet/runtime/types.ts'
import { coveredMounts, withoutPeerData, type PeerData } from '../../../../node/kubelet/volumes/peer-data.ts'

const mountOf = (hostPath: string, readonly = true): RuntimeMount => ({
  containerPath: '/host',
  hostPath,
  readonly,
  propagation: 'PROPAGATION_HOST_TO_CONTAINER',
})

describe('kubelet / volumes / peer data', () => {
  const data: PeerData = { directory: '/var/lib/shoal', shown: ['kubelet', 'volumes'], coverDirectory: '/empty' }
  const seen = (source: string): readonly string[] | undefined =>
    coveredMounts(mountOf(source), source, data)?.map(
      ({ hostPath, containerPath }) => `${hostPath} at ${containerPath}`,
    )

  it("covers them in whatever they lie in, and shows the Pods' folders again", () => {
    deepEqual(seen('/'), [
      '/ at /host',
      '/empty at /host/var/lib/shoal',
      '/var/lib/shoal/kubelet at /host/var/lib/shoal/kubelet',
      '/var/lib/shoal/volumes at /host/var/lib/shoal/volumes',
    ])
    deepEqual(seen('/var/lib')?.slice(0, 2), ['/var/lib at /host', '/empty at /host/shoal'])
    deepEqual(seen('/var/lib/shoal'), [
      '/empty at /host',
      '/var/lib/shoal/kubelet at /host/kubelet',
      '/var/lib/shoal/volumes at /host/volumes',
    ])
  })
  it('leaves a mount in peace that has nothing of them', () => {
    for (const source of [
      '/etc',
      '/var/lib/shoal-containerd',
      '/var/lib/other/shoal',
      '/var/lib/shoal/kubelet/pods',
      '/var/lib/shoal/volumes',
    ])
      deepEqual(seen(source), [`${source} at /host`])
  })
  it('gives nothing away that lies among them', () => {
    for (const source of ['/var/lib/shoal/peer.key', '/var/lib/shoal/certificates', '/var/lib/shoal/shoal.sock'])
      equal(seen(source), undefined)
  })
  it('what is shown may be written, and hears of new mounts, if the mount around it is such', () => {
    const [, cover, kubelet] = coveredMounts(mountOf('/', false), '/', data) ?? []
    deepEqual([cover?.readonly, cover?.propagation], [true, 'PROPAGATION_PRIVATE'])
    deepEqual([kubelet?.readonly, kubelet?.propagation], [false, 'PROPAGATION_HOST_TO_CONTAINER'])
  })
  it('is led astray by no link, and makes what it covers them with', async () => {
    const folder = realpathSync(mkdtempSync(join(tmpdir(), 'shoal-peer-data-')))
    mkdirSync(join(folder, 'disk/shoal/kubelet'), { recursive: true })
    writeFileSync(join(folder, 'disk/shoal/peer.key'), 'secret')
    symlinkSync('disk/shoal', join(folder, 'data'))
    symlinkSync('disk/shoal/peer.key', join(folder, 'harmless'))
    const here: PeerData = {
      directory: join(folder, 'data'),
      shown: ['kubelet', 'volumes'],
      coverDirectory: join(folder, 'disk/shoal/kubelet/empty'),
    }
    await rejects(
      withoutPeerData('v', mountOf(join(folder, 'harmless')), join(folder, 'harmless'), here),
      (error) => volumeFailed.is(error) && /privileged/.test(error.message),
    )
    equal(existsSync(here.coverDirectory), false)
    const mounts = await withoutPeerData('v', mountOf(folder), folder, here)
    // There are no volumes yet: nothing could be mounted.
    deepEqual(
      mounts.map(({ containerPath }) => containerPath),
      ['/host', '/host/disk/shoal', '/host/disk/shoal/kubelet'],
    )
    equal(existsSync(join(here.coverDirectory, 'kubelet')), true)
    rmSync(folder, { recursive: true })
  })
})
