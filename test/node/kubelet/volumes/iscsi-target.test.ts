// Disks of iSCSI targets as sysfs shows them. The calls of open-iscsi are tested with the kind (iscsi.test.ts).
import { deepEqual, equal } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { deviceOf, hasSession } from '../../../../node/kubelet/volumes/iscsi-target.ts'

describe('kubelet / volumes / iscsi target', () => {
  it('finds the device by target and number, and the one that joins several ways', async () => {
    const sys = mkdtempSync(join(tmpdir(), 'shoal-iscsi-sys-'))
    for (const [session, iqn] of [
      ['session1', 'iqn.a'],
      ['session2', 'iqn.b'],
    ] as const) {
      mkdirSync(join(sys, session), { recursive: true })
      writeFileSync(join(sys, session, 'targetname'), `${iqn}\n`)
    }
    for (const path of [
      'session1/device/target2:0:0/2:0:0:1/block/sda',
      'session1/device/target2:0:0/2:0:0:11/block/sdb',
      'session2/device/target3:0:0/3:0:0:1/block/sdc/holders/dm-0',
    ])
      mkdirSync(join(sys, path), { recursive: true })
    const device = (iqn: string, lun: number) => deviceOf({ iqn, lun, portals: [], iface: 'default' }, sys)
    deepEqual(
      await Promise.all([
        device('iqn.a', 1),
        device('iqn.a', 11),
        device('iqn.b', 1),
        device('iqn.b', 2),
        device('iqn.c', 1),
      ]),
      ['/dev/sda', '/dev/sdb', '/dev/dm-0', undefined, undefined],
    )
    deepEqual([await hasSession('iqn.a', sys), await hasSession('iqn.c', sys)], [true, false])
    equal(await hasSession('iqn.a', join(sys, 'none')), false)
    rmSync(sys, { recursive: true })
  })
})
