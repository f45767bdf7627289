// Selectors in a SubjectAccessReview: a node may list the Pods that are selected by its own name. The answers are those
// of Kubernetes.
import { deepEqual } from 'node:assert/strict'
import { objectIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

describe('apiserver / access / reviewed selectors', () => {
  let api: ApiFixture

  before(async () => {
    api = await ApiFixture.start()
  })
  after(() => api.stop())

  async function review(fieldSelector: JsonObject | undefined): Promise<string> {
    const spec = {
      user: 'system:node:n1',
      groups: ['system:nodes'],
      resourceAttributes: { verb: 'list', resource: 'pods', fieldSelector },
    }
    const { status, text } = await api.http('POST', '/apis/authorization.k8s.io/v1/subjectaccessreviews', {
      body: JSON.stringify({ spec }),
    })
    const answer: JsonObject = JSON.parse(text)
    const { allowed, evaluationError } = objectIn(answer, 'status')
    return status === 201
      ? `${allowed === true ? 'yes' : 'no'}${evaluationError === undefined ? '' : ', ignored'}`
      : String(status)
  }

  it('are weighed, ignored if they cannot be read, and refused if they are malformed', async () => {
    const on = (operator: string, ...values: readonly string[]): JsonObject => ({
      requirements: [{ key: 'spec.nodeName', operator, values }],
    })
    const cases: readonly (readonly [JsonObject | undefined, string])[] = [
      [undefined, 'no'],
      [on('In', 'n1'), 'yes'],
      [{ rawSelector: 'spec.nodeName=n1' }, 'yes'],
      [on('In', 'n2'), 'no'],
      [on('NotIn', 'n1'), 'no'],
      [on('In', 'n1', 'n2'), 'no, ignored'],
      [on('Near'), 'no, ignored'],
      [{ rawSelector: 'a' }, 'no, ignored'],
      [{}, '422'],
      [on('In'), '422'],
      [{ ...on('In', 'n1'), rawSelector: 'a=b' }, '422'],
    ]
    deepEqual(
      await Promise.all(cases.map(([selector]) => review(selector))),
      cases.map(([, answer]) => answer),
    )
  })
})
