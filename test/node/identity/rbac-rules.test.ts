// What a rule of RBAC allows and to whom a binding applies, by the nearest requests and users that must be refused.
import { deepEqual } from 'node:assert/strict'
import {
  type AccessAttributes,
  authorize,
  covers,
  missingRules,
  type PolicyRule,
  type RbacSource,
  subjectNames,
} from '../../../node/identity/rbac.ts'
import type { JsonObject } from '../../../node/objects/json.ts'

const ruleOf = (fields: Partial<PolicyRule>): PolicyRule => ({
  verbs: ['get'],
  apiGroups: [''],
  resources: [],
  resourceNames: [],
  nonResourceURLs: [],
  ...fields,
})
function getting(what: string, namespace = ''): AccessAttributes {
  const [resource = '', subresource = ''] = what.split('/')
  return resource === ''
    ? { kind: 'path', verb: 'get', path: what }
    : { kind: 'resource', verb: 'get', group: '', resource, subresource, namespace, name: '' }
}

describe('identity / rbac rules', () => {
  const targets = ['pods', 'pods/log', 'pods/exec', 'nodes/log', '/logs', '/logs/a', '/login']
  const ruleFor = (target: string): PolicyRule =>
    ruleOf(target.startsWith('/') ? { nonResourceURLs: [target] } : { resources: [target] })
  for (const [target, allowed] of Object.entries({
    pods: ['pods'],
    'pods/log': ['pods/log'],
    '*/log': ['pods/log', 'nodes/log'],
    '*/': [],
    '/logs': ['/logs'],
    '/logs/*': ['/logs/a'],
  })) {
    it(`a rule for ${target} allows, and lets its holder grant, [${allowed.join(', ')}]`, () => {
      deepEqual(
        targets.filter((one) => covers(ruleFor(target), getting(one))),
        allowed,
      )
      deepEqual(
        targets.filter((one) => missingRules([ruleFor(one)], [ruleFor(target)]).length === 0),
        allowed,
      )
    })
  }

  it('verbs and groups must fit, and only a wildcard grants a wildcard', () => {
    for (const field of ['verbs', 'apiGroups', 'resources']) {
      const [own, other, all] = [
        ruleFor('pods'),
        { ...ruleFor('pods'), [field]: ['other'] },
        { ...ruleFor('pods'), [field]: ['*'] },
      ]
      deepEqual(
        [other, all].map((rule) => covers(rule, getting('pods'))),
        [false, true],
      )
      deepEqual(
        [missingRules([own], [all]), missingRules([all], [own]), missingRules([other], [own])],
        [[], [all], [other]],
      )
    }
  })

  it('one of several rules is enough to grant it, and no rule grants nothing', () => {
    const [pods, secrets] = [ruleOf({ resources: ['pods'] }), ruleOf({ resources: ['secrets'] })]
    deepEqual([missingRules([pods], [secrets, pods]), missingRules([pods], [])], [[], [pods]])
  })

  it('who has some objects may grant only those', () => {
    const named = (...resourceNames: string[]): PolicyRule => ruleOf({ resources: ['pods'], resourceNames })
    deepEqual(missingRules([named('a', 'b'), named()], [named('a')]), [named('b'), named()])
  })

  it('a binding gives the role of its kind, in a namespace, to its subjects alone', () => {
    const roleFor = (resource: string): JsonObject => ({
      rules: [{ verbs: ['get'], apiGroups: [''], resources: [resource] }],
    })
    const subjects = [
      { kind: 'User', name: 'ann' },
      { kind: 'Group', name: 'team' },
      { kind: 'ServiceAccount', name: 'robot' },
    ]
    const bindings = ['gone', 'reader'].map((name) => ({ roleRef: { kind: 'Role', name }, subjects }))
    const source: RbacSource = {
      clusterRole: () => roleFor('secrets'),
      role: (_namespace, name) => (name === 'reader' ? roleFor('pods') : undefined),
      clusterRoleBindings: () => [],
      roleBindings: () => bindings,
    }
    const may = (name: string, asked = getting('pods', 'shop')): boolean =>
      authorize({ name, groups: ['ann'] }, asked, source).allowed
    const robot = 'system:serviceaccount:shop:robot'
    deepEqual(
      ['ann', 'team', 'robot', robot, `${robot}2`].filter((name) => may(name)),
      ['ann', robot],
    )
    deepEqual([may('ann', getting('secrets', 'shop')), may('ann', getting('pods'))], [false, false])
    deepEqual(subjectNames({ subjects }, 'shop'), ['ann', 'team', robot])
  })

  it('a service account of another namespace is not its namesake in that of the binding', () => {
    const binding = {
      roleRef: { name: 'all' },
      subjects: [{ kind: 'ServiceAccount', namespace: 'ops', name: 'robot' }],
    }
    const role = () => ({ rules: [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'] }] })
    const source: RbacSource = { clusterRole: role, role, clusterRoleBindings: () => [], roleBindings: () => [binding] }
    const allowed = ['ops', 'shop']
      .map((namespace) => `system:serviceaccount:${namespace}:robot`)
      .filter((name) => authorize({ name, groups: [] }, getting('pods', 'shop'), source).allowed)
    deepEqual(
      [...allowed, ...subjectNames(binding, 'shop')],
      ['system:serviceaccount:ops:robot', 'system:serviceaccount:ops:robot'],
    )
  })

  it('system:masters needs no binding', () => {
    const source: RbacSource = {
      clusterRole: () => undefined,
      role: () => undefined,
      clusterRoleBindings: () => [],
      roleBindings: () => [],
    }
    deepEqual(authorize({ name: 'root', groups: ['system:masters'] }, getting('pods'), source).allowed, true)
  })
})
