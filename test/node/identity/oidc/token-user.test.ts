// The user that the claims of a provider's token stand for. providers.test.ts has the signatures, by a real provider.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { readAuthentication } from '../../../../node/identity/model/authentication.ts'
import { earlyMs } from '../../../../node/identity/oidc/limits.ts'
import { judgeClaims } from '../../../../node/identity/oidc/token-user.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { tokenCases } from '../../../support/identity/team-cases.ts'

const claimMappings = { username: { claim: 'email', prefix: 'oidc:' }, groups: { claim: 'groups', prefix: 'oidc:' } }
const usual = { aud: 'shoal', sub: 'ann', email: 'ann@example.org', email_verified: true, groups: ['team'] }

function judge(claims: JsonObject, rules: JsonObject = {}, issuer: JsonObject = {}, nowMs = Date.now()) {
  const jwt = [{ issuer: { url: 'https://provider.test', audiences: ['shoal'], ...issuer }, claimMappings, ...rules }]
  const read = readAuthentication(
    { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'AuthenticationConfiguration', jwt },
    { ownIssuer: '', isCertificates: () => true },
  )
  ok('value' in read && read.value.jwt[0] !== undefined)
  const verdict = judgeClaims(
    read.value.jwt[0],
    JSON.parse(JSON.stringify({ ...usual, exp: nowMs / 1000 + 3600, ...claims })),
    nowMs,
  )
  return 'user' in verdict ? verdict.user : undefined
}

describe('identity / oidc / token user', () => {
  it('judges claims as Kubernetes does', () => {
    for (const { authenticator, issuer, tokens } of tokenCases()) {
      const aboutClaims = tokens.filter(([claims, , header]) => header === undefined && !('iss' in claims))
      for (const [claims, name] of aboutClaims)
        equal(judge(claims, authenticator, issuer)?.name, name, JSON.stringify(claims))
    }
  })

  it('gives the user what the rules map, and no more', () => {
    deepEqual(judge({}), { name: 'oidc:ann@example.org', groups: ['oidc:team'] })
    const username = { claim: 'sub', prefix: '' }
    deepEqual(judge({ email_verified: false }, { claimMappings: { username } }), { name: 'ann', groups: [] })
    const extra = [
      { key: 'a.test/some', valueExpression: '["", "x"]' },
      { key: 'a.test/none', valueExpression: '""' },
    ]
    deepEqual(judge({ jti: '7' }, { claimMappings: { username, uid: { claim: 'sub' }, extra } }), {
      name: 'ann',
      uid: 'ann',
      groups: [],
      extra: { 'authentication.kubernetes.io/credential-id': ['JTI=7'], 'a.test/some': ['x'] },
    })
  })

  it('refuses a token whose groups lie elsewhere', () => {
    const elsewhere = { _claim_names: { groups: 'source' } }
    ok(judge(elsewhere))
    equal(judge({ ...elsewhere, groups: undefined }), undefined)
  })

  it('keeps to the times of a token', () => {
    deepEqual(
      [{ exp: 0 }, { exp: [9] }, { nbf: earlyMs / 1000 }].map((claims) => judge(claims, {}, {}, 0) !== undefined),
      [false, false, true],
    )
  })
})
