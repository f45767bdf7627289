// Selecting by stored bytes gives what selecting decoded objects gives, and decodes less.
import { equal } from 'node:assert/strict'
import * as fc from 'fast-check'
import { Storage } from '../../../../node/apiserver/storage.ts'
import { readListOptions, selects, storedSelector } from '../../../../node/apiserver/verbs/list-options.ts'
import { encodeObject } from '../../../../node/objects/encoding.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { restOver } from '../../../support/api/rest.ts'
import { SingleAgreed } from '../../../support/api/single-agreed.ts'

describe('apiserver / list options', () => {
  const clock = new ManualClock()
  const agreed = new SingleAgreed(clock)
  const storage = new Storage({ store: agreed.store, agreed, clock })
  const pods = restOver(storage, clock).kinds.stored('', 'pods')!
  const selectionOf = (query: Record<string, string>) => readListOptions(new URLSearchParams(query), pods).selection

  it('selects by bytes what it selects of objects, also if labels and annotations look like fields', async () => {
    const value = fc.constantFrom('', 'a', 'ab', 'b')
    const key = fc.constantFrom('name', 'nodeName', 'app', 'example.com/app')
    const texts = fc.dictionary(key, fc.oneof(value, fc.constant('"nodeName":"a"'), fc.constant('ä\\"')), {
      noNullPrototype: true,
    })
    const pod = fc.record({
      metadata: fc.record({ name: value, labels: texts, annotations: texts }),
      spec: fc.record({ nodeName: value }, { requiredKeys: [] }),
      status: fc.record({ phase: value }),
    })
    const label = fc
      .tuple(key, fc.constantFrom('=', '!=', ' in ', ' notin '), value, value)
      .map(([name, operator, one, other]) =>
        operator.includes('in') ? `${name}${operator}(${one || 'a'},${other || 'b'})` : `${name}${operator}${one}`,
      )
    const field = fc
      .tuple(fc.constantFrom('metadata.name', 'spec.nodeName', 'status.phase'), fc.constantFrom('=', '!='), value)
      .map((parts) => parts.join(''))
    await fc.assert(
      fc.property(
        pod,
        fc.array(label, { maxLength: 2 }),
        fc.array(field, { maxLength: 2 }),
        (object, labels, fields) => {
          const selection = selectionOf({ labelSelector: labels.join(), fieldSelector: fields.join() })
          equal(
            storedSelector(selection, pods, storage)({ value: encodeObject(object), revision: 1 }),
            selects(selection, pods, object),
          )
        },
      ),
      { seed: 21, numRuns: 2_000 },
    )
  })

  it('does not decode the Pods of other nodes, nor those with other labels or in another phase', () => {
    const undecodable = {
      value: Buffer.from('{"metadata":{"labels":{"app":"web"}},"spec":{"nodeName":"ant"'),
      revision: 1,
    }
    equal(storedSelector(selectionOf({ fieldSelector: 'spec.nodeName=bee' }), pods, storage)(undecodable), false)
    equal(storedSelector(selectionOf({ labelSelector: 'app=shop' }), pods, storage)(undecodable), false)
    equal(storedSelector(selectionOf({ fieldSelector: 'status.phase=Pending' }), pods, storage)(undecodable), false)
  })
})
