// What all processes of a container engine cost: those in its network namespace, and the pause processes of its Pods.
// The programs in containers are the same under any engine, and do not count.
import { readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { expecting } from '../../../node/platform/failures.ts'
import { childrenOf } from '../../../node/platform/process-table.ts'
import { timeUsed } from './processor-time.ts'

/** Of the processes with one name. CPU time and bytes include the children that they have waited for. */
export interface Cost {
  readonly cpuTicks: number
  readonly writtenBytes: number
  /** PSS. */
  readonly memoryMiB: number
}

/** A process may end while it is read, and its parent then has its figures. Some of the kernel's may not be read. */
function unlessGone(read: () => string): string {
  try {
    return read()
  } catch (error) {
    return expecting(['ENOENT', 'ESRCH', 'EACCES'], '')(error)
  }
}

const fileOf = (pid: number, name: string): string => unlessGone(() => readFileSync(`/proc/${pid}/${name}`, 'utf8'))
const networkOf = (pid: number): string => unlessGone(() => readlinkSync(`/proc/${pid}/ns/net`))
const fieldOf = (text: string, name: string): number =>
  Number(new RegExp(`^${name}:\\s+(\\d+)`, 'm').exec(text)?.[1] ?? 0)

/** The costs so far, by the names of processes. `pid` is any process of the engine; `workload` names what to omit. */
export function costsByName(pid: number, workload: string): ReadonlyMap<string, Cost> {
  const network = readlinkSync(`/proc/${pid}/ns/net`)
  const all = readdirSync('/proc').map(Number).filter(Number.isInteger)
  const own = new Set(all.filter((each) => networkOf(each) === network))
  // It grows while it is walked.
  for (const each of own) for (const child of childrenOf(each)) own.add(child)
  const costs = new Map<string, Cost>()
  for (const each of own) {
    const { name, ownTicks, childrenTicks } = timeUsed(fileOf(each, 'stat'))
    if (name === '' || name === workload) continue
    const { cpuTicks = 0, writtenBytes = 0, memoryMiB = 0 } = costs.get(name) ?? {}
    costs.set(name, {
      cpuTicks: cpuTicks + ownTicks + childrenTicks,
      writtenBytes: writtenBytes + fieldOf(fileOf(each, 'io'), 'write_bytes'),
      memoryMiB: memoryMiB + fieldOf(fileOf(each, 'smaps_rollup'), 'Pss') / 1024,
    })
  }
  return costs
}
