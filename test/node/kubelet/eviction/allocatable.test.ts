// What Pods get of machines of all sizes, and what the kernel holds them to.
import { deepEqual, equal } from 'node:assert/strict'
import {
  allocatableOf,
  commonBound,
  podProcesses,
  podsMemoryBytes,
  podsProcesses,
  type ReserveOptions,
} from '../../../../node/kubelet/eviction/allocatable.ts'

const [mebi, gibi] = [1024 ** 2, 1024 ** 3]
const usual: ReserveOptions = { systemReserved: [], evictionHard: [], podMaxPids: 0 }
const machine = { processors: 2, memoryBytes: 4 * gibi, diskBytes: 100 * gibi }

describe('kubelet / eviction / allocatable', () => {
  it('leaves Pods something of the smallest machine, and nearly all of a large one', () => {
    const memory = [512 * mebi, gibi, 4 * gibi, 64 * gibi].map(
      (memoryBytes) => allocatableOf({ ...machine, memoryBytes }, usual)['memory'],
    )
    deepEqual(memory, ['190Mi', '635Mi', '3535Mi', '63388Mi'])
  })
  it('is the capacity without the reserve and the threshold', () => {
    const options = {
      ...usual,
      systemReserved: ['cpu=250m', 'memory=25%', 'ephemeral-storage=10Gi'],
      evictionHard: ['memory.available<1Gi', 'nodefs.available<10%'],
    }
    deepEqual(allocatableOf(machine, options), { cpu: '1750m', memory: '2Gi', 'ephemeral-storage': '80Gi' })
    equal(podsMemoryBytes(machine.memoryBytes, options), 3 * gibi)
  })
  it('is never negative, nor is a bound', () => {
    const options = {
      ...usual,
      systemReserved: ['cpu=9', 'memory=1Ti', 'ephemeral-storage=1Ti', 'pid=100%'],
      evictionHard: ['memory.available<1Ti'],
    }
    deepEqual(allocatableOf(machine, options), { cpu: '0', memory: '0', 'ephemeral-storage': '0' })
    deepEqual([podsMemoryBytes(1000 * mebi, options), podsProcesses(1_000, options)], [100 * mebi, 100])
  })
  it('has a number of processes for all Pods and for each', () => {
    deepEqual(
      [4_000, 32_768, 4_194_304].map((capacity) => [podsProcesses(capacity, usual), podProcesses(capacity, usual)]),
      [
        [3_000, 1_200],
        [24_576, 9_830],
        [4_186_112, 16_384],
      ],
    )
    deepEqual(
      [100, -1].map((podMaxPids) => podProcesses(4_000, { ...usual, podMaxPids })),
      [100, Infinity],
    )
  })
  it('takes no room from Pods that had it before', () => {
    const bound = (now: number, used: number, requested = 0): number =>
      commonBound(1_000, { bound: now, used, requested, threshold: 50 })
    deepEqual(
      [bound(Infinity, 100), bound(Infinity, 0, 950), bound(1_200, 900), bound(500, 499)],
      [1_000, 1_000, 1_000, 1_000],
    )
    deepEqual([bound(Infinity, 1_100), bound(Infinity, 100, 1_100)], [1_200, 1_150])
    // Nor does a leak get more with each restart of the daemon.
    deepEqual([bound(1_200, 1_190), bound(1_000, 999)], [1_200, 1_000])
  })
})
