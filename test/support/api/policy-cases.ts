// Admission policies at work: each case is a policy, an object that is created under it, and the answer. The unit tests
// hold Shoal to these answers, and test/e2e/kubernetes/conda-policies.test.ts holds the real server to them.
import { deepEqual, equal, match } from 'node:assert/strict'
import { valueIn } from '../../../node/objects/access.ts'
import type { Json, JsonObject } from '../../../node/objects/json.ts'
import type { Answer, Server } from '../../compare/server.ts'
import { eventually } from '../eventually.ts'

/** A server, and the version in which it has mutating policies. */
export interface PolicyServer {
  readonly mutatingVersion: string
  readonly server: Server
}

interface Policy {
  readonly sort: 'mutating' | 'validating'
  readonly spec: JsonObject
  readonly binding?: JsonObject
}

export interface PolicyCase {
  readonly title: string
  readonly policies: readonly Policy[]
  /** Fields of the Pod that is created, instead of those of a plain one. */
  readonly pod?: JsonObject
  /** Values of the answer, by their paths. `NS` stands for the case's namespace, after which its policies are named. */
  readonly answer: { readonly [path: string]: Json | RegExp | undefined }
  readonly warnings?: readonly string[]
}

const apply = (expression: string): JsonObject => ({
  patchType: 'ApplyConfiguration',
  applyConfiguration: { expression },
})
const patch = (operations: string): JsonObject => ({
  patchType: 'JSONPatch',
  jsonPatch: { expression: `[${operations}]` },
})
const mutating = (mutations: readonly JsonObject[], more: JsonObject = {}, binding: JsonObject = {}): Policy => ({
  sort: 'mutating',
  spec: { reinvocationPolicy: 'Never', mutations, ...more },
  binding,
})
const validating = (validations: readonly JsonObject[], more: JsonObject = {}, binding: JsonObject = {}): Policy => ({
  sort: 'validating',
  spec: { validations, ...more },
  binding: { validationActions: ['Deny'], ...binding },
})

const label = (key: string, value: string): JsonObject =>
  apply(`Object{metadata: Object.metadata{labels: {'${key}': ${value}}}}`)
const sidecar = apply(
  "Object{spec: Object.spec{initContainers: [Object.spec.initContainers{name: 'proxy', image: 'mesh:1', restartPolicy: 'Always'}]}}",
)
const podRule = { operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['pods'] }
const withSettings = { paramKind: { apiVersion: 'v1', kind: 'ConfigMap' } }
const settings = (name: string, parameterNotFoundAction = 'Deny'): JsonObject => ({
  paramRef: { name, parameterNotFoundAction },
})
const mutationDenied = (why: string): PolicyCase['answer'] => ({
  code: 403,
  reason: 'Invalid',
  message: `policy 'NS-0' with binding 'NS-0' denied request: ${why}`,
})
const denied = (why: string): string =>
  `pods "web" is forbidden: ValidatingAdmissionPolicy 'NS-0' with binding 'NS-0' denied request: ${why}`

