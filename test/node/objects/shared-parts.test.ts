// What two versions of an object share: all that is equal, and nothing that is not.
import { deepEqual, equal, notEqual } from 'node:assert/strict'
import * as fc from 'fast-check'
import type { Json, JsonObject } from '../../../node/objects/json.ts'
import { objectWithPartsOf, withPartsOf } from '../../../node/objects/shared-parts.ts'

const parsed = (text: string): JsonObject => JSON.parse(text)

describe('objects / shared parts', () => {
  it('takes what is the same from the version before', () => {
    const before = parsed(
      '{"metadata":{"name":"a","labels":{"turn":"1"}},"spec":{"containers":[{"name":"web"},{"name":"side"}]}}',
    )
    const after = objectWithPartsOf(
      before,
      parsed('{"metadata":{"name":"a","labels":{"turn":"2"}},"spec":{"containers":[{"name":"web"},{"name":"side"}]}}'),
    )
    deepEqual(
      after,
      parsed('{"metadata":{"name":"a","labels":{"turn":"2"}},"spec":{"containers":[{"name":"web"},{"name":"side"}]}}'),
    )
    equal(after['spec'], before['spec'])
    notEqual(after['metadata'], before['metadata'])
    equal(objectWithPartsOf(before, parsed(JSON.stringify(before))), before)
  })

  it('changes no value, whatever was there before', async () => {
    const json = fc.jsonValue({ maxDepth: 4 }).map((value): Json => JSON.parse(JSON.stringify(value)))
    await fc.assert(
      fc.property(json, json, (before, value) => {
        const text = [JSON.stringify(before), JSON.stringify(value)]
        deepEqual(withPartsOf(before, value), value)
        deepEqual([JSON.stringify(before), JSON.stringify(value)], text)
      }),
    )
    const inherited = parsed('{"__proto__":{}}')
    deepEqual(withPartsOf({ a: {} }, inherited), inherited)
  })
})
