// Which host paths hold an application's data, as far as their names tell. Pure.
import type { PodSpec } from '../generated/core-v1.ts'
import { hostMountsOf } from './host-folders.ts'
import { isDatabaseFolder, isSystemPath } from './writers.ts'

/** Monitoring and management tools mount these, often without `:ro`. */
const systemPaths: readonly RegExp[] = [
  /^\/(etc|usr|var|var\/lib)$/,
  /^(\/usr)?\/(s?bin|lib|lib64)(\/|$)/,
  /^\/var\/lib\/(docker|containerd|kubelet)(\/|$)/,
  /^\/etc\/(passwd|group|shadow|hosts|hostname|resolv\.conf|os-release|ssl\/certs)$/,
  /\.sock(et)?$/,
]
/** Removable disks, and volumes that were taken over from Docker. */
const dataAmongThem = /^\/(run\/media|var\/lib\/docker\/volumes)\/./

/** Whether a path may hold data. */
export const isDataPath = (path: string): boolean =>
  dataAmongThem.test(path) || !(isSystemPath(path) || systemPaths.some((pattern) => pattern.test(path)))

/** The host paths to which these Pods write data. A database may also lie under /tmp. */
export function dataPathsOf(spec: PodSpec | undefined): readonly string[] {
  return hostMountsOf(spec)
    .filter(({ path, target, isWritable }) => isWritable && (isDataPath(path) || isDatabaseFolder(target)))
    .map(({ path }) => path)
}
