// Which AuthenticationConfigurations are refused, and in which words.
import { deepEqual, ok } from 'node:assert/strict'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { readAuthentication } from '../../../../node/identity/model/authentication.ts'
import { wrongConfigurations } from '../../../support/identity/team-cases.ts'

const read = (file: JsonObject): ReturnType<typeof readAuthentication> =>
  readAuthentication(file, { ownIssuer: 'https://own', isCertificates: () => false })
const problemsOf = (file: JsonObject): string => {
  const found = read(file)
  return 'problems' in found ? found.problems.join('\n') : ''
}

const head = { apiVersion: 'apiserver.config.k8s.io/v1beta1', kind: 'AuthenticationConfiguration' }
const withOne = (url: string, extra: readonly JsonObject[] = []): JsonObject => ({
  ...head,
  jwt: [{ issuer: { url, audiences: ['a'] }, claimMappings: { username: { claim: 'sub', prefix: '' }, extra } }],
})

describe('identity / model / authentication', () => {
  it('refuses what Kubernetes refuses', () => {
    for (const [file, words] of wrongConfigurations)
      ok(problemsOf(file).includes(words), `${words}\n${problemsOf(file)}`)
  })

  it("refuses other files, wrong types, and what would pass for the cluster's own", () => {
    const cases: readonly (readonly [JsonObject, string])[] = [
      [{ ...head, kind: 'Policy' }, 'must be AuthenticationConfiguration'],
      [{ ...head, apiVersion: 'v1' }, 'must be apiserver.config.k8s.io/v1 or'],
      [{ ...head, jwt: {} }, 'jwt: must be a list'],
      [{ ...head, jwt: [null] }, 'jwt[0]: must be a map of fields'],
      [{ ...head, anonymous: { enabled: 'false' } }, 'anonymous.enabled: Invalid value: "false": must be a boolean'],
      [{ ...head, constructor: 1 }, 'unknown field "constructor"'],
      [{ ...head, jwt: Array.from({ length: 65 }, () => ({})) }, 'must have at most 64 items'],
      [withOne('https://own'), 'URL must not overlap with disallowed issuers'],
      [withOne('https://a', [{ key: 'shoal.dev/kubeconfig', valueExpression: '"a"' }]), 'reserved for Shoal'],
    ]
    for (const [file, words] of cases) ok(problemsOf(file).includes(words), `${words}\n${problemsOf(file)}`)
    deepEqual(problemsOf(withOne('https://a')), '')
  })

  it('says which paths need no credentials', () => {
    const anonymous = [undefined, { enabled: true }, {}, { enabled: true, conditions: [{ path: '/livez' }] }]
    deepEqual(
      anonymous.map((one) => read({ ...head, anonymous: one })),
      [undefined, undefined, [], ['/livez']].map((anonymousPaths) => ({ value: { jwt: [], anonymousPaths } })),
    )
  })
})