export const policyCases: readonly PolicyCase[] = [
  {
    title: 'a sidecar gets its defaults and the token of its Pod',
    policies: [mutating([sidecar])],
    answer: {
      'spec.initContainers.0.name': 'proxy',
      'spec.initContainers.0.imagePullPolicy': 'IfNotPresent',
      'spec.initContainers.0.volumeMounts.0.mountPath': '/var/run/secrets/kubernetes.io/serviceaccount',
      'spec.volumes.1': undefined,
    },
  },
  {
    title: 'items of a list are merged by their keys',
    policies: [
      mutating([
        apply(
          "Object{spec: Object.spec{containers: object.spec.containers.map(c, Object.spec.containers{name: c.name, image: 'mirror/' + c.image})}}",
        ),
      ]),
    ],
    answer: {
      'spec.containers.0.image': 'mirror/web:1',
      'spec.containers.0.args': ['one'],
      'spec.containers.1': undefined,
    },
  },
  {
    title: 'a JSON patch with an escaped key and a typed value',
    policies: [
      mutating([
        patch(`
      JSONPatch{op: 'add', path: '/metadata/labels/' + jsonpatch.escapeKey('example.org/a'), value: 'b'},
      JSONPatch{op: 'add', path: '/spec/tolerations/0', value: Object.spec.tolerations{key: 'gpu', operator: 'Exists', ?effect: optional.none()}},
      JSONPatch{op: 'copy', from: '/spec/containers/0/args', path: '/spec/containers/0/command'},`),
      ]),
    ],
    answer: {
      'metadata.labels': { app: 'web', 'example.org/a': 'b' },
      'spec.tolerations.0': { key: 'gpu', operator: 'Exists' },
      'spec.containers.0.command': ['one'],
    },
  },
  {
    title: 'a test that does not hold leaves the object alone',
    policies: [
      mutating([
        patch(
          "JSONPatch{op: 'remove', path: '/metadata/labels/app'}, JSONPatch{op: 'test', path: '/metadata/name', value: 'other'}",
        ),
      ]),
    ],
    answer: { 'metadata.labels': { app: 'web' } },
  },
  {
    title: 'mutations see those before them, and variables, parameters and the namespace',
    policies: [
      mutating(
        [label('tier', 'params.data.tier'), label('both', "variables.tier + '.' + namespaceObject.metadata.name")],
        {
          ...withSettings,
          variables: [{ name: 'tier', expression: 'object.metadata.labels.tier' }],
          matchConditions: [{ name: 'set', expression: 'has(params.data.tier)' }],
        },
        settings('settings'),
      ),
    ],
    answer: { 'metadata.labels': { app: 'web', tier: 'gold', both: 'gold.NS' } },
  },
  {
    // The real server asks policies in any order.
    title: 'a policy that asks for it sees what another has added, and no other is asked twice',
    policies: [
      mutating([label('again', 'string(has(object.spec.initContainers))')], { reinvocationPolicy: 'IfNeeded' }),
      mutating([label('once', "object.metadata.labels[?'once'].orValue('') + 'x'")]),
      mutating([sidecar]),
    ],
    answer: { 'metadata.labels.again': 'true', 'metadata.labels.once': 'x' },
  },
  {
    title: 'conditions, names and missing parameters that are allowed leave the object alone',
    policies: [
      mutating([label('a', "'1'")], {
        matchConditions: [{ name: 'never', expression: "object.metadata.name == 'other'" }],
      }),
      mutating(
        [label('b', "'1'")],
        {},
        { matchResources: { resourceRules: [{ ...podRule, resourceNames: ['other'] }] } },
      ),
      mutating([label('c', "'1'")], withSettings, settings('absent', 'Allow')),
      mutating(
        [label('d', "'1'")],
        {},
        { matchResources: { resourceRules: [{ ...podRule, resourceNames: ['web'] }] } },
      ),
    ],
    answer: { 'metadata.labels': { app: 'web', d: '1' } },
  },
  {
    title: 'a mutation that may fail is passed over, and the next is applied',
    policies: [mutating([label('a', 'object.nothing'), label('b', "'1'")], { failurePolicy: 'Ignore' })],
    answer: { 'metadata.labels': { app: 'web', b: '1' } },
  },
  {
    title: 'an expression that fails refuses the request',
    policies: [mutating([apply('Object{spec: object.nothing}')])],
    answer: mutationDenied("expression 'Object{spec: object.nothing}' resulted in error: no such key: nothing"),
  },
  {
    title: 'an atomic list is not replaced',
    policies: [
      mutating([apply("Object{spec: Object.spec{containers: [Object.spec.containers{name: 'web', args: ['two']}]}}")]),
    ],
    answer: mutationDenied(
      'error applying patch: invalid ApplyConfiguration: may not mutate atomic arrays, maps or structs: .spec.containers[0].args',
    ),
  },
  {
    title: 'a field that the kind does not have',
    policies: [mutating([apply("Object{spec: Object.spec{colour: 'red'}}")])],
    answer: mutationDenied(
      'error applying patch: failed to convert patch object to typed object: .spec.colour: field not declared in schema',
    ),
  },
  {
    title: 'a type that is named after another place',
    policies: [mutating([apply('Object{spec: Object.status{}}')])],
    answer: mutationDenied(
      'type mismatch: unexpected type name "Object.status", expected "Object.spec", which matches field name path from root Object type',
    ),
  },
  {
    title: 'a patch below a place that is not there',
    policies: [mutating([patch("JSONPatch{op: 'add', path: '/spec/nodeSelector/a', value: 'b'}")])],
    answer: mutationDenied(
      'JSON Patch: add operation does not apply: doc is missing path: "/spec/nodeSelector/a": missing value',
    ),
  },
  {
    title: 'a patch that adds an unknown field',
    policies: [mutating([patch("JSONPatch{op: 'add', path: '/spec/colour', value: 'red'}")])],
    answer: { code: 500, message: 'Internal error occurred: strict decoding error: unknown field "spec.colour"' },
  },
  {
    title: 'parameters that are missing',
    policies: [mutating([sidecar], withSettings, settings('absent'))],
    answer: {
      ...mutationDenied(
        'failed to configure binding: no params found for policy binding with `Deny` parameterNotFoundAction',
      ),
      reason: 'Forbidden',
    },
  },
  {
    title: 'what a policy makes is validated',
    policies: [mutating([label('a', "'no value'")])],
    answer: { code: 422, 'details.causes.0.field': 'metadata.labels' },
  },
  {
    title: 'a validating policy sees what mutating ones have made, the generated name and the first status',
    policies: [
      validating([
        {
          expression: 'false',
          messageExpression:
            "'%s %d %s'.format([object.metadata.labels.a, size(object.metadata.name), object.status.phase])",
        },
      ]),
      mutating([label('a', "'changed'")]),
    ],
    pod: { metadata: { generateName: 'web-' } },
    answer: { code: 422, message: /^pods "web-\w{5}" is forbidden: .* denied request: changed 9 Pending$/ },
  },
  {
    title: 'an invalid object is refused before a validating policy sees it',
    policies: [validating([{ expression: 'false' }])],
    pod: { spec: { containers: [{ name: 'web' }] } },
    answer: { code: 422, message: 'Pod "web" is invalid: spec.containers[0].image: Required value' },
  },
  {
    title: 'conditions see the parameter, and every breach is warned of',
    policies: [
      validating(
        [{ expression: 'false', message: 'first' }, { expression: 'true' }, { expression: ' 1 > 2 ' }],
        { ...withSettings, matchConditions: [{ name: 'gold', expression: "params.data.tier == 'gold'" }] },
        { ...settings('settings'), validationActions: ['Warn'] },
      ),
    ],
    answer: { kind: 'Pod' },
    warnings: ['first', 'failed expression: 1 > 2'].map(
      (why) => `Validation failed for ValidatingAdmissionPolicy 'NS-0' with binding 'NS-0': ${why}`,
    ),
  },
  {
    title: 'a variable that fails is named',
    policies: [
      validating([{ expression: 'variables.a == 1' }], { variables: [{ name: 'a', expression: 'object.nothing' }] }),
    ],
    answer: {
      message: denied(
        'expression \'variables.a == 1\' resulted in error: composited variable "a" fails to evaluate: no such key: nothing',
      ),
    },
  },
  {
    title: 'a kind of parameters that is not served',
    policies: [
      validating(
        [{ expression: 'true' }],
        { paramKind: { apiVersion: 'example.org/v1', kind: 'Absent' } },
        settings('settings'),
      ),
    ],
    answer: {
      code: 422,
      message:
        /denied request: failed to configure policy: failed to find resource referenced by paramKind: 'example.org\/v1, Kind=Absent'$/,
    },
  },
  {
    title: 'the libraries of versions and of loops with two variables',
    policies: [
      validating([
        {
          expression: 'false',
          messageExpression: `[
        string(semver('v1.2', true).isLessThan(semver('1.10.0'))),
        object.metadata.labels.transformList(key, value, key + value).join(''),
      ].join(' ')`,
        },
      ]),
    ],
    answer: { message: denied('true appweb') },
  },
]

