// Which hosts get a certificate into which Secret, and what a proxy makes of it.
import { deepEqual, equal, notEqual } from 'node:assert/strict'
import { mock } from 'node:test'
import type { AcmeWorld } from '../../../../node/ingress/model/acme.ts'
import { challengeAnswer, challengePrefix } from '../../../../node/ingress/model/challenges.ts'
import { defaultSecretName, withCertificate } from '../../../../node/acme/model/own-secrets.ts'
import { dataOf } from '../../../../node/acme/model/secret-data.ts'
import { acmeServing } from '../../../../node/acme/model/serving.ts'
import { wantedCertificates } from '../../../../node/acme/model/wanted.ts'
import { ownGatewayController } from '../../../../node/ingress/model/gateway/names.ts'
import type { Gateway } from '../../../../node/ingress/model/gateway/types.ts'
import type { Secret } from '../../../../node/objects/generated/core-v1.ts'
import type { ObjectMeta } from '../../../../node/objects/generated/meta-v1.ts'
import type { Ingress } from '../../../../node/objects/generated/networking-v1.ts'
import { HostClaims } from '../../../../node/ingress/model/hosts/claims.ts'
import { claimsOfIngresses } from '../../../../node/ingress/model/hosts/ingress-claims.ts'
import { ownIngressController } from '../../../../node/objects/services/ingress-class.ts'
import { gatewayOf, ingressOf } from './fixtures.ts'

type Secrets = { readonly [key: string]: Secret }

function worldOf(ingresses: readonly Ingress[], gateways: readonly Gateway[] = [], secrets: Secrets = {}): AcmeWorld {
  const ingressClasses = [{ metadata: { name: 'shoal' }, spec: { controller: ownIngressController } }]
  const gatewayClasses = [{ metadata: { name: 'shoal' }, spec: { controllerName: ownGatewayController } }]
  const claims = new HostClaims(claimsOfIngresses(ingresses, ingressClasses))
  return {
    ingresses,
    ingressClasses,
    gateways,
    gatewayClasses,
    grants: [],
    labelsOfNamespace: () => undefined,
    secret: (key) => secrets[key],
    claims,
  }
}

/** `namespace/secret: hosts`, and the reason in place of a host that is refused. */
const wanted = (...world: Parameters<typeof worldOf>): readonly string[] =>
  [...wantedCertificates(worldOf(...world))].map(
    ([key, { hosts, refused }]) => `${key}: ${[...hosts, ...refused.map(({ reason }) => reason)].join(' ')}`,
  )

const own = (...hosts: readonly string[]): Secret =>
  withCertificate({ metadata: {} }, { chain: 'chain', key: 'key', hosts, directory: 'https://ca.test' })
const foreign: Secret = { metadata: {}, data: dataOf({ 'tls.crt': 'theirs', 'tls.key': 'theirs' }) }
const at = (namespace: string, year: number, more: ObjectMeta = {}): ObjectMeta => ({
  namespace,
  creationTimestamp: `${year}-01-01T00:00:00Z`,
  ...more,
})

