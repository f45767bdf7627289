// Gateways at their own addresses and at shared ones, with all controllers: who gets which, and what routes say.
import { deepEqual, equal, match } from 'node:assert/strict'
import { serviceKeyOf } from '../../../../../node/ingress/model/gateway/dedicated.ts'
import type { Gateway, HttpRoute, ParentStatus } from '../../../../../node/ingress/model/gateway/types.ts'
import { required } from '../../../../../protocol/base/assert.ts'
import { ControlPlane } from '../../../../support/controllers/control-plane.ts'

const root = '/apis/gateway.networking.k8s.io/v1'
const home = `${root}/namespaces/default`
const services = '/api/v1/namespaces/default/services'

describe('ingress / controllers / gateway / services', () => {
  let plane: ControlPlane
  async function put(path: string, name: string, spec: object): Promise<void> {
    const object = { metadata: { name }, spec }
    if (plane.api.get(`${path}/${name}`) === undefined) plane.api.put(path, object)
    else plane.api.change(`${path}/${name}`, (before: object) => ({ ...before, spec }))
    await plane.run()
  }
  const gateway = (name: string, gatewayClassName: string, more = {}): Promise<void> =>
    put(`${home}/gateways`, name, { gatewayClassName, listeners: [{ name: 'a', port: 80, protocol: 'HTTP' }], ...more })
  const route = (name: string, value: string): Promise<void> =>
    put(`${home}/httproutes`, name, { parentRefs: [{ name }], rules: [{ matches: [{ path: { value } }] }] })
  const stored = (name: string): Gateway => required(plane.api.get<Gateway>(`${home}/gateways/${name}`), name)
  const addressOf = (name: string): string | undefined => stored(name).status?.addresses?.[0]?.value
  const programmed = (name: string): string =>
    stored(name).status?.conditions?.find(({ type }) => type === 'Programmed')?.message ?? ''
  const parentOf = (name: string): ParentStatus | undefined =>
    plane.api.get<HttpRoute>(`${home}/httproutes/${name}`)?.status?.parents?.[0]
  const said = (name: string, condition: string): string =>
    parentOf(name)?.conditions.find(({ type }) => type === condition)?.message ?? ''

  beforeEach(async () => {
    plane = new ControlPlane()
    await plane.start()
    await put(`${root}/gatewayclasses`, 'shoal', { controllerName: 'shoal.dev/gateway' })
    await put(`${root}/gatewayclasses`, 'own', { controllerName: 'shoal.dev/dedicated-gateway' })
    await put('/apis/shoal.dev/v1alpha1/addresspools', 'lan', { addresses: ['192.0.2.1-192.0.2.2'] })
  })
  afterEach(() => plane.stop())

  it('assigns the requested address or any, and passes on one that is given up', async () => {
    await gateway('a', 'own', { addresses: [{ value: '192.0.2.2' }] })
    await gateway('b', 'own')
    await gateway('c', 'own')
    deepEqual(['a', 'b', 'c'].map(addressOf), ['192.0.2.2', '192.0.2.1', undefined])
    match(programmed('c'), /no address from a pool.*Service default.gateway-c-/)
    await gateway('a', 'shoal')
    equal(addressOf('c'), '192.0.2.2')
  })
  it('does not take over a Service of the same name', async () => {
    await gateway('a', 'shoal')
    await put(services, serviceKeyOf(stored('a')).replace('default/', ''), { type: 'LoadBalancer' })
    await gateway('a', 'own')
    await gateway('b', 'own')
    match(programmed('a'), /Service cannot be written/)
    deepEqual(['a', 'b'].map(addressOf), [undefined, '192.0.2.2'])
  })
  it('a route says that it loses to another Gateway, until its own has an address', async () => {
    for (const name of ['a', 'b', 'c']) {
      await gateway(name, 'shoal')
      await route(name, name === 'c' ? '/other' : '/shop')
    }
    match(said('b', 'Conflicted'), /HTTPRoute default.a of the Gateway default.a gets the traffic for [*]:80.shop/)
    deepEqual([said('a', 'Conflicted'), said('c', 'Conflicted')], ['', ''])
    await gateway('b', 'own')
    deepEqual([said('b', 'Conflicted'), parentOf('b')?.controllerName], ['', 'shoal.dev/dedicated-gateway'])
  })
  it('a stored route names its mistake until it is corrected', async () => {
    await gateway('a', 'shoal')
    await route('a', '/u/{id}')
    match(said('a', 'shoal.dev/InvalidSpec'), /spec.rules.0..matches.0..path/)
    await route('a', '/u')
    equal(said('a', 'shoal.dev/InvalidSpec'), '')
  })
})
