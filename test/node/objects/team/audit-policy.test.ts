// Which audit policies are refused, and which rule decides about a request.
import { deepEqual, match, ok } from 'node:assert/strict'
import { load } from 'js-yaml'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { type Asked, auditVerdict, readAuditPolicy } from '../../../../node/objects/team/audit-policy.ts'
import { usualAuditPolicy } from '../../../../node/objects/team/usual-audit-policy.ts'

const policyOf = (...rules: readonly JsonObject[]): JsonObject => ({
  apiVersion: 'audit.k8s.io/v1',
  kind: 'Policy',
  rules,
})

function asking(verb: string, what: string, namespace = 'shop', name = 'web'): Asked {
  if (what.startsWith('/')) return { kind: 'path', verb, path: what }
  const [whole = '', subresource = ''] = what.split('/')
  const [resource = '', ...group] = whole.split('.')
  return { kind: 'resource', verb, group: group.join('.'), resource, subresource, namespace, name }
}

function levelOf(file: JsonObject, asked: Asked, name = 'ann', groups = ['system:authenticated']): string {
  const policy = readAuditPolicy(file)
  ok('value' in policy, JSON.stringify(policy))
  return auditVerdict(policy.value, { name, groups }, asked).level
}

describe('objects / team / audit policy', () => {
  it('refuses what is wrong, and fields without effect', () => {
    const cases: readonly (readonly [JsonObject, RegExp])[] = [
      [policyOf(), /at least one rule/],
      [policyOf({}), /rules\[0\]\.level: Required value/],
      [policyOf({ level: 'All' }), /Unsupported value: "All"/],
      [policyOf({ level: 'None', user: ['a'] }), /unknown field "rules\[0\]\.user"/],
      [policyOf({ level: 'None', nonResourceURLs: ['a'] }), /must begin with a '\/'/],
      [policyOf({ level: 'None', nonResourceURLs: ['/*/a'] }), /must be the final character/],
      [policyOf({ level: 'None', nonResourceURLs: ['/a'], namespaces: ['a'] }), /cannot apply to both/],
      [policyOf({ level: 'None', resources: [{ group: 'apps/v1' }] }), /resources\.group: Invalid value: "apps\/v1"/],
      [policyOf({ level: 'None', resources: [{ resourceNames: ['a'] }] }), /requires at least one resource/],
      [{ ...policyOf({ level: 'None' }), omitStages: ['Done'] }, /omitStages\[0\]: Invalid value: "Done"/],
    ]
    for (const [file, words] of cases) match(JSON.stringify(readAuditPolicy(file)).replaceAll('\\"', '"'), words)
  })

  it('a rule matches by all that it names', () => {
    const requests = [
      asking('get', 'pods'),
      asking('get', 'pods/log'),
      asking('patch', 'deployments.apps/scale'),
      asking('list', 'nodes', '', ''),
      asking('get', '/healthz/ping'),
    ]
    const matched = (rule: JsonObject): string =>
      requests
        .map((asked) => (levelOf(policyOf({ level: 'Request', ...rule }), asked) === 'Request' ? 'x' : '.'))
        .join('')
    const cases: readonly (readonly [JsonObject, string])[] = [
      [{}, 'xxxxx'],
      [{ users: ['bob'] }, '.....'],
      [{ userGroups: ['a', 'system:authenticated'], verbs: ['get'] }, 'xx..x'],
      [{ namespaces: [''] }, '...x.'],
      [{ resources: [{ group: '' }] }, 'xx.x.'],
      [{ resources: [{ resources: ['pods'] }] }, 'x....'],
      [{ resources: [{ resources: ['pods/*'] }] }, 'xx...'],
      [{ resources: [{ group: '*', resources: ['*/scale'] }] }, '..x..'],
      [{ resources: [{ resources: ['*'], resourceNames: ['web'] }] }, 'xx...'],
      [{ nonResourceURLs: ['/healthz*'] }, '....x'],
      [{ nonResourceURLs: ['/healthz'] }, '.....'],
    ]
    deepEqual(
      cases.map(([rule]) => matched(rule)),
      cases.map(([, wanted]) => wanted),
    )
  })

  it("the usual policy records people and changes, and not the cluster's hum", () => {
    const usual: JsonObject = JSON.parse(JSON.stringify(load(usualAuditPolicy)))
    const account = ['system:serviceaccount:a:b', ['system:serviceaccounts', 'system:authenticated']] satisfies [
      string,
      string[],
    ]
    deepEqual(
      [
        levelOf(usual, asking('delete', 'deployments.apps')),
        levelOf(usual, asking('list', 'pods')),
        levelOf(usual, asking('get', '/apis')),
        levelOf(usual, asking('get', '/apis'), '', []),
        levelOf(usual, asking('get', 'secrets'), ...account),
        levelOf(usual, asking('list', 'pods'), ...account),
        levelOf(usual, asking('update', 'leases.coordination.k8s.io'), ...account),
        levelOf(usual, asking('patch', 'pods/status'), 'system:node:a', ['system:nodes']),
        levelOf(usual, asking('create', 'pods'), 'system:kube-controller-manager'),
      ],
      ['Request', 'Metadata', 'None', 'Metadata', 'Metadata', 'None', 'None', 'None', 'Metadata'],
    )
  })
})
