// Which files of CNI are removed after a power cut.
import { deepEqual } from 'node:assert/strict'
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { silentLogger } from '../../../../node/base/logger.ts'
import { repairCniFiles } from '../../../../node/network/overlay/cni-repair.ts'

describe('network / overlay / CNI repair', () => {
  let folder: string
  before(() => {
    folder = mkdtempSync(join(tmpdir(), 'shoal-cni-'))
  })
  after(() => rmSync(folder, { recursive: true }))

  it('removes damaged files of the Pod network, and no others', async () => {
    const damaged = {
      'results/shoal-a-eth0': '',
      'results/shoal-b-eth0': '{"kind":',
      'results/cni-loopback-a-lo': '\0\0',
      'ipam/shoal/10.244.0.2': '',
      'ipam/shoal/fd00::2': '\0\0',
    }
    const kept = {
      'results/shoal-c-eth0': '{}',
      'results/podman-d-eth0': '',
      'results/shoal-unreadable/file': '',
      'ipam/shoal/10.244.0.3': 'c\r\neth0',
      'ipam/shoal/lock': '',
    }
    const files = { ...damaged, ...kept }
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(join(folder, path)), { recursive: true })
      writeFileSync(join(folder, path), text)
    }
    await repairCniFiles(silentLogger, join(folder, 'ipam'), join(folder, 'results'))
    deepEqual(
      Object.keys(files).filter((path) => existsSync(join(folder, path))),
      Object.keys(kept),
    )
  })
})
