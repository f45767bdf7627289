// Reads Kubernetes' tables of feature gates, which say for each gate since which release it is on or off.
import type { Row } from '../facts.ts'

/** From this minor version on, the gate is on or off by default. */
interface Stage {
  readonly minor: number
  readonly isOn: boolean
}

/** 36 of `1.36`. */
export const minorOf = (release: string): number => Number(release.split('.')[1])

function stagesIn(source: string): ReadonlyMap<string, readonly Stage[]> {
  const named = new Map(
    [...source.matchAll(/^\t(\w+) +(?:featuregate\.Feature +)?= "(\w+)"/gm)].map(([, constant, name]) => [
      constant,
      name,
    ]),
  )
  const entries = source.matchAll(/^\t(?:\w+\.)?(\w+): \{\n((?:\t\t.*\n|\n)+?)\t\},/gm)
  const gates = [...entries].map(([, constant = '', body = '']): [string, Stage[]] => {
    const stages = body.matchAll(/MustParse\("1\.(\d+)"\), Default: (true|false)/g)
    return [
      named.get(constant) ?? constant,
      [...stages].map(([, minor, isOn]) => ({ minor: Number(minor), isOn: isOn === 'true' })),
    ]
  })
  return new Map(gates.filter(([, stages]) => stages.length > 0))
}

/**
 * The gates of these Go files as they stand in a release, each with the release in which it was last turned on or off.
 */
export function gateTable(sources: readonly string[], release: string): readonly Row<'gates'>[] {
  const gates = new Map(sources.flatMap((source) => [...stagesIn(source)]))
  return [...gates.keys()].sort().map((gate) => {
    const stages = (gates.get(gate) ?? []).filter(({ minor }) => minor <= minorOf(release))
    const turned = stages.findLast((stage, at) => stage.isOn !== (stages[at - 1]?.isOn ?? false))
    return { gate, on: turned?.isOn === true ? '1' : '0', changed: turned === undefined ? '' : `1.${turned.minor}` }
  })
}
