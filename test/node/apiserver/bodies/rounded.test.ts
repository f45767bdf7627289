// A body with a whole number that may have been rounded gets a warning, whatever its writer says of validation.
import { deepEqual } from 'node:assert/strict'
import { decodeObjectBody } from '../../../../node/apiserver/bodies/body.ts'
import { roundingWarnings } from '../../../../node/apiserver/bodies/rounded.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'

const kind = { group: '', version: 'v1', kind: 'Pod', definition: 'io.k8s.api.core.v1.Pod' }
const podWith = (tolerationSeconds: number): JsonObject => ({
  spec: { tolerations: [{ key: 'a', tolerationSeconds }] },
})
const warningsOf = (value: JsonObject, known?: JsonObject): readonly string[] =>
  decodeObjectBody({ value, duplicates: [], exact: true }, kind, 'Ignore', known).warnings

describe('apiserver / bodies / rounded', () => {
  it('warns of a number beyond 2^53', () => {
    deepEqual(warningsOf(podWith(2 ** 60)), [
      'spec.tolerations[0].tolerationSeconds may have been rounded: Shoal keeps whole numbers exactly only up to 2^53',
    ])
  })

  it('is silent on the bounds in a schema, but not on its default or on other fields of that name', () => {
    const schema = { type: 'integer', minimum: -(2 ** 63), maximum: 2 ** 63 }
    const values: JsonObject[] = [schema, { ...schema, default: 2 ** 60 }, { maximum: 2 ** 60 }]
    deepEqual(
      values.map((value) => roundingWarnings(value, undefined).length),
      [0, 1, 1],
    )
  })

  it('is silent on one that is exact, or was stored before', () => {
    deepEqual([warningsOf(podWith(Number.MAX_SAFE_INTEGER)), warningsOf(podWith(2 ** 60), podWith(2 ** 60))], [[], []])
  })
})
