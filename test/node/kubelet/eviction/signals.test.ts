// Thresholds, the options that set them, and how long conditions last.
import { deepEqual, equal, throws } from 'node:assert/strict'
import { readOptions } from '../../../../node/config/read.ts'
import {
  isShort,
  nextPressures,
  type Reading,
  thresholdOf,
  untilLookMs,
} from '../../../../node/kubelet/eviction/signals.ts'
import { kubeletOptions } from '../../../../node/kubelet/options.ts'

const [mebi, gibi] = [1024 ** 2, 1024 ** 3]
const memory = (available: number, threshold = 100 * mebi): Reading => ({
  signal: 'memory.available',
  capacity: 64 * gibi,
  available,
  threshold,
})
const read = (flags: { readonly [name: string]: string }) => readOptions(kubeletOptions, { flags, environment: {} })

describe('kubelet / eviction / signals', () => {
  it('thresholds are smaller on small machines, and do not grow with large ones', () => {
    deepEqual(
      [512 * mebi, 64 * gibi].map((bytes) => thresholdOf('memory.available', bytes, [])),
      [40 * mebi, 100 * mebi],
    )
    deepEqual(
      [5 * gibi, 4096 * gibi].map((bytes) => thresholdOf('nodefs.available', bytes, [])),
      [512 * mebi, gibi],
    )
  })
  it('the option sets those that it names, and 0 turns one off', () => {
    const { evictionHard } = read({
      'eviction-hard': 'memory.available<1.5Gi, nodefs.inodesFree<12.5%,pid.available<0',
    })
    const signals = ['memory.available', 'nodefs.inodesFree', 'pid.available', 'imagefs.inodesFree'] as const
    deepEqual(
      signals.map((signal) => thresholdOf(signal, 1_000, evictionHard)),
      [1.5 * gibi, 125, 0, 50],
    )
    equal(isShort(memory(0, 0)), false)
  })
  it('what is no threshold or no reserve is refused', () => {
    for (const text of [
      'memory.available>1Gi',
      'memory.available<1GB',
      'memory.available<101%',
      'memory.inodesFree<1',
      'containerfs.available<1Gi',
    ]) {
      throws(() => read({ 'eviction-hard': text }), /--eviction-hard: .* such as memory.available<200Mi/)
    }
    for (const text of ['memory', 'memory=-1', 'gpu=1', 'memory=1gi'])
      throws(() => read({ 'system-reserved': text }), /such as memory=512Mi/)
  })
  it('a condition comes at once, and stays for the transition period after its cause', () => {
    const began = nextPressures(new Map(), [memory(mebi)], 0, 300)
    const lasted = nextPressures(began, [memory(2 * mebi)], 100, 300)
    deepEqual(
      [...lasted],
      [['MemoryPressure', { cause: 'the machine has less than 100Mi of memory left', seenMs: 100 }]],
    )
    deepEqual(
      [399, 400].map((nowMs) => nextPressures(lasted, [memory(gibi)], nowMs, 300).size),
      [1, 0],
    )
  })
  it('the less is left, the sooner is the next look', () => {
    deepEqual(
      [0, 3 * gibi + 100 * mebi, 60 * gibi].map((available) => untilLookMs([memory(available), memory(60 * gibi)])),
      [1_000, 3_000, 10_000],
    )
  })
})
