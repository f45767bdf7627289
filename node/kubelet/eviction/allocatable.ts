// How a machine is divided between its Pods and everything else: what is reserved for the system and the daemon, what
// the scheduler may hand out, and the bounds that the kernel holds Pods to. Pure.
// Source: Kubernetes documentation, Reserve Compute Resources for System Daemons; Process ID Limits And Reservations.
import { quantity, quantityMillis } from '../../objects/quantity.ts'
import { amountOf, amountText, thresholdOf } from './signals.ts'

/** The options that say it. */
export interface ReserveOptions {
  /** Items such as `memory=512Mi`. */
  readonly systemReserved: readonly string[]
  /** Items such as `memory.available<200Mi`. */
  readonly evictionHard: readonly string[]
  /** 0 for a number that suits the machine, -1 for no limit. */
  readonly podMaxPids: number
}

const mebi = 1024 ** 2

/**
 * The daemon, the container runtime and a small system; and what grows with the machine: more Pods, and the kernel's
 * own tables.
 */
const memoryReserve = { base: 256 * mebi, share: 0.05, most: 2048 * mebi, mostShare: 0.6 } as const
/** The runtime has about a dozen threads for each Pod, which are not the Pod's. */
const pidReserve = { share: 0.25, most: 8_192 } as const
/** Two Pods that fork without end leave room for the others. */
const podPids = { share: 0.3, most: 16_384 } as const
/**
 * Pods get this share of memory and process ids whatever is reserved: with none, not even a sandbox would start and say
 * why.
 */
const leastShare = 0.1

const givenReserve = (name: string, { systemReserved }: ReserveOptions): string | undefined =>
  systemReserved.findLast((item) => item.startsWith(`${name}=`))?.slice(name.length + 1)

function reserved(name: string, capacity: number, options: ReserveOptions, otherwise: number): number {
  const given = givenReserve(name, options)
  return given === undefined ? otherwise : amountOf(given, capacity)
}

const boundOf = (capacity: number, reserve: number): number =>
  Math.floor(Math.max(capacity * leastShare, capacity - reserve))

/** The memory that all Pods together may hold. They are evicted before they come to it. */
export function podsMemoryBytes(capacity: number, options: ReserveOptions): number {
  const { base, share, most, mostShare } = memoryReserve
  const usual = Math.min(base + capacity * share, most, capacity * mostShare)
  // Whole mebibytes are whole pages, so the kernel keeps the very number.
  return Math.floor(boundOf(capacity, reserved('memory', capacity, options, usual)) / mebi) * mebi
}

/** The processes and threads that all Pods together may have. */
export function podsProcesses(capacity: number, options: ReserveOptions): number {
  return boundOf(capacity, reserved('pid', capacity, options, Math.min(pidReserve.most, capacity * pidReserve.share)))
}

/** The processes and threads that one Pod may have. */
export function podProcesses(capacity: number, { podMaxPids }: ReserveOptions): number {
  if (podMaxPids < 0) return Infinity
  return podMaxPids > 0 ? podMaxPids : Math.min(podPids.most, Math.floor(capacity * podPids.share))
}

/** What a machine has. */
export interface Capacity {
  readonly processors: number
  readonly memoryBytes: number
  readonly diskBytes: number
}

/**
 * Whole kibibytes, written as the API stores them: in another form the Node would seem to have changed with each look.
 */
export const kibibytes = (bytes: number): string => amountText('memory', Math.floor(Math.max(0, bytes) / 1024) * 1024)

/** No processor time is reserved unless the option says so: where it is short, the daemon comes first anyway. */
function allocatableCpu(processors: number, options: ReserveOptions): string {
  const given = givenReserve('cpu', options) ?? '0'
  const reservedMillis = given.endsWith('%') ? amountOf(given, processors * 1000) : quantityMillis(quantity(given))
  const millis = Math.max(0, processors * 1000 - reservedMillis)
  return millis % 1000 === 0 ? String(millis / 1000) : `${millis}m`
}

/**
 * What Pods may request together: the capacity without the reserve, and without the threshold at which they are
 * evicted.
 */
export function allocatableOf(
  { processors, memoryBytes, diskBytes }: Capacity,
  options: ReserveOptions,
): { readonly [name: string]: string } {
  const forPodsBytes = diskBytes - reserved('ephemeral-storage', diskBytes, options, 0)
  return {
    cpu: allocatableCpu(processors, options),
    memory: kibibytes(
      podsMemoryBytes(memoryBytes, options) - thresholdOf('memory.available', memoryBytes, options.evictionHard),
    ),
    'ephemeral-storage': kibibytes(forPodsBytes - thresholdOf('nodefs.available', diskBytes, options.evictionHard)),
  }
}

/** The group of all Pods, for one resource. */
export interface CommonUse {
  /** Its bound now; Infinity if it has none. */
  readonly bound: number
  readonly used: number
  /** By the Pods that run here. */
  readonly requested: number
  readonly threshold: number
}

/**
 * The bound to give the group of all Pods. Those that were taken when less was reserved keep their room: a bound is
 * lowered only when they fit below it, with what they use and what they were promised.
 */
export function commonBound(wanted: number, { bound, used, requested, threshold }: CommonUse): number {
  const needed = Math.max(requested + threshold, used + 2 * threshold)
  if (bound <= wanted || needed <= wanted) return wanted
  return bound === Infinity ? needed : bound
}
