// What the dashboard asks of the explanations. Browsers get this file, with all that it imports, as one module. Pure.
import { type Answer, type Cause, isWell, severityOf, rootCause, type Subject } from './answer.ts'
import { whyClaim } from './claim.ts'
import { kinds } from './kinds.ts'
import { whyService } from './service.ts'
import { answersOf, checkEach, checkWorkloads, whyEachPod } from './troubles.ts'
import type { World } from './world.ts'

export { claimDataOf, volumeRows } from './claim-data.ts'
export { fullResource } from './kinds.ts'
export { whyAll } from './namespace.ts'
export { sitesIn } from './sites.ts'
export { why } from './subjects.ts'
export { World } from './world.ts'

/** The answers about the rows of each list. */
const lists = {
  pods: (world: World) => whyEachPod(world.surveyed(kinds.pods), world),
  services: (world: World) => answersOf(checkEach(kinds.services, whyService, world)),
  claims: (world: World) => answersOf(checkEach(kinds.claims, whyClaim, world)),
  workloads: (world: World) => answersOf(checkWorkloads(world.surveyed(kinds.jobs), world)),
} as const

export type ListName = keyof typeof lists

/** Of the objects of a list that are broken the root cause, by `Kind/namespace/name`. */
export function troublesOf(list: ListName, world: World): ReadonlyMap<string, string> {
  const broken = lists[list](world).filter(({ causes }) => severityOf(causes) === 'broken')
  return new Map(
    broken.flatMap(({ subject, alike = [], causes }) => {
      const what = rootCause(causes)?.cause ?? ''
      return [subject, ...alike].map(
        ({ kind, namespace, name }) => [`${kind.kind}/${namespace}/${name}`, what] as const,
      )
    }),
  )
}

/** The last link of a chain of causes. */
export interface RootProblem {
  readonly subject: Subject
  readonly cause: Cause
}

function rootsOf({ subject, causes }: Answer): readonly RootProblem[] {
  return causes.flatMap((cause) => {
    if (cause.code === 'workload-stopped') return [{ subject, cause }]
    if (cause.severity === 'note' || cause.severity === 'waiting') return []
    const behind = (cause.behind ?? []).filter((answer) => !isWell(answer) || cause.code === 'service-stopped')
    const deeper = behind.flatMap(rootsOf)
    return deeper.length > 0 ? deeper : [{ subject, cause }]
  })
}

/** What needs attention: each root cause once, however many objects suffer from it. */
export function rootProblems(answers: readonly Answer[]): readonly RootProblem[] {
  const keyOf = ({ subject, cause }: RootProblem): string =>
    [subject.kind.kind, subject.namespace, subject.name, cause.cause].join('/')
  return [...new Map(answers.flatMap(rootsOf).map((problem) => [keyOf(problem), problem])).values()]
}
