// The comparison itself: it reaches every field, and misses no way in which two answers can differ.
import { deepEqual, ok } from 'node:assert/strict'
import type { JsonObject } from '../../node/objects/json.ts'
import { changed, pathText, planChanges } from './changes.ts'
import { differencesOf } from './differences.ts'
import { tally } from './report.ts'
import { Schema } from './schema.ts'
import type { Answer } from './server.ts'

const definitions = {
  Thing: { properties: { spec: { $ref: '#/Spec' } } },
  Spec: { properties: { size: { type: 'integer' }, parts: { type: 'array', items: { $ref: '#/Part' } } } },
  Part: {
    required: ['name'],
    properties: {
      name: { type: 'string' },
      colour: { type: 'string', enum: ['red', 'green'] },
      inner: { $ref: '#/Part' },
    },
  },
}

const accepted = (body: JsonObject, ...warnings: string[]): Answer => ({ code: 201, body, warnings })
const refused = (...fields: string[]): Answer => ({
  code: 422,
  body: { message: 'invalid', details: { causes: fields.map((field) => ({ field, message: 'Required value' })) } },
  warnings: [],
})

describe('compare', () => {
  it('puts in the fields that a shape lacks, with what must be around them', () => {
    const object = { spec: { size: 1 } }
    const [changes = []] = planChanges([{ kind: 'Thing', schema: new Schema({ $ref: 'Thing' }, definitions), object }])
    const paths = [
      '',
      'spec',
      'spec.size',
      'spec.parts',
      'spec.parts[0]',
      'spec.parts[0].name',
      'spec.parts[0].colour',
      'spec.parts[0].inner',
    ]
    deepEqual([...new Set(changes.map(({ path }) => pathText(path)))], paths)
    const green = changes.find(({ value }) => value === 'green')
    ok(green !== undefined)
    deepEqual(changed(object, green), { spec: { size: 1, parts: [{ name: 'sample', colour: 'green' }] } })
  })

  const pairs: readonly (readonly [string, Answer, Answer])[] = [
    ['accepted', refused('a'), accepted({})],
    ['refused', accepted({}), refused('a')],
    ['code', refused('a'), { ...refused('a'), code: 400 }],
    ['cause', refused('a', 'b'), refused('a')],
    ['order', refused('a', 'b'), refused('b', 'a')],
    ['repeated', refused('a', 'a'), refused('a')],
    ['message', refused(), { ...refused(), body: { message: 'other' } }],
    ['object', accepted({ a: [] }), accepted({ a: null })],
    ['warning', accepted({}, 'old'), accepted({})],
  ]
  for (const [sort, real, ours] of pairs) {
    it(`finds a difference of the sort ${sort}`, () => {
      deepEqual(
        differencesOf(real, ours).map((difference) => difference.sort),
        [sort],
      )
      deepEqual(differencesOf(real, real), [])
    })
  }

  it('excuses what is newer or meant, and counts what is unmended', () => {
    const { strict, sameRelease, explained, unexplained } = tally(
      pairs.map(([id, real, ours]) => ({ id, differences: differencesOf(real, ours) })),
      [
        { because: 'newer', reason: '', sorts: ['accepted'] },
        { because: 'meant', reason: '', sorts: ['warning'] },
        { because: 'unmended', reason: '', sorts: ['refused'] },
      ],
    )
    deepEqual(
      [strict, sameRelease, explained],
      [
        { verdict: 7, whole: 0 },
        { verdict: 8, whole: 1 },
        { verdict: 8, whole: 2 },
      ],
    )
    deepEqual(
      unexplained.map(({ id }) => id),
      ['code', 'cause', 'order', 'repeated', 'message', 'object'],
    )
  })
})
