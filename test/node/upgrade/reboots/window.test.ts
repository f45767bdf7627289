// Times at which a machine may reboot, as people write them.
import { deepEqual, throws } from 'node:assert/strict'
import { badOption, readOptions } from '../../../../node/config/read.ts'
import { rebootOptions } from '../../../../node/upgrade/options.ts'
import { isInWindow } from '../../../../node/upgrade/reboots/window.ts'

const read = (text: string): readonly string[] =>
  readOptions(rebootOptions, { flags: {}, environment: { SHOAL_REBOOT_WINDOW: text } }).rebootWindow
const openDays = (text: string, hour: number): readonly number[] =>
  [0, 1, 2, 3, 4, 5, 6].filter((day) => isInWindow(read(text), { day, minute: hour * 60 }))

describe('upgrade / reboots / window', () => {
  it('has its beginning and not its end, on the days that it names', () => {
    deepEqual(
      [2, 3, 4, 5].map((hour) => openDays('3:00-05:00', hour).length),
      [0, 7, 7, 0],
    )
    deepEqual(openDays('sat-SUN 03:00-05:00, Wed 00:00-00:00', 4), [0, 3, 6])
    deepEqual(openDays('', 12).length, 7)
  })

  it('past midnight it belongs to the day on which it began', () => {
    deepEqual(
      [openDays('Fri-Sat 22:00-06:00', 23), openDays('Fri-Sat 22:00-06:00', 1)],
      [
        [5, 6],
        [0, 6],
      ],
    )
  })

  it('what is no window keeps the daemon from starting', () => {
    for (const text of ['3-5', 'Sunday 03:00-05:00', '03:00-25:00', 'Sat,Sun 03:00-05:00'])
      throws(() => read(text), badOption.is)
  })
})
