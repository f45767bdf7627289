// Merges the steps of a route into the annotations of one Ingress. An Ingress works in a fixed order: redirects,
// access, then path and headers. Where another order would admit other requests, the route is closed. Pure.
import { readAnnotations } from '../../../ingress/model/ingress/annotations.ts'
import type { HeaderValues, Middlewares } from '../../../ingress/model/ingress/settings.ts'
import { nginxPrefix } from '../../../ingress/model/ingress/values.ts'
import { unlessBlank, unlessEmpty } from '../names.ts'
import type { Step, Texts } from './types.ts'

/** What the steps of a route do together. */
export type Handling = Required<Pick<Step, 'annotations' | 'middlewares'>> & {
  readonly users: readonly string[] | undefined
}

const asksServer = ({ annotations = {} }: Step): boolean => `${nginxPrefix}auth-url` in annotations
const hasUsers = ({ users }: Step): boolean => users !== undefined
const changesPath = ({ middlewares }: Step): boolean => middlewares?.paths !== undefined
const readsPath = (step: Step): boolean => asksServer(step) || step.middlewares?.redirects !== undefined

/** Whether a step keeps some clients out. */
export const isGuard = (step: Step): boolean =>
  asksServer(step) || hasUsers(step) || step.middlewares?.allowlists !== undefined

/** Names of headers have no case, and the last value counts. */
function mergedHeaders(all: readonly (HeaderValues | undefined)[]): HeaderValues | undefined {
  const entries = all.flatMap((headers) => Object.entries(headers ?? {}))
  return unlessBlank(Object.fromEntries(new Map(entries.map((entry) => [entry[0].toLowerCase(), entry])).values()))
}

/** See the head of this file. */
export function handlingOf(steps: readonly Step[]): Handling {
  const all = steps.flatMap(({ middlewares }) => middlewares ?? [])
  const middlewares: Middlewares = {
    ...all.reduce((merged, one) => ({ ...merged, ...one }), {}),
    allowlists: unlessEmpty(all.flatMap(({ allowlists = [] }) => allowlists)),
    redirects: unlessEmpty(all.flatMap(({ redirects = [] }) => redirects)),
    paths: unlessEmpty(all.flatMap(({ paths = [] }) => paths)),
    requestHeaders: mergedHeaders(all.map(({ requestHeaders }) => requestHeaders)),
    // A response passes the middlewares backwards.
    responseHeaders: mergedHeaders(all.map(({ responseHeaders }) => responseHeaders).toReversed()),
  }
  const annotations: Texts = Object.fromEntries(steps.flatMap((step) => Object.entries(step.annotations ?? {})))
  return { annotations, middlewares, users: steps.find(hasUsers)?.users }
}

function clashOf(earlier: Step, later: Step): string | undefined {
  if (changesPath(earlier) && readsPath(later))
    return `${later.name} would see the path before ${earlier.name} changes it. List ${later.name} first`
  const differs = Object.entries(earlier.annotations ?? {}).some(
    ([key, value]) => key.startsWith(nginxPrefix) && (later.annotations?.[key] ?? value) !== value,
  )
  const isTwice = differs || (hasUsers(earlier) && hasUsers(later))
  const remedy = 'Remove one, which also removes any protection that it gives'
  return isTwice ? `${earlier.name} and ${later.name} are of one kind, and a route can have one. ${remedy}` : undefined
}

/** Why a route with these steps is closed, and what to do. */
export function faultOf(steps: readonly Step[]): string | undefined {
  const own = steps.flatMap(({ fault }) => fault ?? [])
  const clashes = steps.flatMap((later, at) => steps.slice(0, at).flatMap((earlier) => clashOf(earlier, later) ?? []))
  const refused = steps.flatMap(({ name, annotations }) =>
    readAnnotations({ metadata: { annotations } }, [])
      .objections.filter(({ closes }) => closes !== 'nothing')
      .map(({ annotation, why }) => `in ${name}, the value for ${annotation.replace(nginxPrefix, '')} ${why}`),
  )
  return [...own, ...clashes, ...refused][0]
}