const plainPod = {
  metadata: { name: 'web', labels: { app: 'web' } },
  spec: { containers: [{ name: 'web', image: 'web:1', args: ['one'] }] },
}

const post = ({ server }: PolicyServer, path: string, body: JsonObject): Promise<Answer> =>
  server.send({ method: 'POST', path, body })

async function create(server: PolicyServer, path: string, body: JsonObject): Promise<void> {
  const { code, body: answer } = await post(server, path, body)
  equal(code, 201, JSON.stringify(answer))
}

async function install(
  server: PolicyServer,
  namespace: string,
  name: string,
  { sort, spec, binding }: Policy,
): Promise<void> {
  const root = `/apis/admissionregistration.k8s.io/${sort === 'mutating' ? server.mutatingVersion : 'v1'}`
  const matchConstraints = {
    namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
    resourceRules: [podRule],
  }
  await create(server, `${root}/${sort}admissionpolicies`, { metadata: { name }, spec: { matchConstraints, ...spec } })
  await create(server, `${root}/${sort}admissionpolicybindings`, {
    metadata: { name },
    spec: { policyName: name, ...binding },
  })
}

const namespaceOf = (one: PolicyCase): string => `case-${policyCases.indexOf(one)}`

/** Makes the namespace and the policies of a case. */
export async function prepareCase(server: PolicyServer, one: PolicyCase): Promise<void> {
  const namespace = namespaceOf(one)
  await create(server, '/api/v1/namespaces', { metadata: { name: namespace } })
  await post(server, `/api/v1/namespaces/${namespace}/serviceaccounts`, { metadata: { name: 'default' } })
  await create(server, `/api/v1/namespaces/${namespace}/configmaps`, {
    metadata: { name: 'settings' },
    data: { tier: 'gold' },
  })
  for (const [at, policy] of one.policies.entries()) await install(server, namespace, `${namespace}-${at}`, policy)
}

