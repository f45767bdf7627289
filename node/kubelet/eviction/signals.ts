// What a machine can run short of, from when on it is short, and which conditions of its Node say so. Pure.
// Source: Kubernetes documentation, Node-pressure Eviction (eviction signals, thresholds, node conditions).
import { formatQuantity, quantity, quantityUnits } from '../../objects/quantity.ts'
import { pressureLookLeastMs, pressureLookMostMs } from '../limits.ts'
import type { Signal } from '../view.ts'

/** What is short, as messages and events of Kubernetes name it. */
export type Resource = 'memory' | 'pids' | 'ephemeral-storage' | 'inodes'

/** The conditions of a Node that tell of a shortage. */
export const pressureTypes = ['MemoryPressure', 'DiskPressure', 'PIDPressure'] as const
export type PressureType = (typeof pressureTypes)[number]

/** `state` follows `Kubelet` in the reason of a condition, and `Node` in that of an event. */
interface Words {
  readonly state: string
  readonly message: string
}

/** How Kubernetes words the conditions. */
export const conditionWords: { readonly [type in PressureType]: { readonly well: Words; readonly short: Words } } = {
  MemoryPressure: {
    well: { state: 'HasSufficientMemory', message: 'kubelet has sufficient memory available' },
    short: { state: 'HasInsufficientMemory', message: 'kubelet has insufficient memory available' },
  },
  DiskPressure: {
    well: { state: 'HasNoDiskPressure', message: 'kubelet has no disk pressure' },
    short: { state: 'HasDiskPressure', message: 'kubelet has disk pressure' },
  },
  PIDPressure: {
    well: { state: 'HasSufficientPID', message: 'kubelet has sufficient PID available' },
    short: { state: 'HasInsufficientPID', message: 'kubelet has insufficient PID available' },
  },
}

const resources: { readonly [signal in Signal]: Resource } = {
  'memory.available': 'memory',
  'allocatableMemory.available': 'memory',
  'pid.available': 'pids',
  'nodefs.available': 'ephemeral-storage',
  'nodefs.inodesFree': 'inodes',
  'imagefs.available': 'ephemeral-storage',
  'imagefs.inodesFree': 'inodes',
}

/** What a signal measures. */
export const resourceOf = (signal: Signal): Resource => resources[signal]

const mebi = 1024 ** 2

interface ResourceRules {
  readonly condition: PressureType
  /** The threshold unless the option names one: this share of the capacity, but no more than `most`. */
  readonly share: number
  readonly most: number
  /** The end of a Pod that uses less would not help. */
  readonly least: number
  /** So much a Pod is taken to be able to use up in a second. */
  readonly pace: number
}

const rules: { readonly [resource in Resource]: ResourceRules } = {
  memory: { condition: 'MemoryPressure', share: 0.08, most: 100 * mebi, least: 16 * mebi, pace: 1024 * mebi },
  pids: { condition: 'PIDPressure', share: 0.05, most: 2_000, least: 64, pace: 2_000 },
  'ephemeral-storage': {
    condition: 'DiskPressure',
    share: 0.1,
    most: 1024 * mebi,
    least: 64 * mebi,
    pace: 2048 * mebi,
  },
  inodes: { condition: 'DiskPressure', share: 0.05, most: 100_000, least: 1_000, pace: 50_000 },
}

/** The condition that tells of a shortage of this. */
export const conditionOf = (signal: Signal): PressureType => rules[resourceOf(signal)].condition

/** One signal at one moment. */
export interface Reading {
  readonly signal: Signal
  readonly capacity: number
  readonly available: number
  readonly threshold: number
  /** Of a disk: a folder that lies on it. */
  readonly folder?: string
}

/** Whether the threshold is met. One of 0 never is. */
export const isShort = ({ available, threshold }: Reading): boolean => threshold > 0 && available < threshold

/** The least that a Pod must use for its end to help. */
export const leastUse = ({ signal, threshold }: Reading): number =>
  Math.min(rules[resourceOf(signal)].least, threshold / 4)

/** When to look again: before a Pod can have come to a threshold. */
export function untilLookMs(readings: readonly Reading[]): number {
  const reachedMs = readings.map(
    ({ signal, available, threshold }) => (1000 * (available - threshold)) / rules[resourceOf(signal)].pace,
  )
  return Math.max(pressureLookLeastMs, Math.min(pressureLookMostMs, ...reachedMs))
}

/** An amount as options write it: a quantity, or a share of the capacity such as `10%`. */
export function amountOf(text: string, capacity: number): number {
  return text.endsWith('%') ? Math.floor((capacity * Number.parseFloat(text)) / 100) : quantityUnits(quantity(text))
}

/**
 * The threshold of a signal on a machine that has so much; `evictionHard` is the option, with items such as
 * `memory.available<200Mi`.
 */
export function thresholdOf(
  signal: Exclude<Signal, 'allocatableMemory.available'>,
  capacity: number,
  evictionHard: readonly string[],
): number {
  const given = evictionHard.findLast((item) => item.startsWith(`${signal}<`))
  if (given !== undefined) return amountOf(given.slice(signal.length + 1), capacity)
  const { share, most } = rules[resourceOf(signal)]
  // A round number, since people read it in messages.
  const unit = most >= mebi ? mebi : 1
  return Math.min(most, Math.floor((capacity * share) / unit) * unit)
}

/** An amount of a resource as Kubernetes prints it. */
export function amountText(resource: Resource, amount: number): string {
  const format = resource === 'pids' || resource === 'inodes' ? 'DecimalSI' : 'BinarySI'
  return formatQuantity({ nanos: BigInt(Math.round(amount)) * 1_000_000_000n, format })
}

/** What is short, for people. It has no figure that changes: the Node would be written with each look. */
export function causeOf({ signal, threshold, folder }: Reading): string {
  const resource = resourceOf(signal)
  const least = amountText(resource, threshold)
  if (signal === 'allocatableMemory.available')
    return `Pods have less than ${least} left of the memory that they may use`
  if (resource === 'memory') return `the machine has less than ${least} of memory left`
  if (resource === 'pids') return `fewer than ${least} processes can still be started`
  if (resource === 'inodes') return `fewer than ${least} files (inodes) can still be made on the disk of ${folder}`
  return `less than ${least} is free on the disk of ${folder}`
}

/** A condition that holds: why, and when that was last seen by the boot clock. */
export interface Pressure {
  readonly cause: string
  readonly seenMs: number
}

export type Pressures = ReadonlyMap<PressureType, Pressure>

/**
 * The conditions after a look. One stays for the transition period after its threshold was last met, so that it does
 * not flap.
 */
export function nextPressures(
  before: Pressures,
  readings: readonly Reading[],
  nowMs: number,
  transitionMs: number,
): Pressures {
  const entries = pressureTypes.flatMap((type): readonly (readonly [PressureType, Pressure])[] => {
    const causes = readings.filter((each) => conditionOf(each.signal) === type && isShort(each)).map(causeOf)
    const known = before.get(type)
    // Of several causes the one that has been told stays while it holds.
    const cause = causes.find((each) => each === known?.cause) ?? causes[0]
    if (cause !== undefined) return [[type, { cause, seenMs: nowMs }]]
    return known !== undefined && nowMs - known.seenMs < transitionMs ? [[type, known]] : []
  })
  return new Map(entries)
}