describe('acme / model / wanted', () => {
  it('a host gets the Secret that its namespace names for it, else one of its own', () => {
    const shop = ingressOf(
      'shop',
      ['a.test', 'b.test', 'C.test'],
      [{ hosts: ['a.test'], secretName: 'shop' }, { hosts: ['b.test'] }],
    )
    const more = ingressOf('more', ['d.test'], [{ secretName: 'shop' }])
    deepEqual(wanted([shop, more, ingressOf('canary', ['a.test'])]), [
      'default/shop: a.test d.test',
      'default/shoal-tls.b.test: b.test',
      'default/shoal-tls.c.test: c.test',
    ])
  })

  it("a Secret is Shoal's only while it holds what Shoal wrote", () => {
    const ingresses = [ingressOf('shop', ['a.test'], [{ secretName: 'shop' }])]
    deepEqual(wanted(ingresses, [], { 'default/shop': own('a.test') }), ['default/shop: a.test'])
    for (const secret of [foreign, { metadata: {} }, { ...own('a.test'), data: foreign.data }])
      deepEqual(wanted(ingresses, [], { 'default/shop': secret }), [])
  })

  it("a wildcard is refused, and one in people's own Secret covers the names below it", () => {
    const ingresses = [ingressOf('shop', ['a.wild.test'], [{ hosts: ['*.wild.test'], secretName: 'wild' }])]
    deepEqual(wanted(ingresses), ['default/wild: WildcardHost'])
    deepEqual(wanted(ingresses, [], { 'default/wild': foreign }), [])
  })

  it('leaves alone what opts out, what cert-manager looks after, what is passed through, and other classes', () => {
    const annotated = (annotations: { readonly [name: string]: string }): Ingress =>
      ingressOf('shop', ['a.test'], [{ secretName: 'shop' }], { annotations })
    const marks = [
      ['shoal.dev/acme', 'false'],
      ['shoal.dev/acme', 'off'],
      ['cert-manager.io/cluster-issuer', 'le'],
      ['cert-manager.io/issuer', 'le'],
      ['kubernetes.io/tls-acme', 'true'],
      ['nginx.ingress.kubernetes.io/ssl-passthrough', 'true'],
    ] as const
    for (const [name, value] of marks) deepEqual(wanted([annotated({ [name]: value })]), [], name)
    const managed = annotated({ 'cert-manager.io/issuer': 'le' })
    deepEqual(
      wanted([
        managed,
        ingressOf('same-secret', ['b.test'], [{ secretName: 'shop' }]),
        ingressOf('same-host', ['a.test']),
      ]),
      [],
    )
    deepEqual(
      wanted([
        annotated({}),
        ingressOf('solver', ['a.test'], [], { labels: { 'acme.cert-manager.io/http01-solver': 'true' } }),
      ]),
      [],
    )
    deepEqual(wanted([], [gatewayOf('gate', 'a.test', {}, managed.metadata)]), [])
    deepEqual(wanted([{ ...managed, metadata: {}, spec: { ...managed.spec, ingressClassName: 'other' } }]), [])
    deepEqual(wanted([annotated({ 'cert-manager.io/issuer': 'le', 'shoal.dev/acme': 'true' })]), [
      'default/shop: a.test',
    ])
  })

  it('only the namespace that has a host gets its certificate, however another one asks for it', () => {
    const first = ingressOf('web', ['a.test'], [], at('shop', 2021))
    const thieves = [
      ingressOf('rule', ['a.test'], [], at('x', 2022)),
      ingressOf('tls', [], [{ hosts: ['a.test'], secretName: 'tls' }], at('y', 2020)),
    ]
    deepEqual(wanted([first, ...thieves], [gatewayOf('gate', 'a.test', { port: 8443 }, at('z', 2019))]), [
      'z/gate: HostOfOtherNamespace',
      'y/tls: HostOfOtherNamespace',
      'shop/shoal-tls.a.test: a.test',
      'x/shoal-tls.a.test: HostOfOtherNamespace',
    ])
    deepEqual(
      wanted([], [gatewayOf('late', 'a.test', {}, at('x', 2022)), gatewayOf('early', 'a.test', {}, at('y', 2021))]),
      ['y/early: a.test', 'x/late: HostOfOtherNamespace'],
    )
  })

  it('a name below a wildcard that is shared goes to the namespace that serves it', () => {
    const wild = ingressOf(
      'all',
      ['*.apps.test'],
      [],
      at('platform', 2020, { annotations: { 'shoal.dev/share-hosts-with': 'shop' } }),
    )
    const below = ['shop', 'other'].map((namespace) =>
      ingressOf('web', [`${namespace}.apps.test`], [], at(namespace, 2021)),
    )
    deepEqual(wanted([wild, ...below]).slice(1), [
      'other/shoal-tls.other.apps.test: HostOfOtherNamespace',
      'shop/shoal-tls.shop.apps.test: shop.apps.test',
    ])
  })

  it('a listener needs TLS that ends there, a host name, and a Secret of its own namespace', () => {
    const references = [{ name: 'gate', namespace: 'other' }, { name: 'a/b' }].map((reference) => ({
      tls: { certificateRefs: [reference] },
    }))
    const unfit = [{ protocol: 'HTTP' }, { hostname: undefined }, { tls: { mode: 'Passthrough' } }, ...references]
    deepEqual(
      wanted(
        [],
        unfit.map((listener) => gatewayOf('gate', 'a.test', listener)),
      ),
      [],
    )
    deepEqual(wanted([], [gatewayOf('gate', 'a.test')]), ['default/gate: a.test'])
  })

  it('a ListenerSet that its Gateway lets in gets its certificate into its own namespace, also for plain TLS', () => {
    const { metadata, spec } = gatewayOf('gate', 'a.test')
    const listeners = gatewayOf('db', 'db.test', { protocol: 'TLS', port: 5432 }).spec.listeners
    const listenerSets = [
      {
        metadata: { namespace: 'shop', name: 'db' },
        spec: { parentRef: { namespace: 'default', name: 'gate' }, listeners },
      },
    ]
    const secretsWith = (gateway: Gateway): readonly string[] => [
      ...wantedCertificates({ ...worldOf([], [gateway]), listenerSets }).keys(),
    ]
    const open = { ...spec, allowedListeners: { namespaces: { from: 'All' } } }
    deepEqual(secretsWith({ metadata, spec: open }), ['default/gate', 'shop/db'])
    const claims = new HostClaims(claimsOfIngresses([ingressOf('route', ['db.test'])], worldOf([]).ingressClasses))
    deepEqual(
      wantedCertificates({ ...worldOf([], [{ metadata, spec: open }]), listenerSets, claims }).get('shop/db')?.hosts,
      ['db.test'],
    )
    deepEqual(secretsWith({ metadata, spec }), ['default/gate'])
    deepEqual(
      secretsWith({ metadata: { ...metadata, annotations: { 'cert-manager.io/issuer': 'le' } }, spec: open }),
      [],
    )
  })

  it('the longest hosts have Secrets with names that fit and differ', () => {
    const [a = '', b = ''] = ['a', 'b'].map((last) => defaultSecretName(`${'abcdefghi.'.repeat(25)}${last}`))
    equal(a.length <= 253, true)
    notEqual(a, b)
  })
})

