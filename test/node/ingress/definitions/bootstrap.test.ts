// The definitions that come with a cluster: what kubectl makes of routes by them, that others can take their place in
// either way, and that what people delete does not come back.
import { deepEqual, equal, match } from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { addDefinition, writeMark } from '../../../../node/apiserver/bundled-kinds.ts'
import {
  bootstrapGatewayApi,
  gatewayAnnotation,
  upgradeGatewayApi,
} from '../../../../node/ingress/definitions/bootstrap.ts'
import { gatewayDefinitions } from '../../../../node/ingress/definitions/definitions.ts'
import { createClient } from '../../../../node/client/client.ts'
import { customResourceDefinitions } from '../../../../node/client/resource-types.ts'
import { objectIn, stringIn, withFields } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

const path = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
const pathOf = (definition: JsonObject): string => `${path}/${stringIn(definition, 'metadata', 'name')}`

describe('ingress / definitions / bootstrap', () => {
  let fixture: ApiFixture

  /** What the controller of definitions does. */
  async function establish(): Promise<void> {
    for (const definition of gatewayDefinitions) {
      const conditions = ['NamesAccepted', 'Established'].map((type) => ({
        type,
        status: 'True',
        reason: 'Test',
        message: '',
      }))
      await fixture.transport().send({
        method: 'PATCH',
        path: `${pathOf(definition)}/status`,
        contentType: 'application/merge-patch+json',
        body: { status: { conditions, acceptedNames: objectIn(definition, 'spec', 'names') } },
      })
    }
  }
  async function kubectl(args: readonly string[], input?: JsonObject): Promise<string> {
    const file = join(fixture.directory, 'input.json')
    if (input !== undefined) writeFileSync(file, JSON.stringify(input))
    const { stdout, stderr } = await fixture.kubectl.run([...args, ...(input === undefined ? [] : ['-f', file])])
    return stdout + stderr
  }
  const route = (rule: JsonObject): JsonObject => ({
    apiVersion: 'gateway.networking.k8s.io/v1',
    kind: 'HTTPRoute',
    metadata: { name: 'web' },
    spec: { parentRefs: [{ name: 'web' }], rules: [rule] },
  })

  before(async () => {
    fixture = await ApiFixture.start()
    equal(await bootstrapGatewayApi(fixture.transport()), false, 'nobody has accepted the names yet')
    await establish()
    equal(await bootstrapGatewayApi(fixture.transport()), true)
  })
  after(() => fixture.stop())

  it('there is a class, and a route gets its defaults', async () => {
    match(await kubectl(['get', 'gatewayclass']), /shoal +shoal\.dev\/gateway/)
    match(await kubectl(['apply'], route({ backendRefs: [{ name: 'web', port: 80 }] })), /created/)
    const { spec } = JSON.parse(await kubectl(['get', 'httproute', 'web', '-o', 'json'])) as {
      readonly spec: { readonly parentRefs: unknown; readonly rules: unknown }
    }
    deepEqual(spec, {
      parentRefs: [{ group: 'gateway.networking.k8s.io', kind: 'Gateway', name: 'web' }],
      rules: [
        {
          backendRefs: [{ group: '', kind: 'Service', name: 'web', port: 80, weight: 1 }],
          matches: [{ path: { type: 'PathPrefix', value: '/' } }],
        },
      ],
    })
  })
  it('a route that cannot be meant is refused with the reason', async () => {
    const refused = await kubectl(
      ['apply'],
      route({
        backendRefs: [{ name: 'web' }],
        matches: [{ path: { value: '/a//b' } }, {}],
        filters: [
          { type: 'URLRewrite', urlRewrite: { path: { type: 'ReplacePrefixMatch', replacePrefixMatch: '/' } } },
          { type: 'RequestRedirect', urlRewrite: {} },
        ],
      }),
    )
    for (const reason of [
      'a Service needs a port',
      'a path has no empty',
      'needs exactly one match',
      'cannot redirect and rewrite',
      'urlRewrite belongs to the type URLRewrite',
      'requestRedirect belongs',
      'has no backendRefs',
    ])
      match(refused, new RegExp(reason))
  })
  it('so is what the further kinds cannot mean', async () => {
    const backendRefs = [{ name: 'web', port: 80 }]
    const target = { group: '', kind: 'Service', name: 'web' }
    const wrong: readonly (readonly [kind: string, spec: JsonObject, reason: RegExp])[] = [
      [
        'GRPCRoute',
        { rules: [{ matches: [{ method: {} }, { method: { method: 'shop.Cart/Add' } }] }] },
        /a service, a method or both[^]*one name/,
      ],
      ['TLSRoute', { hostnames: ['10.0.0.1'], rules: [{ backendRefs }] }, /no IP address/],
      ['UDPRoute', { rules: [{ backendRefs }, { backendRefs }] }, /at most 1/],
      [
        'BackendTLSPolicy',
        { targetRefs: [target, target], validation: { hostname: 'a.test' } },
        /named twice[^]*either caCertificateRefs/,
      ],
    ]
    for (const [kind, spec, reason] of wrong)
      match(
        await kubectl(['create'], {
          apiVersion: 'gateway.networking.k8s.io/v1',
          kind,
          metadata: { name: 'web' },
          spec,
        }),
        reason,
      )
  })
  it('other definitions take the place of these without a conflict, and objects stay', async () => {
    const [first, second] = gatewayDefinitions.slice(1).map((definition) =>
      withFields(definition, {
        metadata: {
          name: stringIn(definition, 'metadata', 'name'),
          annotations: {
            ...objectIn(definition, 'metadata', 'annotations'),
            'gateway.networking.k8s.io/bundle-version': 'v9.0.0',
          },
        },
        spec: withFields(objectIn(definition, 'spec'), {
          versions: [
            {
              name: 'v1',
              served: true,
              storage: true,
              subresources: { status: {} },
              schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
            },
          ],
        }),
      }),
    )
    match(await kubectl(['apply', '--server-side'], first), /serverside-applied/)
    match(await kubectl(['apply'], second), /configured/)
    equal(await bootstrapGatewayApi(fixture.transport()), true)
    equal(
      await kubectl([
        'get',
        'crd',
        'httproutes.gateway.networking.k8s.io',
        'gateways.gateway.networking.k8s.io',
        '-o',
        'jsonpath={.items[*].spec.versions[*].schema.openAPIV3Schema.x-kubernetes-preserve-unknown-fields}',
      ]),
      'true true',
    )
    match(await kubectl(['get', 'httproute', 'web']), /web/)
  })
  it('what is deleted does not come back', async () => {
    await fixture.transport().send({ method: 'DELETE', path: `${path}/referencegrants.gateway.networking.k8s.io` })
    await fixture.transport().send({
      method: 'PATCH',
      path: `${path}/referencegrants.gateway.networking.k8s.io`,
      contentType: 'application/merge-patch+json',
      body: { metadata: { finalizers: null } },
    })
    equal(await bootstrapGatewayApi(fixture.transport()), true)
    match(await kubectl(['get', 'crd', 'referencegrants.gateway.networking.k8s.io']), /NotFound/)
  })
})

