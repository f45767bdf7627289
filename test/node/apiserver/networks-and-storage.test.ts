// What needs the whole API server of the kinds for networks and storage: addresses out of further ranges, what is held
// back while versions are mixed, and the warnings for settings that have no effect here.
import { deepEqual, equal, match } from 'node:assert/strict'
import { defaultNetwork } from '../../../node/base/cluster-network.ts'
import { stringIn } from '../../../node/objects/access.ts'
import type { JsonObject } from '../../../node/objects/json.ts'
import { ApiFixture } from '../../support/api/api-fixture.ts'

const cidrs = '/apis/networking.k8s.io/v1/servicecidrs'
const services = '/api/v1/namespaces/default/services'
const claims = '/api/v1/namespaces/default/persistentvolumeclaims'
const storage = '/apis/storage.k8s.io/v1'

interface Answer {
  readonly code: number
  readonly body: JsonObject
  readonly message: string
  readonly warnings: string
}

describe('apiserver / networks and storage', () => {
  let api: ApiFixture
  let made = 0
  before(async () => {
    api = await ApiFixture.withRanges({ ...defaultNetwork, services: '10.96.0.0/24' })
  })
  after(() => api.stop())
  afterEach(() => {
    api.release = '1.36'
  })

  async function send(method: string, path: string, object?: JsonObject): Promise<Answer> {
    const headers = { 'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json' }
    const answer = await api.http(method, path, { headers, ...(object && { body: JSON.stringify(object) }) })
    const body: JsonObject = JSON.parse(answer.text)
    return {
      code: answer.status,
      body,
      message: stringIn(body, 'message'),
      warnings: String(answer.headers['warning'] ?? ''),
    }
  }
  const create = (path: string, object: JsonObject, name = `made-${made++}`): Promise<Answer> =>
    send('POST', path, { metadata: { name }, ...object })
  const service = (spec: JsonObject = {}, name?: string): Promise<Answer> =>
    create(services, { spec: { ports: [{ port: 80 }], ...spec } }, name)
  const claim = (spec: JsonObject, name?: string): Promise<Answer> =>
    create(
      claims,
      { spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } }, ...spec } },
      name,
    )

  it('gives out addresses of a further range until it is deleted; a Service keeps the one that it has', async () => {
    const asked = {
      ipFamilyPolicy: 'RequireDualStack',
      clusterIP: '10.100.0.7',
      clusterIPs: ['10.100.0.7', 'fd00:77::7'],
    }
    match((await service(asked)).message, /10\.100\.0\.7\) is not in the valid range/)
    await send('POST', cidrs, {
      metadata: { name: 'asked', finalizers: ['example.com/kept'] },
      spec: { cidrs: ['10.100.0.0/24', 'fd00:77::/64'] },
    })
    equal((await service(asked, 'further')).code, 201)
    match((await service({ clusterIP: '10.100.0.7' })).message, /already allocated/)
    await send('DELETE', `${cidrs}/asked`)
    match((await service({ clusterIP: '10.100.0.8' })).message, /is not in the valid range/)
    equal((await send('PATCH', `${services}/further`, { spec: { selector: { app: 'a' } } })).code, 200)
  })

  it('gives nobody an address that an IPAddress reserves', async () => {
    await create(
      '/apis/networking.k8s.io/v1/ipaddresses',
      { spec: { parentRef: { resource: 'routers', name: 'a' } } },
      '10.96.0.9',
    )
    match((await service({ clusterIP: '10.96.0.9' })).message, /already allocated/)
    await send('DELETE', '/apis/networking.k8s.io/v1/ipaddresses/10.96.0.9')
    equal((await service({ clusterIP: '10.96.0.9' })).code, 201)
  })

  it("refuses a range that overlaps what is in use, and keeps the cluster's own as it is", async () => {
    await send('POST', '/api/v1/nodes', {
      metadata: { name: 'a', annotations: { 'shoal.dev/networks': '192.168.1.7/24' } },
    })
    await create('/apis/shoal.dev/v1alpha1/addresspools', { spec: { addresses: ['192.0.2.10-192.0.2.20'] } }, 'office')
    const takers = {
      '10.245.0.0/24': 'Pods',
      '10.248.0.0/24': 'the tunnel',
      '192.168.1.128/25': 'the Node a',
      '192.0.2.0/24': 'the AddressPool office',
      '127.0.0.0/24': 'special uses',
    }
    for (const [cidr, by] of Object.entries(takers))
      match((await create(cidrs, { spec: { cidrs: [cidr] } })).message, new RegExp(`taken by ${by}:`))
    match(
      (await create(cidrs, { spec: { cidrs: ['10.97.0.0/24'] } }, 'kubernetes')).message,
      /10\.96\.0\.0\/24 and fd00:10:96::\/112, which never change/,
    )
    equal((await create(cidrs, { spec: { cidrs: ['10.96.0.0/24', 'fd00:10:96::/112'] } }, 'kubernetes')).code, 201)
    equal((await send('DELETE', `${cidrs}/kubernetes`)).code, 403)
  })

  it('takes names that begin with a digit and the newer distributions once all peers do', async () => {
    api.release = '1.32'
    match((await service({}, '7up')).message, /DNS-1035 label/)
    match((await service({ trafficDistribution: 'PreferSameNode' })).message, /supported values: "PreferClose"$/)
    equal((await service({ trafficDistribution: 'PreferClose' })).warnings, '')
    api.release = '1.36'
    equal((await service({ trafficDistribution: 'PreferSameNode' }, '7up')).code, 201)
    match((await service({ trafficDistribution: 'PreferClose' })).warnings, /deprecated/)
  })

  it('warns of each setting that has no effect', async () => {
    await create(`${storage}/storageclasses`, { provisioner: 'shoal.dev/local-path' }, 'folders')
    const volume = (spec: JsonObject): Promise<Answer> =>
      create('/api/v1/persistentvolumes', {
        spec: { capacity: { storage: '1Gi' }, accessModes: ['ReadWriteOnce'], ...spec },
      })
    const level = { type: 'Limited', limited: { lendablePercent: 10, limitResponse: { type: 'Reject' } } }
    const answers = {
      'spec.externalIPs': await service({ externalIPs: ['192.0.2.7'] }),
      'topology-mode': await send('POST', services, {
        metadata: { name: 'auto', annotations: { 'service.kubernetes.io/topology-mode': 'Auto' } },
        spec: { clusterIP: 'None' },
      }),
      'exclude-from-external-load-balancers': await send('POST', '/api/v1/nodes', {
        metadata: { name: 'b', labels: { 'node.kubernetes.io/exclude-from-external-load-balancers': '' } },
      }),
      'spec.fc': await volume({ fc: { wwids: ['a'] } }),
      'spec.mountOptions': await volume({ hostPath: { path: '/a' }, mountOptions: ['noexec'] }),
      'Block of nfs': await volume({ nfs: { server: 'a', path: '/a' }, volumeMode: 'Block' }),
      Recycle: await volume({ hostPath: { path: '/a' }, persistentVolumeReclaimPolicy: 'Recycle' }),
      mountOptions: await create(`${storage}/storageclasses`, {
        provisioner: 'shoal.dev/local-path',
        mountOptions: ['noexec'],
      }),
      'kubernetes.io/aws-ebs': await create(`${storage}/storageclasses`, { provisioner: 'kubernetes.io/aws-ebs' }),
      'spec.seLinuxMount': await create(`${storage}/csidrivers`, { spec: { seLinuxMount: true } }),
      'shoal.dev/local-path': await create(`${storage}/volumeattributesclasses`, {
        driverName: 'shoal.dev/local-path',
        parameters: { a: 'b' },
      }),
      'this claim': await claim({ storageClassName: 'folders', accessModes: ['ReadWriteMany'] }),
      'spec.volumeAttributesClassName': await claim({ storageClassName: 'folders', volumeAttributesClassName: 'fast' }),
      lendablePercent: await create('/apis/flowcontrol.apiserver.k8s.io/v1/prioritylevelconfigurations', {
        spec: level,
      }),
    }
    for (const [setting, { warnings }] of Object.entries(answers))
      match(warnings, new RegExp(`${setting} (has no effect|is not supported) in Shoal`))
    deepEqual([(await service()).warnings, (await claim({ storageClassName: 'folders' })).warnings], ['', ''])
  })

  it('lets a claim that could not grow ask for less again, down to what it has', async () => {
    await claim({ resources: { requests: { storage: '9Gi' } } }, 'shrinking')
    await send('PATCH', `${claims}/shrinking/status`, { status: { phase: 'Bound', capacity: { storage: '2Gi' } } })
    const ask = (size: string): Promise<Answer> =>
      send('PATCH', `${claims}/shrinking`, { spec: { resources: { requests: { storage: size } } } })
    equal((await ask('3Gi')).code, 200)
    match((await ask('2Gi')).message, /can not be less than status\.capacity/)
  })

  it('keeps a data source of any kind for its populator', async () => {
    const { body } = await claim({ dataSourceRef: { apiGroup: 'example.com', kind: 'Backup', name: 'a' } })
    equal(stringIn(body, 'spec', 'dataSource', 'kind'), 'Backup')
  })

  it('counts claims for the quota of their VolumeAttributesClass, also when they change to it', async () => {
    const scopeSelector = {
      matchExpressions: [{ scopeName: 'VolumeAttributesClass', operator: 'In', values: ['gold'] }],
    }
    await create(
      '/api/v1/namespaces/default/resourcequotas',
      { spec: { hard: { persistentvolumeclaims: '1' }, scopeSelector } },
      'gold',
    )
    equal((await claim({ volumeAttributesClassName: 'gold' })).code, 201)
    match((await claim({ volumeAttributesClassName: 'gold' })).message, /exceeded quota: gold/)
    equal((await claim({ volumeAttributesClassName: 'silver' }, 'silver')).code, 201)
    await send('PATCH', `${claims}/silver/status`, { status: { phase: 'Bound' } })
    match(
      (await send('PATCH', `${claims}/silver`, { spec: { volumeAttributesClassName: 'gold' } })).message,
      /exceeded quota: gold/,
    )
  })

  it('says with every answer about Endpoints that they are deprecated', async () => {
    for (const path of ['/api/v1/endpoints', '/api/v1/namespaces/default/endpoints/missing'])
      match((await send('GET', path)).warnings, /v1 Endpoints is deprecated in v1\.33\+/)
    equal((await send('GET', services)).warnings, '')
  })

  it('lets the kubelet of an older guest replace an entry of its CSINode in one step', async () => {
    const entry = (nodeID: string): JsonObject => ({ spec: { drivers: [{ name: 'disks.example.com', nodeID }] } })
    await send('POST', `${storage}/csinodes`, { metadata: { name: 'guest' }, ...entry('one') })
    equal((await send('PATCH', `${storage}/csinodes/guest`, entry('two'))).code, 422)
    api.release = '1.32'
    equal((await send('PATCH', `${storage}/csinodes/guest`, entry('two'))).code, 200)
  })
})
