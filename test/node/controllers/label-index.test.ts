// Selectors are found by labels: how many are looked at does not grow with their namespace.
import { deepEqual } from 'node:assert/strict'
import { ObjectCache } from '../../../node/client/object-cache.ts'
import { selecting } from '../../../node/controllers/label-index.ts'
import type { Service } from '../../../node/objects/generated/core-v1.ts'

describe('controllers / label index', () => {
  it('finds the selectors that may match, and no others of a large namespace', () => {
    const cache = new ObjectCache<Service>()
    const informer = { cache, addIndex: cache.addIndex.bind(cache) }
    const add = (name: string, selector: { readonly [key: string]: string }, namespace = 'shop'): unknown =>
      cache.observe({ metadata: { name, namespace, resourceVersion: '1' }, spec: { selector } })
    for (let number = 0; number < 100; number++) add(`app-${number}`, { tier: 'web', app: `app-${number}` })
    add('all', {})
    add('elsewhere', { app: 'app-7' }, 'other')
    const found = selecting(informer, ({ spec }) => spec?.selector, {
      metadata: { namespace: 'shop', labels: { tier: 'web', app: 'app-7' } },
    })
    deepEqual(
      found.map(({ metadata }) => metadata.name),
      ['all', 'app-7'],
    )
  })
})
