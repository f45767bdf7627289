// Changes as the command shows them: names instead of keys, and fields without what is in Secrets. Pure.
import { timestamp } from '../base/clock.ts'
import type { ChangedObject, ChangeView, FieldChange, UndoLeft, UndoStep } from '../base/control.ts'
import { stringIn } from '../objects/access.ts'
import type { JsonObject } from '../objects/json.ts'
import type { FieldDifference } from '../objects/patch/take-back.ts'
import { kindOf } from '../objects/returning/as-new.ts'
import type { Author } from '../store/journal/author.ts'
import type { Change } from './groups.ts'
import { placeOf, type KindTable } from './kinds.ts'
import type { Comeback } from './undo-plan.ts'

/** The program behind a change: `kubectl apply`, or its name without version and system. */
export function programOf({ command, agent, user }: Author): string {
  if (command !== undefined) return command
  if (user.endsWith(':shoal-dashboard')) return 'dashboard'
  return agent.split(/[/ ]/, 1)[0] ?? ''
}

/** Values of Secrets are nobody's matter who only wants to know what was changed. */
export function shownFields(object: JsonObject, fields: readonly FieldDifference[]): readonly FieldChange[] {
  const isSecret = kindOf(object) === '/Secret'
  return fields.map(({ path, before, after }) => {
    const isHidden = isSecret && /^\.(data|stringData)\b|last-applied/.test(path)
    return isHidden
      ? { path: path.slice(1), hidden: true }
      : { path: path.slice(1), ...(before === undefined ? {} : { before }), ...(after === undefined ? {} : { after }) }
  })
}

/** A change with its objects; `fieldsOf` has the fields of those of which they are wanted. */
export function shownChange(
  change: Change,
  kinds: KindTable,
  wants: (key: string) => boolean,
  fieldsOf: (key: string) => readonly FieldChange[] | undefined = () => undefined,
): ChangeView {
  const objects = change.objects
    .filter(({ key }) => wants(key))
    .map(({ key, verb, follows }): ChangedObject => {
      const place = placeOf(key)
      const fields = fieldsOf(key)
      return {
        verb,
        kind: kinds.of(place).kind,
        namespace: place.namespace,
        name: place.name,
        follows,
        ...(fields === undefined ? {} : { fields }),
      }
    })
  return {
    id: change.id,
    time: timestamp(change.firstMs),
    user: change.by?.user ?? '',
    by: change.by === undefined ? '' : programOf(change.by),
    objects,
  }
}

const named = (object: JsonObject): Pick<UndoStep, 'kind' | 'namespace' | 'name'> => ({
  kind: stringIn(object, 'kind'),
  namespace: stringIn(object, 'metadata', 'namespace'),
  name: stringIn(object, 'metadata', 'name'),
})

/** A step of an undo, before it is done or after. */
export const shownStep = (
  verb: UndoStep['verb'],
  object: JsonObject,
  more: Pick<UndoStep, 'note' | 'error' | 'fields'> = {},
): UndoStep => ({ verb, ...named(object), ...more })

/** The return of an object, or of a claim's data into the claim that has its name now. */
export const shownComeback = ({ object, note, successor }: Comeback): UndoStep =>
  shownStep(successor === undefined ? 'create' : 'change', object, note === undefined ? {} : { note })

/** What is not taken back. */
export const shownLeft = (object: JsonObject, why: string): UndoLeft => ({ ...named(object), why })
