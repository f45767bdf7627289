// Names the mistakes of an object that was stored under laxer definitions, by validating it against Shoal's. Pure.
import type { JsonObject } from '../../../objects/json.ts'
import { withSchemaDefaults } from '../../../resources/custom/decode.ts'
import { validateRules } from '../../../resources/custom/rules.ts'
import { readSchema } from '../../../resources/custom/schema.ts'
import { validateSchema } from '../../../resources/custom/validate.ts'
import { FieldErrors } from '../../../resources/field-errors.ts'
import { gatewaySchemas } from '../../definitions/definitions.ts'
import { invalidSpecCondition } from '../../model/gateway/names.ts'
import { type Claim, warning } from './conditions.ts'

const maxMistakes = 5
const schemas = new Map([...gatewaySchemas].map(([kind, schema]) => [kind, readSchema(schema)]))
/** Every pass asks about every object. */
const known = new WeakMap<object, readonly string[]>()

function mistakesIn(kind: string, spec: object): readonly string[] {
  const schema = schemas.get(kind)
  if (schema === undefined) return []
  const stored: JsonObject = JSON.parse(JSON.stringify({ spec }))
  const value = withSchemaDefaults(stored, schema)
  const errors = new FieldErrors()
  validateSchema(errors, { value, path: '' }, schema)
  validateRules(errors, value, undefined, schema)
  return errors.list().flatMap(({ field, detail }) => (field === '<nil>' ? [] : `${field}: ${detail}`))
}

/** The condition that lists the mistakes; none if the object is valid. */
export function invalidSpec(kind: string, { spec }: { readonly spec: object }): readonly Claim[] {
  const mistakes = known.getOrInsertComputed(spec, () => mistakesIn(kind, spec).slice(0, maxMistakes))
  const message = `It is not valid in Gateway API's standard channel. Correct ${mistakes.join('; ')}`
  return mistakes.length === 0 ? [] : warning(invalidSpecCondition, { reason: 'UnsupportedValue', message })
}
