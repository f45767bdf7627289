// One change is taken back and others stay: for the schema's lists, for maps, and for random sequences of changes.
import { deepEqual, equal } from 'node:assert/strict'
import * as fc from 'fast-check'
import type { Json, JsonObject } from '../../../../node/objects/json.ts'
import { rootShape, untyped } from '../../../../node/objects/patch/shape.ts'
import { differences, takeBack } from '../../../../node/objects/patch/take-back.ts'

const deployment = rootShape('io.k8s.api.apps.v1.Deployment')
const web = (containers: readonly JsonObject[], more: JsonObject = {}): JsonObject => ({
  spec: { template: { spec: { containers } }, ...more },
})

describe('objects / patch / take back', () => {
  it('restores what the change did and keeps what others did', () => {
    const before = web(
      [
        { name: 'web', image: 'a:1' },
        { name: 'log', image: 'l' },
      ],
      { replicas: 2 },
    )
    const after = web([{ name: 'web', image: 'a:2', args: ['x'] }], { replicas: 2 })
    const now = web(
      [
        { name: 'web', image: 'a:2', args: ['x'], tty: true },
        { name: 'more', image: 'm' },
      ],
      { replicas: 5 },
    )
    deepEqual(takeBack(before, after, now, deployment), {
      value: web(
        [
          { name: 'web', image: 'a:1', tty: true },
          { name: 'log', image: 'l' },
          { name: 'more', image: 'm' },
        ],
        { replicas: 5 },
      ),
      conflicts: [],
    })
  })

  it('names a field that somebody has changed since, and overwrites it only when told', () => {
    const [before, after, now] = ['1', '2', '3'].map((version) => web([{ name: 'web', image: `a:${version}` }]))
    const conflicts = [{ path: '.spec.template.spec.containers[name="web"].image', before: 'a:2', after: 'a:3' }]
    deepEqual(takeBack(before, after, now, deployment), { value: now, conflicts })
    deepEqual(takeBack(before, after, now, deployment, true), { value: before, conflicts })
  })

  it('takes a list as a whole where its items have no names of their own', () => {
    const list = (...values: readonly string[]): JsonObject => web([{ name: 'web', command: values }])
    deepEqual(
      takeBack(list('a'), list('b'), list('b', 'c'), deployment).conflicts.map(({ path }) => path),
      ['.spec.template.spec.containers[name="web"].command'],
    )
    const twice = web([{ name: 'web', ports: [{ containerPort: 1 }, { containerPort: 1, name: 'again' }] }])
    deepEqual(takeBack(web([{ name: 'web' }]), web([{ name: 'web', tty: true }]), twice, deployment).value, twice)
  })

  it('says what differs', () => {
    const [before, after] = [
      web([{ name: 'web', image: 'a' }], { replicas: 1 }),
      web([{ name: 'web', image: 'b' }, { name: 'log' }]),
    ]
    deepEqual(
      differences(before, after, deployment).map(({ path }) => path),
      [
        '.spec.template.spec.containers[name="web"].image',
        '.spec.template.spec.containers[name="log"]',
        '.spec.replicas',
      ],
    )
    deepEqual(differences(before, before, deployment), [])
  })

  const value: fc.Arbitrary<JsonObject> = fc.dictionary(
    fc.constantFrom('a', 'b', 'c'),
    fc.oneof(fc.integer({ min: 0, max: 3 }), fc.dictionary(fc.constantFrom('x', 'y'), fc.integer({ min: 0, max: 3 }))),
  )

  it('of a sequence of changes, newest first, leads back to the first state', async () => {
    await fc.assert(
      fc.property(fc.array(value, { minLength: 1, maxLength: 6 }), (states) => {
        let now: Json | undefined = states.at(-1)
        for (let at = states.length - 1; at > 0; at--) {
          const taken = takeBack(states[at - 1], states[at], now, untyped)
          equal(taken.conflicts.length, 0)
          now = taken.value
        }
        deepEqual(now, states[0])
      }),
      { seed: 19, numRuns: 500 },
    )
  })

  it('leaves nothing of the change but its conflicts', async () => {
    await fc.assert(
      fc.property(value, value, value, (before, after, now) => {
        const { value: taken, conflicts } = takeBack(before, after, now, untyped)
        const left = new Set(conflicts.map(({ path }) => path))
        const done = new Map(differences(before, after, untyped).map((one) => [one.path, one]))
        for (const { path, after: present } of differences(before, taken, untyped)) {
          const change = done.get(path)
          if (change !== undefined && !left.has(path))
            deepEqual(present === undefined || !deepSame(present, change.after), true, path)
        }
      }),
      { seed: 20, numRuns: 500 },
    )
  })
})

const deepSame = (left: Json | undefined, right: Json | undefined): boolean =>
  JSON.stringify(left) === JSON.stringify(right)