describe('ingress / definitions / upgrade', () => {
  const [classes = {}, gateways = {}, routes = {}] = gatewayDefinitions
  const versionAnnotation = 'gateway.networking.k8s.io/bundle-version'
  let fixture: ApiFixture

  const ofRelease = (definition: JsonObject, release: string): JsonObject =>
    withFields(definition, {
      metadata: {
        name: stringIn(definition, 'metadata', 'name'),
        annotations: { ...objectIn(definition, 'metadata', 'annotations'), [versionAnnotation]: release },
      },
    })
  /** As `kubectl apply --server-side` does. */
  const apply = (definition: JsonObject): Promise<unknown> =>
    fixture.transport().send({
      method: 'PATCH',
      path: pathOf(definition),
      query: { fieldManager: 'kubectl' },
      contentType: 'application/apply-patch+yaml',
      body: definition,
    })
  async function releases(): Promise<readonly string[]> {
    const { items } = await createClient(fixture.transport()).resource(customResourceDefinitions).list({})
    return items.map(({ metadata, spec }) => `${spec.names.kind} ${metadata.annotations?.[versionAnnotation]}`).sort()
  }

  // As a cluster has them that began with release 1.5, and whose people have removed ReferenceGrant.
  beforeEach(async () => {
    fixture = await ApiFixture.start()
    for (const definition of [classes, gateways, routes])
      await addDefinition(fixture.transport(), 'shoal-gateway-api', ofRelease(definition, 'v1.5.0'))
    await writeMark(fixture.transport(), gatewayAnnotation, 'made')
  })
  afterEach(() => fixture.stop())

  it('waits for all peers, then renews its own definitions and adds the new kinds, once', async () => {
    await apply(ofRelease(routes, 'v1.4.0'))
    const before = await releases()
    deepEqual([await upgradeGatewayApi(fixture.transport(), false), await releases()], [false, before])
    equal(await upgradeGatewayApi(fixture.transport(), true), true)
    const renewed = [
      'BackendTLSPolicy',
      'GRPCRoute',
      'Gateway',
      'GatewayClass',
      'ListenerSet',
      'TCPRoute',
      'TLSRoute',
      'UDPRoute',
    ]
    deepEqual(await releases(), ['HTTPRoute v1.4.0', ...renewed.map((kind) => `${kind} v1.6.1`)].sort())
    // What it has renewed can still be replaced without a conflict.
    await apply(ofRelease(gateways, 'v1.7.0'))
    equal(await upgradeGatewayApi(fixture.transport(), false), true)
  })
  it('leaves a cluster alone whose people have brought their own', async () => {
    await apply(ofRelease(gateways, 'v1.4.0'))
    const before = await releases()
    deepEqual([await upgradeGatewayApi(fixture.transport(), true), await releases()], [true, before])
  })
  it('renews the definitions of Shoal 0.2.0, and brings no deleted kind back', async () => {
    await writeMark(fixture.transport(), gatewayAnnotation, 'v1.6.1')
    equal(await upgradeGatewayApi(fixture.transport(), true), true)
    deepEqual(await releases(), ['Gateway v1.6.1', 'GatewayClass v1.6.1', 'HTTPRoute v1.6.1'])
  })
  it('does not go back from a later release', async () => {
    await writeMark(fixture.transport(), gatewayAnnotation, 'v1.10.0')
    const before = await releases()
    deepEqual([await upgradeGatewayApi(fixture.transport(), true), await releases()], [true, before])
  })
})
