// Whether this machine is of a kind that sleeps, as a laptop does, by what sysfs says
// (Documentation/ABI/testing/sysfs-class-power and sysfs-power). It reads a few small attributes, none of which makes
// the kernel ask the hardware.
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expecting } from './failures.ts'

/** Kernels and containers leave parts of sysfs out or close them, and a device may be unplugged while it is read. */
const unreadable = ['ENOENT', 'ENOTDIR', 'EACCES', 'EPERM', 'ENODEV']

/**
 * True if the machine has a system battery, or has been suspended since it booted. `sysfs` is where that is mounted.
 */
export function isMachineThatSleeps(sysfs = '/sys'): boolean {
  const suspensions = Number(attribute(join(sysfs, 'power/suspend_stats/success')))
  return suspensions > 0 || powerSupplies(sysfs).some(isSystemBattery)
}

function powerSupplies(sysfs: string): readonly string[] {
  const folder = join(sysfs, 'class/power_supply')
  try {
    return readdirSync(folder).map((name) => join(folder, name))
  } catch (error) {
    return expecting(unreadable, [])(error)
  }
}

/** The battery of a mouse has the scope `Device`, and a machine's own often has none. A UPS is of another type. */
function isSystemBattery(supply: string): boolean {
  return attribute(join(supply, 'type')) === 'Battery' && attribute(join(supply, 'scope')) !== 'Device'
}

/** Empty if there is none. */
function attribute(file: string): string {
  try {
    return readFileSync(file, 'latin1').trim()
  } catch (error) {
    return expecting(unreadable, '')(error)
  }
}
