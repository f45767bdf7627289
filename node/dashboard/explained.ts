// How pages get the answers of `shoal why`. The code that gives them is larger than all the rest, so no page waits for
// it.
import { useEffect, useState } from 'preact/hooks'
import type { ListName } from '../why/for-pages.ts'
import type { World } from '../why/world.ts'
import type * as explaining from './explaining.ts'
import type { Health } from './health.ts'
import type { Item, Kind } from './objects.ts'
import { notify } from './parts/asking.ts'

/** What `explain` says, live; undefined until it is known. `key` changes when `explain` does. */
export function useExplained<T>(key: string, explain: (code: typeof explaining, world: World) => T): T | undefined {
  const [known, set] = useState<{ readonly key: string; readonly answer: T } | undefined>(undefined)
  useEffect(() => {
    let stop: (() => void) | undefined
    let isLeft = false
    import('./explaining.ts').then(
      (code) => {
        if (!isLeft)
          stop = code.follow(
            (world) => explain(code, world),
            (answer) => set({ key, answer }),
          )
      },
      () => notify('The explanations did not arrive. Load the page again.', true),
    )
    return () => {
      isLeft = true
      stop?.()
    }
  }, [key])
  return known?.key === key ? known.answer : undefined
}

/** The root causes of what is broken in a list. */
export type Troubles = ReadonlyMap<string, string> | undefined

/** Those of one list in a namespace, or in all. */
export const useTroubles = (list: ListName, namespace: string): Troubles =>
  useExplained(`${list} ${namespace}`, (code, world) => code.troublesOf(list, world.surveying([namespace])))

/** Why an object is broken; undefined if it is not. */
export const troubleOf = (
  troubles: Troubles,
  { kind }: Kind,
  { metadata: { namespace = '', name } }: Item,
): string | undefined => troubles?.get(`${kind}/${namespace}/${name}`)

/** States whose name is still true of something that is stuck in them. */
const stuckWords = new Set([
  'Pending',
  'Unschedulable',
  'ContainerCreating',
  'PodInitializing',
  'Not ready',
  'Deleting',
  'Terminating',
])

/** The state of an object that is known to be broken, whatever it says of itself. */
export function failing(own: Health | undefined): Health {
  const isTrue = own !== undefined && (own.tone === 'bad' || stuckWords.has(own.word))
  // A claim whose copy is overdue serves its Pods all the same.
  const otherwise = own?.word === 'Bound' ? 'In trouble' : 'Failing'
  return { tone: 'bad', word: isTrue ? own.word : otherwise }
}

/** What an object says of itself, unless it has a trouble. */
export const judged = (own: Health, trouble: string | undefined): Health => (trouble === undefined ? own : failing(own))
