// Duplicate keys of JSON text: nesting, lists, escapes, strings that look like structure.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import { duplicateFields, mayRepeatKeys } from '../../../node/objects/duplicates.ts'

describe('objects / duplicates', () => {
  it('finds them in order and in depth', () => {
    assert.deepEqual(duplicateFields('{"data":{"a":"1","a":"2"},"data":{"b":"1"},"l":[{"x":1},{"y":{"z":1,"z":2},"y":3}]}', 10), ['data.a', 'data', 'l[1].y.z', 'l[1].y'])
  })

  it('is not fooled by strings and escapes', () => {
    assert.deepEqual(duplicateFields('{"a":"{\\"a\\":1,","b":["a","a",","],"\\u0061":2}', 10), ['a'])
    assert.deepEqual(duplicateFields('{"a":{"b":1},"c":{"b":1}}', 10), [])
  })

  it('a text is scanned whenever it repeats a key, and a usual one is not', async () => {
    const name = fc.constantFrom('"a"', '"\\u0061"', '"b"', '"__proto__"', '"\\":"', '":"')
    const gap = fc.constantFrom('', ' ', '\r\n')
    const { value } = fc.letrec<{ value: string }>((tie) => ({
      value: fc.oneof({ maxDepth: 4 }, name, fc.array(tie('value'), { maxLength: 3 }).map((items) => `[${items.join()}]`),
        fc.array(fc.tuple(name, gap, tie('value')), { maxLength: 3 }).map((fields) => `{${fields.map(([key, space, inner]) => `${key}${space}:${inner}`).join()}}`)),
    }))
    await fc.assert(fc.property(value,
      (text) =>
        duplicateFields(text, 1).length === 0 || mayRepeatKeys(text, JSON.parse(text))), { seed: 1, numRuns: 2_000 })
    const usual = '{"metadata": {"name": "a"}, "spec": {"containers": [{"image": "web:1"}, {"image": "db:2"}]}}'
    assert.equal(mayRepeatKeys(usual, JSON.parse(usual)), false)
  })

  it('stops at the limit', () => {
    assert.equal(duplicateFields(`{${'"a":1,'.repeat(50)}"a":1}`, 7).length, 7)
  })
})
