// Says how two answers to one request differ, each difference on its own, so that equal ones can be counted together.
// Pure.
import { isEqual, objectsIn, stringIn, withFields } from '../../node/objects/access.ts'
import { isObject } from '../../node/objects/encoding.ts'
import type { Json, JsonObject } from '../../node/objects/json.ts'
import { pathText } from './changes.ts'
import type { Path } from './changes.ts'
import type { Answer } from './server.ts'

/** In the first two the verdicts differ. */
export type DifferenceSort =
  | 'accepted'
  | 'refused'
  | 'code'
  | 'cause'
  | 'repeated'
  | 'order'
  | 'message'
  | 'object'
  | 'warning'

/** One thing in which Shoal's answer is not the real server's. */
export interface Difference {
  /** `accepted`: Shoal accepts what the real server refuses; `refused`: the reverse. */
  readonly sort: DifferenceSort
  /** The field of the object or of the cause; empty if it is about the whole. */
  readonly where: string
  /** Empty where that side has nothing. */
  readonly real: string
  readonly ours: string
}

/** Whether one server accepts and the other refuses. */
export const isOfVerdict = ({ sort }: Difference): boolean => sort === 'accepted' || sort === 'refused'

const shown = (value: Json | undefined): string => (value === undefined ? '' : JSON.stringify(value))

/** The places at which two values differ. */
export function valueDifferences(
  real: Json | undefined,
  ours: Json | undefined,
  path: Path = [],
): readonly Difference[] {
  if (isEqual(real, ours)) return []
  if (isObject(real) && isObject(ours)) {
    return Object.keys({ ...real, ...ours }).flatMap((name) =>
      valueDifferences(real[name], ours[name], [...path, name]),
    )
  }
  if (Array.isArray(real) && Array.isArray(ours) && real.length === ours.length) {
    return real.flatMap((item: Json, at) => valueDifferences(item, ours[at], [...path, at]))
  }
  return [{ sort: 'object', where: pathText(path), real: shown(real), ours: shown(ours) }]
}

/** Managers by their names: their order follows the clock. */
function withNamedManagers(object: JsonObject): JsonObject {
  const { metadata } = object
  if (!isObject(metadata) || !Array.isArray(metadata['managedFields'])) return object
  const nameOf = (entry: JsonObject): string =>
    [entry['manager'], entry['subresource']].filter((part) => typeof part === 'string').join('/')
  const managedFields = Object.fromEntries(objectsIn(metadata, 'managedFields').map((entry) => [nameOf(entry), entry]))
  return withFields(object, { metadata: { ...metadata, managedFields } })
}

/** What is left of a list when each of the others has taken one equal item away. */
function without<T>(items: readonly T[], others: readonly T[]): readonly T[] {
  return others.reduce((left, other) => {
    const at = left.findIndex((item) => isEqual(item, other))
    return at < 0 ? left : left.toSpliced(at, 1)
  }, items)
}

const allCausesOf = ({ body }: Answer): readonly JsonObject[] => objectsIn(body, 'details', 'causes')
const causesOf = (answer: Answer): readonly JsonObject[] =>
  allCausesOf(answer).filter((cause, at, all) => all.findIndex((other) => isEqual(other, cause)) === at)
const messageOf = ({ body }: Answer): string => stringIn(body, 'message') || stringIn(body, 'text')

function causeDifferences(real: readonly JsonObject[], ours: readonly JsonObject[]): readonly Difference[] {
  const extra = [...without(ours, real)]
  const difference = (wanted: JsonObject | undefined, got: JsonObject | undefined): Difference => ({
    sort: 'cause',
    where: stringIn(wanted ?? got, 'field'),
    real: stringIn(wanted, 'message'),
    ours: stringIn(got, 'message'),
  })
  const lacking = without(real, ours).map((cause) => {
    const at = extra.findIndex(({ field }) => field === cause['field'])
    return difference(cause, at < 0 ? undefined : extra.splice(at, 1)[0])
  })
  return [...lacking, ...extra.map((cause) => difference(undefined, cause))]
}

function refusalDifferences(real: Answer, ours: Answer): readonly Difference[] {
  if (real.code !== ours.code)
    return [
      { sort: 'code', where: '', real: `${real.code} ${messageOf(real)}`, ours: `${ours.code} ${messageOf(ours)}` },
    ]
  const ofCauses = causeDifferences(causesOf(real), causesOf(ours))
  if (ofCauses.length > 0) return ofCauses
  const fields = (answer: Answer): string =>
    causesOf(answer)
      .map((cause) => stringIn(cause, 'field'))
      .join(', ')
  if (!isEqual(causesOf(real), causesOf(ours)))
    return [{ sort: 'order', where: '', real: fields(real), ours: fields(ours) }]
  if (messageOf(real) !== messageOf(ours))
    return [{ sort: 'message', where: '', real: messageOf(real), ours: messageOf(ours) }]
  const [wanted, got] = [allCausesOf(real).length, allCausesOf(ours).length]
  if (!isEqual(allCausesOf(real), allCausesOf(ours)))
    return [{ sort: 'repeated', where: '', real: String(wanted), ours: String(got) }]
  return valueDifferences(real.body, ours.body)
}

/** A refusal as differences of one sort: one for each cause. */
function verdictDifferences(sort: 'accepted' | 'refused', refusal: Answer): readonly Difference[] {
  const causes = causesOf(refusal).map((cause) => ({
    where: stringIn(cause, 'field'),
    text: stringIn(cause, 'message'),
  }))
  const reasons = causes.length > 0 ? causes : [{ where: '', text: `${refusal.code} ${messageOf(refusal)}` }]
  return reasons.map(({ where, text }) => ({
    sort,
    where,
    real: sort === 'accepted' ? text : '',
    ours: sort === 'accepted' ? '' : text,
  }))
}

/** None if the whole answer is the same: code, object or message and causes, and warnings. */
export function differencesOf(real: Answer, ours: Answer): readonly Difference[] {
  const isRefused = ({ code }: Answer): boolean => code >= 300
  if (isRefused(real) && !isRefused(ours)) return verdictDifferences('accepted', real)
  if (isRefused(ours) && !isRefused(real)) return verdictDifferences('refused', ours)
  const ofWarnings: readonly Difference[] = [
    ...without(real.warnings, ours.warnings).map((text) => ({
      sort: 'warning' as const,
      where: '',
      real: text,
      ours: '',
    })),
    ...without(ours.warnings, real.warnings).map((text) => ({
      sort: 'warning' as const,
      where: '',
      real: '',
      ours: text,
    })),
  ]
  if (isRefused(real)) return [...refusalDifferences(real, ours), ...ofWarnings]
  const ofCode: readonly Difference[] =
    real.code === ours.code ? [] : [{ sort: 'code', where: '', real: String(real.code), ours: String(ours.code) }]
  return [...ofCode, ...valueDifferences(withNamedManagers(real.body), withNamedManagers(ours.body)), ...ofWarnings]
}
