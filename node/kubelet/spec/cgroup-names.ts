// Where Pods lie in the tree of control groups. The container runtime either makes the groups itself, and takes any
// path, or has systemd make them, and then takes slices only: each slice's name begins with that of the one above
// (systemd.slice(5)). Pure.
import type { CgroupDriver } from '../runtime/types.ts'

/** The path of a group below `root`, through the groups named, as the driver makes it. */
export function cgroupPath(driver: CgroupDriver, root: string, below: readonly string[]): string {
  if (driver === 'cgroupfs') return [root, ...below].join('/')
  // A dash separates the slices above.
  const names = [...root.split('/'), ...below].filter((each) => each !== '').map((each) => each.replaceAll('-', '_'))
  return names.map((_, index) => `/${names.slice(0, index + 1).join('-')}.slice`).join('')
}
