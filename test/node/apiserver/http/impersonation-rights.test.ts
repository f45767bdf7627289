// The rights that each way of impersonating needs: all of them together are enough, and none may be missing.
import type { IncomingHttpHeaders } from 'node:http'
import { deepEqual, equal, ok, throws } from 'node:assert/strict'
import { impersonate } from '../../../../node/apiserver/http/impersonation.ts'
import type { RequestInfo } from '../../../../node/apiserver/request-info.ts'
import { forbiddenPath } from '../../../../node/apiserver/status.ts'
import type { User } from '../../../../node/identity/users.ts'

const info: RequestInfo = {
  kind: 'resource',
  verb: 'list',
  group: '',
  version: 'v1',
  resource: 'pods',
  subresource: '',
  namespace: '',
  name: '',
  rest: '',
}
const onNode = { 'authentication.kubernetes.io/node-name': ['n1'] }
const agent: User = { name: 'system:serviceaccount:ops:agent', groups: [], extra: onNode }
const auth = 'authentication.k8s.io'
const robot = 'system:serviceaccount:shop:robot'

/** `wanted` has the headers without their prefix. */
function actAs(wanted: IncomingHttpHeaders, isGranted: (right: string) => boolean, user = agent): User | undefined {
  const headers = Object.fromEntries(Object.entries(wanted).map(([name, value]) => [`impersonate-${name}`, value]))
  function authorize(_asker: unknown, asked: RequestInfo): string {
    ok(asked.kind === 'resource')
    const right = [asked.verb, asked.group, asked.resource, asked.subresource, asked.namespace, asked.name]
      .filter((part) => part !== '')
      .join(' ')
    if (!isGranted(right)) throw forbiddenPath(right)
    return ''
  }
  return impersonate(
    user,
    { headers, info, query: new URLSearchParams({ fieldSelector: 'metadata.name=web' }) },
    { authorize },
  )?.user
}

describe('apiserver / http / impersonation rights', () => {
  const constrained = (mode: string, ...parts: string[]): string[] => [
    `impersonate-on:${mode}:list pods web`,
    ...parts.map((part) => `impersonate:${mode} ${auth} ${part}`),
  ]
  const all = 'system:authenticated'
  const ofRobot = ['system:serviceaccounts', 'system:serviceaccounts:shop', all]
  for (const [whom, wanted, rights, groups] of [
    [
      'a user with all details',
      { user: 'ann', group: 'a, b', uid: '7', 'extra-scope': 'x' },
      [
        'impersonate users ann',
        'impersonate groups a',
        'impersonate groups b',
        `impersonate ${auth} uids 7`,
        `impersonate ${auth} userextras scope x`,
      ],
      ['a', 'b', all],
    ],
    ['a service account', { user: robot }, ['impersonate serviceaccounts shop robot'], ofRobot],
    [
      'a service account in a group',
      { user: robot, group: 'a' },
      ['impersonate serviceaccounts shop robot', 'impersonate groups a'],
      ['a', all],
    ],
    ['nobody', { user: 'system:anonymous' }, ['impersonate users system:anonymous'], ['system:unauthenticated']],
    [
      'a user, for one request',
      { user: 'ann.of.the.office', 'extra-a.test%2fb': 'x' },
      constrained('user-info', 'users ann.of.the.office', 'userextras a.test/b x'),
      [all],
    ],
    [
      'what only looks like a node',
      { user: 'system:node:N_1' },
      constrained('user-info', 'users system:node:N_1'),
      [all],
    ],
    [
      'a service account, for one request',
      { user: robot },
      constrained('serviceaccount', 'serviceaccounts shop robot'),
      ofRobot,
    ],
    ['any node', { user: 'system:node:n2' }, constrained('arbitrary-node', 'nodes n2'), ['system:nodes', all]],
    ['its own node', { user: 'system:node:n1' }, constrained('associated-node', 'nodes *'), ['system:nodes', all]],
  ] as const) {
    it(`to act as ${whom}`, () => {
      const granted = new Set<string>(rights)
      deepEqual(actAs(wanted, (right) => granted.has(right))?.groups, groups)
      for (const missing of rights)
        throws(() => actAs(wanted, (right) => right !== missing && granted.has(right)), { code: 403 }, missing)
    })
  }

  it('constrained rights never give system:masters, malformed details, or details to a node', () => {
    const ofUsers = [
      { group: 'system:masters' },
      { group: '' },
      { 'extra-plain': 'x' },
      { 'extra-a_b%2fc': 'x' },
      { 'extra-a.test%2f%42': 'x' },
      { 'extra-a.test%2fb': '' },
    ]
    const ofNodes = [{ group: 'a' }, { uid: '7' }, { 'extra-a.test%2fb': 'x' }]
    for (const wanted of [
      ...ofUsers.map((more) => ({ user: 'ann', ...more })),
      ...ofNodes.map((more) => ({ user: 'system:node:n1', ...more })),
    ]) {
      throws(() => actAs(wanted, (right) => !right.startsWith('impersonate ')), { code: 403 }, JSON.stringify(wanted))
    }
  })

  it('only a service account on that node is associated with a node', () => {
    const isGranted = (right: string): boolean => right.includes('associated-node')
    throws(() => actAs({ user: 'system:node:n2' }, isGranted), { code: 403 })
    throws(() => actAs({ user: 'system:node:n1' }, isGranted, { ...agent, name: 'ann' }), { code: 403 })
  })

  it('needs a user name, unless nothing is asked for', () => {
    equal(
      actAs({ user: '' }, () => true),
      undefined,
    )
    throws(() => actAs({ group: 'a' }, () => true), { code: 400 })
  })
})
