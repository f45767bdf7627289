// Which schemas a custom resource may have; most rules are compared with recorded answers in test/node/apiserver/facts.
import { deepEqual } from 'node:assert/strict'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { checkSchema } from '../../../../node/resources/custom/schema-checks.ts'
import { FieldErrors } from '../../../../node/resources/field-errors.ts'

describe('resources / custom / schema checks', () => {
  const wrong = (size: JsonObject): readonly string[] => {
    const errors = new FieldErrors()
    checkSchema(errors, { type: 'object', properties: { size } }, 's', false)
    return errors.list().map(({ field, type }) => `${field} ${type}`)
  }

  it('a number or text may have a type as well, as the sizes of volume snapshots do', () => {
    deepEqual(wrong({ 'x-kubernetes-int-or-string': true }), [])
    deepEqual(wrong({ 'x-kubernetes-int-or-string': true, type: 'string' }), [])
    deepEqual(wrong({ 'x-kubernetes-int-or-string': true, type: 'text' }), [
      's.properties[size].type FieldValueNotSupported',
    ])
    deepEqual(wrong({}), ['s.properties[size].type FieldValueRequired'])
  })
})
