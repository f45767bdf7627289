// The stages of `bench api`, and which of them a command line asks for. Pure.

/** In the order in which they run. */
export const stages = ['get', 'create1', 'create16', 'create64', 'memory', 'patch', 'list', 'watch1000', 'watch100', 'deletion', 'quota'] as const

export type Stage = (typeof stages)[number]

/** Takes `--only STAGE,STAGE` out of a benchmark's arguments; without it all stages run. Throws on an unknown one. */
export function chosenStages(words: readonly string[]): { readonly only: readonly Stage[]; readonly others: readonly string[] } {
  const split = words.flatMap((word) => (word.startsWith('--only=') ? ['--only', word.slice('--only='.length)] : [word]))
  const at = split.indexOf('--only')
  if (at === -1) return { only: stages, others: words }
  const only = (split[at + 1] ?? '').split(',').map((name) => {
    const stage = stages.find((known) => known === name)
    if (stage === undefined) throw new Error(`--only takes some of ${stages.join(', ')}, not "${name}"`)
    return stage
  })
  return { only, others: split.toSpliced(at, 2) }
}
