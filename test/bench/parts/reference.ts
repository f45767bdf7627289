// The baseline of processor times that have no rival: a fixed computation of the kind that a daemon does all day. A
// processor time divided by that of the reference says the same on a slow machine and on a quick one. It uses no code
// of Shoal's, which may change.
import { type Figure, median, ratio, shown } from '../figures.ts'
import { podOf } from './api-pod.ts'

const roundTrips = 1_000
const repeats = 51
const podText = JSON.stringify(podOf('reference', '000000'))

/** What was measured, and the processor time of the reference computation around it. */
export interface Referenced<Result> {
  readonly result: Result
  readonly referenceMs: number
}

/** Of this thread only: others may still be collecting the garbage of what was measured. */
function threadMs(): number {
  const { user, system } = process.threadCpuUsage()
  return (user + system) / 1000
}

function computeMs(): number {
  const startMs = threadMs()
  let text = podText
  for (let trip = 0; trip < roundTrips; trip++) text = JSON.stringify(JSON.parse(text))
  return threadMs() - startMs
}

/** Processor time of the reference computation: the JSON of a Pod is parsed and serialised 1,000 times. */
export function referenceMs(): number {
  const samples = Array.from({ length: repeats }, computeMs)
  // The kernel may account time by ticks that are longer than one sample, so only the mean is exact.
  return samples.reduce((sum, one) => sum + one, 0) / repeats
}

/** For what is measured once and takes long: the reference has its turn before and after. */
export async function besideReference<Result>(measure: () => Result | Promise<Result>): Promise<Referenced<Result>> {
  const before = referenceMs()
  const result = await measure()
  const after = referenceMs()
  return { result, referenceMs: median([before, after]) }
}

/** Two figures: a time without a bound, and its ratio to the reference computation with one. */
export function referenced(
  name: string,
  { result: ms, referenceMs: unitMs }: Referenced<number>,
  atMost: number,
): readonly Figure[] {
  return [shown(name, ms, 'ms'), ratio(`${name}: ratio to the reference`, ms / unitMs, { atMost })]
}
