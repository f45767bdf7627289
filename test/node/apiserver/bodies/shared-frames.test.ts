// Watchers of the same objects get the same line, made once; whoever sees an event otherwise gets his own.
import { equal, notEqual, ok } from 'node:assert/strict'
import { SharedFrames } from '../../../../node/apiserver/bodies/shared-frames.ts'
import { Storage } from '../../../../node/apiserver/storage.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { resources } from '../../../../node/resources/registry.ts'
import { SingleAgreed } from '../../../support/api/single-agreed.ts'

describe('apiserver / bodies / shared frames', () => {
  it('are made once for all who see the same', () => {
    const clock = systemClock()
    const agreed = new SingleAgreed(clock)
    const frames = new SharedFrames({ storage: new Storage({ store: agreed.store, agreed, clock }), nowMs: () => 0 })
    const definition = resources.find(({ resource }) => resource === 'configmaps')
    ok(definition !== undefined)
    const frame = {
      kind: 'object' as const,
      type: 'MODIFIED' as const,
      bytes: new TextEncoder().encode('{"metadata":{"name":"a"}}'),
      revision: 7,
    }
    const render = (
      shown: typeof frame | (Omit<typeof frame, 'type'> & { type: 'DELETED' }),
      as: 'object' | 'Table' = 'object',
    ): Uint8Array => frames.render(definition, shown, { as, version: 'v1', format: 'json' }, 'Metadata', true)
    const line = render(frame)
    equal(
      new TextDecoder().decode(line),
      '{"type":"MODIFIED","object":{"kind":"ConfigMap","apiVersion":"v1","metadata":{"resourceVersion":"7","name":"a"}}}\n',
    )
    equal(render({ ...frame }), line)
    notEqual(render(frame, 'Table'), line)
    equal(render(frame), line)
    ok(new TextDecoder().decode(render({ ...frame, type: 'DELETED' })).startsWith('{"type":"DELETED"'))
    ok(new TextDecoder().decode(render({ ...frame, revision: 8 })).includes('"resourceVersion":"8"'))
  })
})
