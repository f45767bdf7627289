// The groups of Pods on this machine's own control groups. Needs root.
import { deepEqual, equal } from 'node:assert/strict'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PodCgroups } from '../../../node/kubelet/pod-cgroups.ts'
import type { CgroupDriver } from '../../../node/kubelet/runtime/types.ts'
import { removeCgroup } from '../../../node/platform/cgroups.ts'
import { GroupFiles } from '../../../node/platform/kernel/headroom.ts'
import { makePod } from '../../support/kubelet/pod-fixtures.ts'

describe('kubelet / pod cgroups', () => {
  const hierarchy = existsSync('/sys/fs/cgroup/cpu') ? '/sys/fs/cgroup/cpu' : '/sys/fs/cgroup'
  const root = `/shoaltest${process.pid}`
  afterEach(() => removeCgroup(root).then(() => removeCgroup(`${root}.slice`)))

  for (const [driver, parent] of [
    ['cgroupfs', `${root}/besteffort/poduid-1`],
    ['systemd', `${root}.slice${root}-besteffort.slice${root}-besteffort-poduid_1.slice`],
  ] as const) {
    it(`are named for ${driver}, weighed and removed there`, async () => {
      const groups = new PodCgroups({ cgroupDriver: (): Promise<CgroupDriver> => Promise.resolve(driver) }, root)
      equal(await groups.parentOf(makePod()), parent)
      equal(await groups.weigh('besteffort/poduid-1', 5), false)
      mkdirSync(`${hierarchy}${parent}/container`, { recursive: true })
      deepEqual(
        [
          await groups.weigh('besteffort/poduid-1', 5),
          await groups.remove('uid-1'),
          existsSync(`${hierarchy}${parent}`),
        ],
        [true, [], false],
      )
    })
  }
  it('keep their weight when systemd sets a bound, and writes its own weight with that', async () => {
    const groups = new PodCgroups({ cgroupDriver: () => Promise.resolve('systemd') }, root)
    const group = (await groups.parentOf(makePod())) ?? ''
    mkdirSync(`${hierarchy}${group}`, { recursive: true })
    const file = `${hierarchy}${group}/${hierarchy.endsWith('/cpu') ? 'cpu.shares' : 'cpu.weight'}`
    const bin = mkdtempSync(join(tmpdir(), 'shoal-systemctl-'))
    writeFileSync(join(bin, 'systemctl'), `#!/bin/sh\necho 100 > ${file}\n`, { mode: 0o755 })
    const programs = process.env['PATH']
    process.env['PATH'] = bin
    try {
      await groups.weigh('besteffort/poduid-1', 5)
      const weighed = readFileSync(file, 'utf8')
      await groups.limit(group, 'pids', 1_000, new GroupFiles(() => true))
      equal(readFileSync(file, 'utf8'), weighed)
    } finally {
      process.env['PATH'] = programs
      rmSync(bin, { recursive: true })
    }
  })
  it('are not there without root', async () => {
    const groups = new PodCgroups({ cgroupDriver: () => Promise.reject(new Error('nobody asks')) }, undefined)
    deepEqual(
      [await groups.parentOf(makePod()), await groups.weigh('besteffort', 2), await groups.remove('uid-1')],
      [undefined, true, []],
    )
  })
})
