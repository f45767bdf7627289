// The labels under which requests are counted.
import { deepEqual } from 'node:assert/strict'
import { labelsOf } from '../../../../node/apiserver/http/request-metrics.ts'
import { requestInfo } from '../../../../node/apiserver/request-info.ts'

const labels = (method: string, path: string, isServed = true): string => {
  const { verb, group, version, resource, subresource, scope } = labelsOf(
    requestInfo(method, path, new URLSearchParams()),
    isServed,
  )
  return [verb, group, version, resource, subresource, scope].join(' ')
}

describe('apiserver / http / request metrics', () => {
  it('are those of the reference', () => {
    deepEqual(
      [
        labels('GET', '/api/v1/pods'),
        labels('GET', '/api/v1/namespaces/a/pods'),
        labels('GET', '/api/v1/namespaces/a/pods/b/log'),
        labels('POST', '/apis/apps/v1/namespaces/a/deployments'),
        labels('PUT', '/apis/apps/v1/namespaces/a/deployments/b'),
        labels('DELETE', '/api/v1/namespaces/a/pods'),
        labels('GET', '/healthz'),
      ],
      [
        'LIST  v1 pods  cluster',
        'LIST  v1 pods  namespace',
        'GET  v1 pods log resource',
        'POST apps v1 deployments  resource',
        'PUT apps v1 deployments  resource',
        'DELETECOLLECTION  v1 pods  namespace',
        'GET     ',
      ],
    )
  })
  it('have no names that a client has made up', () => {
    deepEqual(
      [
        labels('GET', '/apis/made.up/v9/things/one/part', false),
        labels('BREW', '/api/v1/namespaces/a/coffee/b', false),
      ],
      ['GET     resource', 'other     resource'],
    )
  })
})
