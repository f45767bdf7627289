// The bounds of `bench api`, beside each of its two baselines, and the figures that follow from what the rounds gave.
// Pure.
import { count, type Figure, type Limit, shown } from '../figures.ts'
import { compared, medians } from '../turns.ts'
import type { RatioKey, Row } from './api-rounds.ts'

/** What Shoal took turns with. */
export type Baseline = 'kubernetes' | 'plain'

const residentMiB = 400

/** Shoal's figure divided by the baseline's. */
const ratios: Readonly<Record<RatioKey, Readonly<Record<Baseline, Limit>>>> = {
  get: { kubernetes: { atLeast: 2.5 }, plain: { atLeast: 0.12 } },
  create1: { kubernetes: { atLeast: 1 }, plain: { atLeast: 0.05 } },
  create16: { kubernetes: { atLeast: 1.3 }, plain: { atLeast: 0.03 } },
  create64: { kubernetes: { atLeast: 2 }, plain: { atLeast: 0.03 } },
  createP99: { kubernetes: { atMost: 0.7 }, plain: { atMost: 50 } },
  patch: { kubernetes: { atLeast: 2.5 }, plain: { atLeast: 0.035 } },
  list: { kubernetes: { atMost: 0.2 }, plain: { atMost: 5 } },
  othersGet: { kubernetes: { atMost: 0.8 }, plain: { atMost: 3 } },
  othersPatch: { kubernetes: { atMost: 0.8 }, plain: { atMost: 3 } },
  watch1000: { kubernetes: { atMost: 2.4 }, plain: { atMost: 4 } },
  watch100: { kubernetes: { atMost: 0.8 }, plain: { atMost: 25 } },
  deletion: { kubernetes: { atMost: 0.05 }, plain: { atMost: 25 } },
}

const goals: Partial<Record<RatioKey, Partial<Record<Baseline, Limit>>>> = { watch1000: { kubernetes: { atMost: 1 } } }

/** The figures of one row; `baselineName` is what people read. */
export function figuresOfRow(
  { key, name, unit, turns }: Row,
  baseline: Baseline,
  baselineName: string,
): readonly Figure[] {
  if (key !== undefined && key !== 'memory')
    return compared(
      { name, unit, baseline: baselineName, limit: ratios[key][baseline], goal: goals[key]?.[baseline] },
      turns,
    )
  const middle = medians(turns)
  const ours =
    key === 'memory' ? count(name, middle.ours, unit, { atMost: residentMiB }) : shown(name, middle.ours, unit)
  return [ours, shown(`${name}: ${baselineName}`, middle.baseline, unit)]
}
