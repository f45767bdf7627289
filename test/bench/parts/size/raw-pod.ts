// The raw cost of a Pod in a large heap, as a program: it parses many Pods, keeps them and serializes them again, and
// prints the processor time for one, in milliseconds. Such work waits for memory and for the garbage collector, and the
// reference computation does not. It uses no code of Shoal's, which may change.
import { podOf } from '../api-pod.ts'

const podCount = 200_000
const podText = JSON.stringify(podOf('reference', 'NUMBER'))

const before = process.cpuUsage()
const kept = new Map<string, unknown>()
for (let number = 0; number < podCount; number++) {
  kept.set(`reference/pod-${number}`, JSON.parse(podText.replace('NUMBER', String(number))))
}
for (const pod of kept.values()) JSON.stringify(pod)
const { user, system } = process.cpuUsage(before)
process.stdout.write(String((user + system) / 1000 / podCount))
