// What an edit sends: held against the server's own merge, which must make the edited object out of it.
import { deepEqual, equal } from 'node:assert/strict'
import * as fc from 'fast-check'
import { contestedLists, mergePatch } from '../../../node/dashboard/merge-patch.ts'
import { applyMergePatch } from '../../../node/objects/patch/merge.ts'
import type { JsonObject } from '../../../node/objects/json.ts'

describe('dashboard / merge patch', () => {
  it('has what was changed, added and taken out, and nothing else', () => {
    const before = { spec: { replicas: 2, paused: true, template: { labels: { app: 'a' } } }, data: [1, 2] }
    deepEqual(mergePatch(before, { spec: { replicas: 3, template: { labels: { app: 'a', tier: 'b' } } }, data: [1] }), { spec: { replicas: 3, paused: null, template: { labels: { tier: 'b' } } }, data: [1] })
    deepEqual(mergePatch(before, structuredClone(before)), {})
  })

  it('a list that others changed since would be put back, and is named', () => {
    const of = (image: string, value: string, replicas = 2) => ({ spec: { replicas, template: { spec: { containers: [{ name: 'main', image, env: [{ name: 'A', value }] }] } } } })
    const before = of('web:1', 'old')
    const patch = mergePatch(before, of('web:1', 'new'))
    deepEqual(contestedLists(patch, before, of('web:2', 'old')), ['spec.template.spec.containers'])
    deepEqual(contestedLists(patch, before, of('web:1', 'old', 7)), [])
    deepEqual(contestedLists(mergePatch(before, of('web:1', 'old', 3)), before, of('web:2', 'old')), [])
    deepEqual(contestedLists({ rules: [] }, { rules: [{ a: 1, b: 2 }] }, { rules: [{ b: 2, a: 1 }] }), [])
    // Both have added one, or one was taken out that has grown since.
    deepEqual(contestedLists({ spec: { rules: [1] } }, {}, { spec: { rules: [2] } }), ['spec.rules'])
    deepEqual(contestedLists({ rules: null }, { rules: [1] }, { rules: [1, 2] }), ['rules'])
  })

  it('the server makes the edited object of it', async () => {
    // The same few names on both sides, so that they meet.
    const { object } = fc.letrec<{ readonly object: JsonObject; readonly value: JsonObject | string | number | readonly number[] }>((tie) => ({
      object: fc.dictionary(fc.constantFrom('a', 'b', 'c'), tie('value'), { noNullPrototype: true }),
      value: fc.oneof({ maxDepth: 3 }, fc.integer(), fc.string(), fc.array(fc.integer()), tie('object')),
    }))
    await fc.assert(fc.property(object, object, (before, after) => {
      const outcome = applyMergePatch(before, JSON.parse(JSON.stringify(mergePatch(before, after))))
      equal(outcome.ok, true)
      deepEqual(outcome.ok ? outcome.object : undefined, after)
    }))
  })
})
