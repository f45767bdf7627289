// Values over time as lines, drawn by hand as SVG.
import { h } from 'preact'
import type { JSX } from 'preact'

/** Time in ms, then values; -1 for what is not known. */
export type Point = readonly [atMs: number, ...values: readonly number[]]

const widthPx = 300

interface CurveProps {
  readonly points: readonly Point[]
  readonly spanMs: number
  readonly nowMs: number
  /** Which numbers of a point, each with the name of its line in the style sheet. */
  readonly lines: readonly (readonly [number, string])[]
  readonly most: number
  readonly label: string
  /** A level that is worth a line. */
  readonly mark?: number
}

/** Steps, since a value holds until the next one. */
export function Curve({ points, spanMs, nowMs, lines, most, label, mark }: CurveProps): JSX.Element {
  const x = (atMs: number): string => Math.max(0, widthPx - ((nowMs - atMs) / spanMs) * widthPx).toFixed(1)
  const y = (value: number): string => (58 - (Math.min(value, most) / (most > 0 ? most : 1)) * 54).toFixed(1)
  const path = (index: number): string => {
    const known = points.filter((point) => (point[index] ?? -1) >= 0)
    return (
      known.map((point, i) => `${i === 0 ? `M${x(point[0])} ` : `H${x(point[0])}V`}${y(point[index] ?? 0)}`).join('') +
      (known.length === 0 ? '' : `H${widthPx}`)
    )
  }
  return h(
    'svg',
    { class: 'curve', viewBox: `0 0 ${widthPx} 60`, preserveAspectRatio: 'none', role: 'img', 'aria-label': label },
    mark === undefined ? undefined : h('path', { class: 'mark', d: `M0 ${y(mark)}H${widthPx}` }),
    lines.map(([index, name]) => h('path', { key: name, class: name, d: path(index) })),
  )
}