describe('acme / model / serving', () => {
  const ingresses = [
    ingressOf('plain', ['a.test']),
    ingressOf('named', ['b.test', 'c.test'], [{ secretName: 'named' }]),
    ingressOf('own', ['d.test'], [{ secretName: 'own' }]),
  ]
  const held = { 'default/shoal-tls.a.test': own('a.test'), 'default/named': own('b.test'), 'default/own': foreign }
  const account = {
    'kube-system/shoal-acme': { metadata: {} },
    'kube-system/shoal-acme-key': { metadata: {}, data: dataOf({ thumbprint: 'print' }) },
  }

  it('answers plain tokens for the hosts that Shoal orders for, and nothing else', () => {
    const { challenges } = acmeServing(worldOf(ingresses, [], { ...held, ...account }))
    equal(challengeAnswer(challenges, 'c.test', `${challengePrefix}to_k-en`), 'to_k-en.print')
    equal(challengeAnswer(challenges, 'd.test', `${challengePrefix}token`), undefined)
    for (const token of ['', '<b>', 'a/b', 'a?b', 'a'.repeat(300)])
      equal(challengeAnswer(challenges, 'a.test', `${challengePrefix}${token}`), undefined)
  })

  it('knows which hosts wait for their certificate', () => {
    deepEqual(acmeServing(worldOf(ingresses, [], { ...held, ...account })).pending, new Set(['c.test']))
  })

  it('works out nothing for a cluster that has neither an account nor a certificate of its own', () => {
    const world = worldOf(ingresses, [gatewayOf('gate', 'e.test')], { 'default/own': foreign })
    const ownerOf = mock.method(world.claims, 'ownerOf')
    deepEqual(acmeServing(world), { challenges: undefined, certificates: [], secured: new Set(), pending: new Set() })
    equal(ownerOf.mock.callCount(), 0)
  })

  it('shows what it has also without an account, and knows which hosts are covered', () => {
    deepEqual(acmeServing(worldOf(ingresses, [], held)), {
      challenges: undefined,
      secured: new Set(['b.test', 'a.test']),
      pending: new Set(),
      certificates: [
        { hosts: ['a.test'], ingress: 'default/plain', secret: 'shoal-tls.a.test', certificate: 'chain', key: 'key' },
      ],
    })
  })
})
