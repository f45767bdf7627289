// The YAML of an object as the page shows it.
import { deepEqual, equal } from 'node:assert/strict'
import { dump } from 'js-yaml'
import { readable, withoutValues } from '../../../node/dashboard/for-people.ts'

describe('dashboard / for people', () => {
  it('leaves out what only machines read, and nothing else', () => {
    const applied = { 'kubectl.kubernetes.io/last-applied-configuration': '{"apiVersion":"v1"}\n' }
    const object = (annotations: object, managed: object): string =>
      dump(
        {
          apiVersion: 'v1',
          metadata: { annotations: { a: '1', ...annotations, z: 'two\nlines\n' }, ...managed, name: 'web' },
          spec: { replicas: 1 },
        },
        { lineWidth: -1 },
      )
    equal(
      readable(object(applied, { managedFields: [{ manager: 'kubectl', fieldsV1: { 'f:spec': {} } }] })),
      object({}, {}),
    )
  })

  it('leaves no heading of annotations behind when none is left', () => {
    const metadata = { annotations: { 'kubectl.kubernetes.io/last-applied-configuration': '{}\n' }, name: 'web' }
    equal(readable(dump({ metadata })), dump({ metadata: { name: 'web' } }))
  })

  it('a Secret keeps its keys, and loses its values wherever they stand', () => {
    const annotations = {
      'kapp.k14s.io/original': 'x',
      plain: 'it is hunter2',
      encoded: 'aHVudGVyMg==',
      older: '{"data": {"password": "b2xk"}}',
      replicas: '1',
    }
    const { data, metadata } = withoutValues({
      metadata: { name: 'db', uid: 'u', resourceVersion: '1', annotations },
      data: { password: 'aHVudGVyMg==', count: 'MQ==' },
    })
    deepEqual(data, { password: '(hidden)', count: '(hidden)' })
    deepEqual(Object.values(metadata.annotations ?? {}), ['(hidden)', '(hidden)', '(hidden)', '(hidden)', '1'])
  })
})
