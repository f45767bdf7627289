// Which branch of a choice is reported when none fits.
import { deepEqual } from 'node:assert/strict'
import { readSchema } from '../../../../node/resources/custom/schema.ts'
import { validateSchema } from '../../../../node/resources/custom/validate.ts'
import { FieldErrors } from '../../../../node/resources/field-errors.ts'

const branches = [
  { properties: { by: { enum: ['number'] }, at: { anyOf: [{ format: 'ipv4' }, { format: 'ipv6' }] } } },
  { properties: { by: { not: { enum: ['number'] } } } },
]

describe('resources / custom / validate', () => {
  for (const choice of ['oneOf', 'anyOf']) {
    it(`${choice} reports the branch that checks most of the value, in either order`, () => {
      for (const order of [branches, branches.toReversed()]) {
        const errors = new FieldErrors()
        validateSchema(
          errors,
          { value: { by: 'number', at: 'nowhere' }, path: 'bell' },
          readSchema({ [choice]: order }),
        )
        const details = errors.list().flatMap(({ field, detail }) => (field === 'bell.at' ? detail : []))
        deepEqual(details, ['Invalid value: "nowhere": bell.at in body must be of type ipv4: "nowhere"'])
      }
    })
  }
})
