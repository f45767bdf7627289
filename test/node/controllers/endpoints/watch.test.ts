// Which Services hear of a change, and which Pods a Service has: the same as if all were compared, and without
// comparing all.
import { deepEqual, ok } from 'node:assert/strict'
import * as fc from 'fast-check'
import type { ChangeListener } from '../../../../node/client/informer.ts'
import { type Change, keyOf, ObjectCache } from '../../../../node/client/object-cache.ts'
import type { ApiObject } from '../../../../node/client/types.ts'
import { type Followed, podsOfService, watchServicesAndPods } from '../../../../node/controllers/endpoints/watch.ts'
import type { Pod, Service } from '../../../../node/objects/generated/core-v1.ts'

type Labels = { readonly [key: string]: string }

/** An informer of which the test is the API. */
class Told<T extends ApiObject> implements Followed<T> {
  readonly cache = new ObjectCache<T>()
  readonly #listeners = new Set<ChangeListener<T>>()

  addIndex(name: string, of: (object: T) => readonly string[]): void {
    this.cache.addIndex(name, of)
  }

  onChange(listener: ChangeListener<T>): () => void {
    this.#listeners.add(listener)
    for (const object of this.cache.list()) listener({ kind: 'added', object, previous: undefined })
    return () => this.#listeners.delete(listener)
  }

  tell(object: T): void {
    const change: Change<T> | undefined = this.cache.observe(object)
    if (change !== undefined) for (const listener of this.#listeners) listener(change)
  }
}

let version = 0
const service = (namespace: string, name: string, selector: Labels): Service => ({
  metadata: { namespace, name, resourceVersion: String(++version) },
  spec: { selector },
})
const pod = (namespace: string, name: string, labels: Labels): Pod => ({
  metadata: { namespace, name, labels, resourceVersion: String(++version) },
})

describe('controllers / endpoints / watch', () => {
  const matches = (selector: Labels, labels: Labels): boolean =>
    Object.keys(selector).length > 0 && Object.entries(selector).every(([key, value]) => labels[key] === value)

  it('finds by labels what comparing everything finds', async () => {
    const namespace = fc.constantFrom('a', 'b')
    const labels = fc.dictionary(fc.constantFrom('app', 'tier', 'part'), fc.constantFrom('x', 'y', 'long'))
    await fc.assert(
      fc.property(
        fc.array(fc.tuple(namespace, labels), { maxLength: 8 }),
        fc.array(fc.tuple(namespace, labels, labels), { maxLength: 8 }),
        (selectors, podLabels) => {
          const [services, pods] = [new Told<Service>(), new Told<Pod>()]
          selectors.forEach(([where, selector], at) => services.tell(service(where, `s${at}`, selector)))
          const told = new Set<string>()
          const end = watchServicesAndPods(services, pods, { add: (key) => told.add(key), addAfter: () => undefined })
          const selecting = (where: string, ...those: readonly Labels[]): readonly string[] =>
            selectors.flatMap(([namespaceOf, selector], at) =>
              namespaceOf === where && those.some((one) => matches(selector, one)) ? [`${where}/s${at}`] : [],
            )
          podLabels.forEach(([where, before, after], at) => {
            told.clear()
            pods.tell(pod(where, `p${at}`, before))
            deepEqual([...told].sort(), selecting(where, before))
            told.clear()
            pods.tell(pod(where, `p${at}`, after))
            deepEqual([...told].sort(), selecting(where, before, after))
          })
          for (const one of services.cache.list()) {
            const expected = podLabels.flatMap(([where, , now], at) =>
              where === one.metadata.namespace && matches(one.spec?.selector ?? {}, now) ? [`${where}/p${at}`] : [],
            )
            deepEqual(podsOfService(one, pods).map(keyOf).sort(), expected)
          }
          end()
        },
      ),
      { seed: 5, numRuns: 200 },
    )
  })

  it('begins with every Service, and compares no Pod with more than those that may select it', () => {
    const [services, pods] = [new Told<Service>(), new Told<Pod>()]
    let looks = 0
    const counted = (app: string): Labels =>
      new Proxy({ part: 'web', app }, { ownKeys: (labels) => (looks++, Reflect.ownKeys(labels)) })
    const count = 500
    for (let at = 0; at < count; at++) {
      services.tell(service('n', `s${at}`, counted(`application-${at}`)))
      pods.tell(pod('n', `p${at}`, { part: 'web', app: `application-${at}` }))
    }
    const told: string[] = []
    watchServicesAndPods(services, pods, { add: (key) => told.push(key), addAfter: () => undefined })
    deepEqual(told.length, count)
    for (let at = 0; at < count; at++) pods.tell(pod('n', `p${at}`, { part: 'web', app: `application-${at}` }))
    ok(looks < count * 10, `${looks} looks at selectors for ${count} Pods and Services`)
  })
})