function valueAt(body: JsonObject, path: string): Json | undefined {
  const step = (value: Json | undefined, name: string): Json | undefined =>
    Array.isArray(value) ? value[Number(name)] : valueIn(value, name)
  return path.split('.').reduce(step, body)
}

/** Creates the case's Pod as a dry run, and compares. */
export async function checkCase(server: PolicyServer, one: PolicyCase): Promise<void> {
  const namespace = namespaceOf(one)
  const answer = await post(server, `/api/v1/namespaces/${namespace}/pods?dryRun=All`, { ...plainPod, ...one.pod })
  const { body, warnings }: Answer = JSON.parse(JSON.stringify(answer).replaceAll(namespace, 'NS'))
  for (const [path, wanted] of Object.entries(one.answer)) {
    const found = valueAt(body, path)
    if (wanted instanceof RegExp) match(typeof found === 'string' ? found : '', wanted)
    else deepEqual(found, wanted, `${path} in ${JSON.stringify(body)}`)
  }
  deepEqual(warnings, one.warnings ?? [])
}

/** Resolves once the policies of all cases that were prepared are in force: the real server reads them now and then. */
export async function untilInForce(server: PolicyServer): Promise<void> {
  for (const sort of ['mutating', 'validating'] as const) {
    const namespace = `last-${sort}`
    await create(server, '/api/v1/namespaces', { metadata: { name: namespace } })
    await post(server, `/api/v1/namespaces/${namespace}/serviceaccounts`, { metadata: { name: 'default' } })
    await install(
      server,
      namespace,
      namespace,
      sort === 'mutating' ? mutating([label('a', 'object.nothing')]) : validating([{ expression: 'false' }]),
    )
    const said = async (): Promise<string> =>
      JSON.stringify(await post(server, `/api/v1/namespaces/${namespace}/pods?dryRun=All`, plainPod))
    await eventually(`${sort} policies are in force`, async () => (await said()).includes('denied request'), 120_000)
  }
}

/** A policy with mistakes that only the schema of its kind shows; its status comes to name them. */
export async function checkTypeWarnings(server: PolicyServer): Promise<void> {
  const path = '/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies'
  const resourceRules = [
    {
      operations: ['CREATE'],
      apiGroups: ['apps'],
      apiVersions: ['v1'],
      resources: ['deployments', 'daemonsets', 'absent'],
    },
  ]
  const validations = [
    { expression: 'object.spec.template.spec.containers.all(c, c.image.startsWith(params.data.registry))' },
    { expression: 'object.spec.replicas > 1' },
    { expression: 'variables.named', messageExpression: "'is ' + object.metadata.generation" },
  ]
  const variables = [{ name: 'named', expression: "object.metadata.name != ''" }]
  await create(server, path, {
    metadata: { name: 'typed' },
    spec: { ...withSettings, matchConstraints: { resourceRules }, variables, validations },
  })
  const status = await eventually(
    'the status of the policy',
    async () => {
      const { body } = await server.server.send({ method: 'GET', path: `${path}/typed` })
      return valueIn(body, 'status', 'observedGeneration') === 1 && body['status']
    },
    120_000,
  )
  const noField = "ERROR: <input>:1:12: undefined field 'replicas'\n | object.spec.replicas > 1\n | ...........^\n"
  const noOverload =
    "ERROR: <input>:1:7: found no matching overload for '_+_' applied to '(string, int)'\n | 'is ' + object.metadata.generation\n | ......^\n"
  const expressionWarnings = [
    { fieldRef: 'spec.validations[1].expression', warning: `apps/v1, Kind=DaemonSet: ${noField}` },
    {
      fieldRef: 'spec.validations[2].messageExpression',
      warning: `apps/v1, Kind=DaemonSet: ${noOverload}\napps/v1, Kind=Deployment: ${noOverload}`,
    },
  ]
  deepEqual(status, { observedGeneration: 1, typeChecking: { expressionWarnings } })
}
