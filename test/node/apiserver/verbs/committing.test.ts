// How large an object may become, and that one which is too large already can still lose what holds its deletion.
import { equal, throws } from 'node:assert/strict'
import { completed } from '../../../../node/apiserver/verbs/committing.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { configMaps } from '../../../../node/resources/config-map.ts'

const finalizers = (count: number): readonly string[] => Array.from({ length: count }, (_, at) => `a.b/${at}`)
const object = (metadata: JsonObject, data: JsonObject = {}): JsonObject => ({
  metadata: { name: 'x', ...metadata },
  data,
})

describe('apiserver / verbs / committing', () => {
  it('refuses an object of too many values or bytes, and counts no owners of fields', () => {
    throws(() => completed(configMaps, object({ finalizers: finalizers(200_001) })), /limit is 200000 values/)
    throws(() => completed(configMaps, object({}, { a: 'x'.repeat(4_100_000) })), /limit is 4063232$/)
    completed(
      configMaps,
      object({
        finalizers: finalizers(150_000),
        managedFields: [{ fieldsV1: Object.fromEntries(finalizers(150_000).map((name) => [`v:${name}`, {}])) }],
      }),
    )
  })

  it('changes what was stored before there was a limit', () => {
    const old = object({ finalizers: finalizers(250_000) })
    equal(completed(configMaps, object({ finalizers: finalizers(249_999) }), old).data !== undefined, true)
  })
})
