// The recorder of a running daemon's metrics behind the contract of node/base/metrics.ts, and their text as scrapers read it.
// Declarations live with their owners; this file only keeps one recorder for each.
import { assert } from '../../protocol/base/assert.ts'
import { expositionText, headLines, labelTexts, sampleLine } from '../base/exposition.ts'
import type { MetricSpec, Metrics } from '../base/metrics.ts'

/** Upper bounds in seconds of a histogram that names none, as Prometheus's own clients have them. */
const usualBuckets = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10]

type Labels = { readonly [name: string]: string }

/** One set of label values of a metric. A histogram counts in `buckets`, each value in the first one that it fits. */
interface Series {
  readonly labels: readonly string[]
  readonly buckets: number[]
  count: number
  value: number
}

/** Series by the value of one label after the other, so that no key has to be made for each request. */
interface Branch {
  below?: Map<string, Branch>
  series?: Series
}

class Recorder {
  readonly spec: MetricSpec
  readonly #bounds: readonly number[]
  readonly #series: Series[] = []
  readonly #root: Branch = {}

  constructor(spec: MetricSpec) {
    this.spec = spec
    this.#bounds = spec.type === 'histogram' ? spec.buckets ?? usualBuckets : []
    // Without labels there is a value from the start, and scrapers see it begin at zero.
    if (spec.labels.length === 0) this.#of({})
  }

  #of(labels: Labels): Series {
    const { labels: names } = this.spec
    let branch = this.#root
    for (const name of names) {
      const value = labels[name] ?? ''
      const below = branch.below ??= new Map<string, Branch>()
      const known = below.get(value)
      branch = known ?? {}
      if (known === undefined) below.set(value, branch)
    }
    if (branch.series !== undefined) return branch.series
    const texts = labelTexts(Object.fromEntries(names.map((name) => [name, labels[name] ?? ''])))
    const series: Series = { labels: texts, buckets: this.#bounds.map(() => 0), count: 0, value: 0 }
    branch.series = series
    this.#series.push(series)
    return series
  }

  add(labels: Labels, amount: number): void {
    assert(amount >= 0, 'a counter only grows')
    this.#of(labels).value += amount
  }

  set(labels: Labels, value: number): void {
    this.#of(labels).value = value
  }

  observe(labels: Labels, value: number): void {
    const series = this.#of(labels)
    const at = this.#bounds.findIndex((bound) => value <= bound)
    if (at !== -1) series.buckets[at] = (series.buckets[at] ?? 0) + 1
    series.count++
    series.value += value
  }

  text(): string {
    const { name, help, type } = this.spec
    const lines = this.#series.flatMap((series) => (type === 'histogram' ? this.#histogramLines(series) : [sampleLine(name, series.labels, series.value)]))
    return [...headLines(name, type, help), ...lines].join('\n')
  }

  #histogramLines({ labels, buckets, count, value }: Series): readonly string[] {
    const { name } = this.spec
    let sum = 0
    const below = this.#bounds.map((bound, at) => sampleLine(`${name}_bucket`, [`le="${bound}"`, ...labels], sum += buckets[at] ?? 0))
    return [...below, sampleLine(`${name}_bucket`, ['le="+Inf"', ...labels], count), sampleLine(`${name}_sum`, labels, value), sampleLine(`${name}_count`, labels, count)]
  }
}

/** Makes the daemon's metrics; `text()` is what /metrics answers. */
export function createMetrics(): Metrics {
  const made = new Map<string, Recorder>()
  const readers: Parameters<Metrics['lookUp']>[0][] = []
  const once = (spec: MetricSpec): Recorder => {
    const recorder = made.get(spec.name) ?? new Recorder(spec)
    made.set(spec.name, recorder)
    assert(recorder.spec.type === spec.type, `metric ${spec.name} is declared with two types`)
    return recorder
  }
  return {
    counter: (spec) => {
      const recorder = once(spec)
      return { add: (labels, amount = 1) => recorder.add(labels, amount) }
    },
    gauge: (spec) => {
      const recorder = once(spec)
      return { set: (labels, value) => recorder.set(labels, value) }
    },
    histogram: (spec) => {
      const recorder = once(spec)
      return { observe: (labels, value) => recorder.observe(labels, value) }
    },
    lookUp: (read) => void readers.push(read),
    text: async () => {
      const found = (await Promise.all(readers.map((read) => read()))).flat()
      return `${[...made.values()].map((recorder) => recorder.text()).join('\n\n')}\n\n${expositionText(found)}`
    },
  }
}
