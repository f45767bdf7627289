// The text in which scrapers read metrics, family by family. For whoever answers such texts: telemetry for all that is
// recorded, and others for what they look up only when somebody asks. Pure.
// Source: Prometheus documentation, Exposition formats, Text-based format 0.0.4.

/** The type of an answer in this format. */
export const expositionType = 'text/plain; version=0.0.4; charset=utf-8'

export type LabelSet = { readonly [name: string]: string }

/** One value of a metric. */
export interface Sample {
  /** Added to the name for the parts of a histogram, such as `_bucket`. */
  readonly suffix?: string
  readonly labels: LabelSet
  readonly value: number
  /** When it was measured; scrapers take their own time without it. */
  readonly atMs?: number | undefined
}

/** A metric with all its values. */
export interface Family {
  readonly name: string
  readonly type: 'counter' | 'gauge' | 'histogram'
  readonly help: string
  readonly samples: readonly Sample[]
}

const escaped = (text: string): string => text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')
const numberText = (value: number): string =>
  Number.isFinite(value) || Number.isNaN(value) ? String(value) : value > 0 ? '+Inf' : '-Inf'

/** Labels, each as it stands between the braces. */
export const labelTexts = (labels: LabelSet): readonly string[] =>
  Object.entries(labels).map(([name, value]) => `${name}="${escaped(value).replaceAll('"', '\\"')}"`)

/** The line of one value. */
export const sampleLine = (name: string, labels: readonly string[], value: number, atMs?: number): string =>
  `${name}${labels.length === 0 ? '' : `{${labels.join(',')}}`} ${numberText(value)}${atMs === undefined ? '' : ` ${atMs}`}`

/** The lines before the values of a metric. */
export const headLines = (name: string, type: string, help: string): readonly string[] => [
  `# HELP ${name} ${escaped(help)}`,
  `# TYPE ${name} ${type}`,
]

/** The text of these metrics. */
export function expositionText(families: readonly Family[]): string {
  const lines = families.flatMap(({ name, type, help, samples }) => [
    ...headLines(name, type, help),
    ...samples.map(({ suffix = '', labels, value, atMs }) =>
      sampleLine(name + suffix, labelTexts(labels), value, atMs),
    ),
  ])
  return `${lines.join('\n')}\n`
}
