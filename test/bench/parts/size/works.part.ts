// The rows of `bench size` about the main thread of a peer that holds the state, with Pods that no machine runs, 30 on
// each Node.
import { join } from 'node:path'
import { count, type Figure, ratio, shown } from '../../figures.ts'
import { besideReference, referenced, type Referenced } from '../reference.ts'
import type { SizeAnswer, SizeOrder } from '../size-works.ts'
import { printedBy, runPart } from './part.ts'

const bounds = { memoryMiB: 900, growth: 2 } as const
/** Of processor times, as ratios to the reference computation. */
const ratios = { takeover: 1_400, turn: 240, pod: 2.5, decision: 0.4, open: 1_800, snapshot: 1_350 } as const
const orders: { readonly full: SizeOrder; readonly quick: SizeOrder } = {
  full: [1_000, 30_000],
  quick: [1_000, 4_000],
}

function podFigures({
  result: {
    samples: [few, many],
    openMs,
    snapshotMs,
  },
  referenceMs,
}: Referenced<SizeAnswer>): readonly Figure[] {
  if (few === undefined || many === undefined) return []
  const what = `${many.pods} Pods`
  const time = (name: string, ms: number, atMost: number): readonly Figure[] =>
    referenced(`${what}: ${name}`, { result: ms, referenceMs }, atMost)
  return [
    count(`${what}: memory with controllers`, many.memoryWithWorksMiB, 'MiB', { atMost: bounds.memoryMiB }),
    shown('the reference computation', referenceMs, 'ms'),
    ...time('controllers begin', many.takeoverMs, ratios.takeover),
    count(`${what}: writes meanwhile`, many.takeoverWrites, '', { atMost: 0 }),
    ...time('the longest turn meanwhile', many.longestTurnMs, ratios.turn),
    ...time('one more Pod', many.podMs, ratios.pod),
    ratio(`${what}: times as much as with ${few.pods}`, many.podMs / few.podMs, { atMost: bounds.growth }),
    ...time('the scheduler chooses a Node', many.decisionMs, ratios.decision),
    ...time('the state is read from disk', openMs, ratios.open),
    ...time('the state is packed for a new peer', snapshotMs, ratios.snapshot),
  ]
}

await runPart(async ({ quick }) => {
  const order = JSON.stringify(quick ? orders.quick : orders.full)
  const measure = (): SizeAnswer => JSON.parse(printedBy(join(import.meta.dirname, '../size-works.ts'), order))
  return podFigures(await besideReference(measure))
})
