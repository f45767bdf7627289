// The zone on its way from the daemon's informers to the DNS server's copy.
import { deepEqual, equal } from 'node:assert/strict'
import { silentLogger } from '../../../../node/base/logger.ts'
import { createClient } from '../../../../node/client/client.ts'
import { Informers } from '../../../../node/client/informers.ts'
import { FollowedZone } from '../../../../node/network/dns/followed-zone.ts'
import { ZoneCopy } from '../../../../node/network/dns/zone-copy.ts'
import { answer } from '../../../../node/network/dns/zone.ts'
import type { Pod } from '../../../../node/objects/generated/core-v1.ts'
import { FakeApi, settle } from '../../../support/api/fake-api.ts'

const services = '/api/v1/namespaces/shop/services'
const slices = '/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices'
const below = 'shop.svc.cluster.local'
const questions = [
  ...['web', 'my_db', 'first.my-db'].map((name) => ({ name: `${name}.${below}`, type: 'A' })),
  ...['9.0.96.10', '5.0.244.10'].map((address) => ({ name: `${address}.in-addr.arpa`, type: 'PTR' })),
]
const web = { metadata: { name: 'web' }, spec: { clusterIP: '10.96.0.9' } }
const database = {
  metadata: { name: 'my-db', annotations: { 'shoal.dev/other-names': 'my_db' } },
  spec: { clusterIP: 'None' },
}
const slice = {
  metadata: { name: 'one', labels: { 'kubernetes.io/service-name': 'my-db' } },
  addressType: 'IPv4',
  endpoints: [{ addresses: ['10.244.0.5'], hostname: 'first' }],
}

const answersOf = (copy: ZoneCopy): readonly unknown[] =>
  questions.map((question) => {
    const result = answer(copy, question)
    return result.kind === 'found' ? result.records[0]?.data : result.kind
  })

describe('network / dns / zone copy', () => {
  it('answers the same by changes as by the whole zone, and forgets what is gone', async () => {
    const api = new FakeApi()
    const informers = new Informers({ client: createClient(api), clock: api.clock, logger: silentLogger })
    const membership = { members: () => [], onChange: () => () => undefined }
    const zone = new FollowedZone({ informers, membership }, 'a')
    const [byChanges, byWhole] = [new ZoneCopy('a', 'cluster.local'), new ZoneCopy('a', 'cluster.local')]
    const bothAnswer = async (...expected: readonly unknown[]): Promise<void> => {
      await settle(12)
      byWhole.apply(zone.whole())
      deepEqual([answersOf(byChanges), answersOf(byWhole)], [expected, expected])
    }
    zone.follow((news) => byChanges.apply(news))
    informers.start()
    api.put('/api/v1/namespaces', { metadata: { name: 'shop' } })
    api.put(slices, slice)
    for (const service of [web, database]) api.put(services, service)
    await bothAnswer('10.96.0.9', '10.244.0.5', '10.244.0.5', `web.${below}`, `first.my-db.${below}`)
    api.remove(`${services}/web`)
    api.remove(`${slices}/one`)
    await bothAnswer('missing', undefined, 'missing', 'outside', 'outside')
    await informers.stop()
  })

  it("knows a Pod with Docker's defaults before its status has an address, and until another gets that", async () => {
    const api = new FakeApi()
    const informers = new Informers({ client: createClient(api), clock: api.clock, logger: silentLogger })
    const zone = new FollowedZone(
      { informers, membership: { members: () => [], onChange: () => () => undefined } },
      'a',
    )
    const copy = new ZoneCopy('a', 'cluster.local')
    const namespaceOfClient = (): Promise<unknown> => settle(12).then(() => copy.namespaceOfClient('10.244.0.5'))
    const metadata = { name: 'app', annotations: { 'shoal.dev/docker-defaults': 'true' } }
    const pod = { metadata, spec: { nodeName: 'a', containers: [] } }
    zone.follow((news) => copy.apply(news))
    informers.start()
    const { uid = '' } = api.put<Pod>('/api/v1/namespaces/shop/pods', pod).metadata
    equal(await namespaceOfClient(), undefined)
    zone.admit(uid, '10.244.0.5')
    equal(await namespaceOfClient(), 'shop')
    api.change('/api/v1/namespaces/shop/pods/app', (stored: Pod) => ({ ...stored, status: { podIP: '10.244.0.5' } }))
    zone.admit('other', '10.244.0.5')
    equal(await namespaceOfClient(), undefined)
    await informers.stop()
  })
})
