// Which machines count as ones that sleep, on a folder that stands for sysfs.
import { equal } from 'node:assert/strict'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { isMachineThatSleeps } from '../../../node/platform/sleeping.ts'

const supplies = 'class/power_supply'
const suspensions = 'power/suspend_stats/success'

const machines: readonly (readonly [string, Record<string, string>, boolean])[] = [
  ['a container without any of these files', {}, false],
  ['a server that was never suspended', { [suspensions]: '0', [`${supplies}/AC/type`]: 'Mains' }, false],
  ['a server on a UPS', { [`${supplies}/ups/type`]: 'UPS' }, false],
  [
    'a desktop with a wireless mouse',
    { [`${supplies}/hidpp_battery_0/type`]: 'Battery', [`${supplies}/hidpp_battery_0/scope`]: 'Device' },
    false,
  ],
  ['a desktop that was suspended', { [suspensions]: '2' }, true],
  ['a laptop', { [suspensions]: '0', [`${supplies}/AC/type`]: 'Mains', [`${supplies}/BAT0/type`]: 'Battery' }, true],
  [
    'a laptop whose battery names its scope',
    { [`${supplies}/battery/type`]: 'Battery', [`${supplies}/battery/scope`]: 'System' },
    true,
  ],
]

describe('platform / sleeping', () => {
  let sysfs: string
  beforeEach(() => {
    sysfs = mkdtempSync(join(tmpdir(), 'shoal-sysfs-'))
  })
  afterEach(() => rmSync(sysfs, { recursive: true }))

  for (const [name, files, sleeps] of machines) {
    it(`${name} ${sleeps ? 'sleeps' : 'does not sleep'}`, () => {
      for (const [path, text] of Object.entries(files)) {
        mkdirSync(dirname(join(sysfs, path)), { recursive: true })
        writeFileSync(join(sysfs, path), `${text}\n`)
      }
      equal(isMachineThatSleeps(sysfs), sleeps)
    })
  }
})
