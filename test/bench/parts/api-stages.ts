// The stages of `bench api`, and which of them a command line asks for. Pure.

/** In the order in which they run. */
export const stages = [
  'get',
  'create1',
  'create16',
  'create64',
  'memory',
  'patch',
  'list',
  'watch1000',
  'watch100',
  'deletion',
  'quota',
] as const

export type Stage = (typeof stages)[number]

/** The stages that `--only` names, with commas between them; without it all. Throws on an unknown one. */
export function chosenStages(only: string | undefined): readonly Stage[] {
  return (
    only?.split(',').map((name) => {
      const stage = stages.find((known) => known === name)
      if (stage === undefined) throw new Error(`--only takes some of ${stages.join(', ')}, not "${name}"`)
      return stage
    }) ?? stages
  )
}
