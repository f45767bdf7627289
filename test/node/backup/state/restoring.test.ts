// A backup of one API is restored into another, and into the same one after things went wrong.
import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict'
import { Readable } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { createClient } from '../../../../node/client/client.ts'
import { takeBackup } from '../../../../node/backup/state/taking.ts'
import { noReview, type RestoreWish } from '../../../../node/backup/state/restore-wish.ts'
import { restoreBackup, type RestoringParts } from '../../../../node/backup/state/restoring.ts'
import { badSelector, restoreBrokeOff, secretsClosed } from '../../../../node/backup/errors.ts'
import type { RestoreReport } from '../../../../node/base/control.ts'
import type { ObjectRanges } from '../../../../node/base/cluster-network.ts'
import { numberIn, objectIn, objectsIn, stringIn, stringsIn, valueIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'

const passphrase = 'four words that nobody says'

class Site {
  readonly api: ApiFixture
  readonly #cluster: string
  readonly #dataKey: Buffer

  constructor(api: ApiFixture, cluster: string, dataKey = Buffer.alloc(32, 7)) {
    this.api = api
    this.#cluster = cluster
    this.#dataKey = dataKey
  }

  get parts(): RestoringParts & Parameters<typeof takeBackup>[0] {
    const keys = {
      dataKey: () => this.#dataKey,
      dataKeys: () => ({ key: this.#dataKey, earlier: undefined, generation: 0 }),
    }
    const peer = { identity: { file: { cluster: this.#cluster } }, keys, agreed: this.api.agreed, peers: () => [] }
    return {
      store: this.api.agreed.store,
      peer,
      client: createClient(this.api.transport()),
      clock: systemClock(),
    } as unknown as RestoringParts & Parameters<typeof takeBackup>[0]
  }

  async save(sealed = false): Promise<Buffer> {
    return buffer(
      Readable.from((await takeBackup(this.parts, sealed ? { passphrase, withKeys: false } : undefined)).content),
    )
  }

  restore(file: Buffer, wish: Partial<RestoreWish> = {}): Promise<RestoreReport> {
    return restoreBackup({ ...this.parts, review: noReview }, Readable.from([file]), {
      isTrial: false,
      mayChange: false,
      withoutSecrets: false,
      takesKeys: false,
      passphrase,
      ...wish,
    })
  }

  send(method: 'GET' | 'POST' | 'DELETE' | 'PUT', path: string, body?: JsonObject): Promise<JsonObject> {
    return this.api.transport().send({ method, path, ...(body === undefined ? {} : { body }) }) as Promise<JsonObject>
  }

  async find(path: string): Promise<JsonObject | undefined> {
    return this.send('GET', path).catch(() => undefined)
  }
}

const shop = '/api/v1/namespaces/shop'
const apps = '/apis/apps/v1/namespaces/shop'
const container = { name: 'c', image: 'busybox' }
const template = { metadata: { labels: { app: 'web' } }, spec: { containers: [container] } }

describe('backup / state / restoring', function () {
  this.timeout(60_000)
  let old: Site
  let fresh: Site
  before(async () => {
    old = new Site(await ApiFixture.start(), 'old')
    await old.send('POST', '/api/v1/namespaces', { metadata: { name: 'shop', labels: { team: 'a' } } })
    await old.send('POST', `${shop}/serviceaccounts`, { metadata: { name: 'default' } })
    await old.send('POST', `${shop}/configmaps`, { metadata: { name: 'settings' }, data: { colour: 'blue' } })
    await old.send('POST', `${shop}/secrets`, { metadata: { name: 'door' }, stringData: { word: 'sesame' } })
    await old.send('POST', `${shop}/services`, {
      metadata: { name: 'web' },
      spec: { type: 'NodePort', selector: { app: 'web' }, ports: [{ port: 80 }] },
    })
    const deployment = await old.send('POST', `${apps}/deployments`, {
      metadata: { name: 'web', labels: { app: 'web' } },
      spec: { replicas: 1, selector: { matchLabels: { app: 'web' } }, template },
    })
    const owner = (kind: string, of: JsonObject) => ({
      apiVersion: 'apps/v1',
      kind,
      name: stringIn(of, 'metadata', 'name'),
      uid: stringIn(of, 'metadata', 'uid'),
      controller: true,
    })
    const set = await old.send('POST', `${apps}/replicasets`, {
      metadata: { name: 'web-1', labels: { app: 'web' }, ownerReferences: [owner('Deployment', deployment)] },
      spec: { replicas: 1, selector: { matchLabels: { app: 'web' } }, template },
    })
    await old.send('POST', `${shop}/pods`, {
      metadata: { name: 'web-1-x', ownerReferences: [owner('ReplicaSet', set)] },
      spec: { containers: [container] },
    })
    await old.send('POST', `${shop}/pods`, { metadata: { name: 'bare' }, spec: { containers: [container] } })
    await old.send('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
      metadata: { name: 'toys.example.com' },
      spec: {
        group: 'example.com',
        scope: 'Namespaced',
        names: { kind: 'Toy', plural: 'toys' },
        versions: [
          {
            name: 'v1',
            served: true,
            storage: true,
            schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
          },
        ],
      },
    })
    await old.send('POST', '/api/v1/nodes', { metadata: { name: 'machine' } })
  })
  beforeEach(async () => {
    fresh = new Site(await ApiFixture.start(), 'new', Buffer.alloc(32, 7))
  })
  afterEach(() => fresh.api.stop())
  after(() => old.api.stop())

  it('makes a new cluster of the old one: same uids, same addresses, Pods anew', async () => {
    const report = await fresh.restore(await old.save(true))
    deepEqual([report.isOther, report.asks, report.failed, report.counts.changed], [true, false, [], 0])
    for (const path of [
      `${apps}/deployments/web`,
      `${apps}/replicasets/web-1`,
      `${shop}/services/web`,
      `${shop}/configmaps/settings`,
    ]) {
      const [before, now] = [await old.find(path), await fresh.find(path)]
      deepEqual(
        [objectIn(now, 'spec'), valueIn(now, 'metadata', 'uid')],
        [objectIn(before, 'spec'), valueIn(before, 'metadata', 'uid')],
        path,
      )
    }
    equal(
      Buffer.from(stringIn(await fresh.find(`${shop}/secrets/door`), 'data', 'word'), 'base64').toString(),
      'sesame',
    )
    equal(await fresh.find(`${shop}/pods/web-1-x`), undefined)
    const [before, bare] = [await old.find(`${shop}/pods/bare`), await fresh.find(`${shop}/pods/bare`)]
    ok(stringIn(bare, 'metadata', 'uid') !== stringIn(before, 'metadata', 'uid'))
    equal(await fresh.find('/api/v1/nodes/machine'), undefined)
    ok(await fresh.find('/apis/apiextensions.k8s.io/v1/customresourcedefinitions/toys.example.com'))
    // A node port that a restored Service has is taken.
    const port = valueIn(objectIn(await fresh.find(`${shop}/services/web`), 'spec'), 'ports')
    await rejects(
      fresh.send('POST', `${shop}/services`, {
        metadata: { name: 'other' },
        spec: { type: 'NodePort', ports: port as JsonObject[] },
      }),
      /allocated/,
    )
  })

  it('again it changes nothing', async () => {
    const file = await old.save()
    await fresh.restore(file)
    const revision = fresh.api.agreed.store.revision()
    const { counts } = await fresh.restore(file)
    deepEqual([counts.made, counts.changed, fresh.api.agreed.store.revision()], [0, 0, revision])
  })

  it('in a running cluster, brings back what is missing and asks before it sets back what was changed', async () => {
    await fresh.restore(await old.save())
    const file = await fresh.save()
    const settings = `${shop}/configmaps/settings`
    const now = await fresh.find(settings)
    await fresh.send('PUT', settings, { ...now, data: { colour: 'red' } })
    await fresh.send('DELETE', `${shop}/services/web`)
    await fresh.send('POST', `${shop}/configmaps`, { metadata: { name: 'newer' } })
    const trial = await fresh.restore(file, { isTrial: true })
    deepEqual(trial.lines, ['~ core/configmaps shop/settings (data.colour)', '+ core/services shop/web'])
    const asked = await fresh.restore(file)
    deepEqual([asked.asks, asked.counts.changed, await fresh.find(`${shop}/services/web`)], [true, 1, undefined])
    await fresh.restore(file, { mayChange: true })
    equal(stringIn(await fresh.find(settings), 'data', 'colour'), 'blue')
    ok(await fresh.find(`${shop}/services/web`))
    ok(await fresh.find(`${shop}/configmaps/newer`))
  })

  it('restores a part: a namespace, or what has labels', async () => {
    const file = await old.save()
    const selected = await fresh.restore(file, { selector: 'app=web' })
    deepEqual(selected.lines, [
      '+ core/namespaces shop',
      '+ apps/deployments shop/web',
      '+ apps/replicasets shop/web-1',
    ])
    deepEqual((await fresh.restore(file, { namespace: 'shop' })).lines, [
      '+ core/secrets shop/door',
      '+ core/configmaps shop/settings',
      '+ core/serviceaccounts shop/default',
      '+ core/services shop/web',
      '+ core/pods shop/bare',
    ])
    await rejects(fresh.restore(file, { selector: 'a==b==c' }), badSelector.is)
  })

  it('a Service whose address others have gets another one', async () => {
    const file = await old.save()
    const { clusterIP } = objectIn(await old.find(`${shop}/services/web`), 'spec')
    await fresh.send('POST', '/api/v1/namespaces/default/services', {
      metadata: { name: 'first' },
      spec: { clusterIP, ports: [{ port: 80 }] },
    })
    const { notes } = await fresh.restore(file)
    match(notes.join(), /core\/services shop\/web gets another address or port/)
    ok(stringIn(await fresh.find(`${shop}/services/web`), 'spec', 'clusterIP') !== clusterIP)
  })

  it('Secrets that are not sealed open only where their key is', async () => {
    const stranger = new Site(fresh.api, 'new', Buffer.alloc(32, 8))
    const file = await old.save()
    await rejects(
      stranger.restore(file),
      (error) => secretsClosed.is(error) && /such as shop\/door/.test(error.message),
    )
    equal(await stranger.find(shop), undefined)
    const { notes } = await stranger.restore(file, { withoutSecrets: true })
    match(notes.join(), /1 Secrets stay away/)
    ok(await stranger.find(`${shop}/configmaps/settings`))
  })

  it('says how far it came when the majority is lost, and goes on from there', async () => {
    const file = await old.save()
    const { agreed } = fresh.api
    const commit = agreed.commit.bind(agreed)
    let left = 1
    agreed.commit = (transaction) => {
      agreed.hasMajority = left-- > 0
      return commit(transaction)
    }
    await rejects(fresh.restore(file), (error) => restoreBrokeOff.is(error) && /after [1-8] of/.test(error.message))
    agreed.commit = commit
    agreed.hasMajority = true
    deepEqual((await fresh.restore(file)).failed, [])
    ok(await fresh.find(`${apps}/deployments/web`))
  })
})

describe('backup / state / restoring into other ranges', function () {
  this.timeout(60_000)
  const services = '/api/v1/namespaces/default/services'
  const names = Array.from({ length: 40 }, (_, at) => `many-${at}`)
  const wish = { isTrial: false, mayChange: false, withoutSecrets: false, takesKeys: false }
  let file: Buffer
  let site: Site
  const restore = (ranges: ObjectRanges): Promise<RestoreReport> =>
    restoreBackup({ ...site.parts, ranges, review: noReview }, Readable.from([file]), wish)
  const specOf = async (name: string): Promise<JsonObject> => objectIn(await site.find(`${services}/${name}`), 'spec')
  const nodePortOf = (spec: JsonObject): number => numberIn(objectsIn(spec, 'ports')[0], 'nodePort') ?? 0
  before(async () => {
    const old = new Site(await ApiFixture.start(), 'old')
    const make = (name: string, spec: JsonObject): Promise<JsonObject> =>
      old.send('POST', services, { metadata: { name }, spec: { ports: [{ port: 80 }], ...spec } })
    await make('dual', { clusterIP: 'fd00:10:96::5', ipFamilyPolicy: 'RequireDualStack' })
    await make('headless', { clusterIP: 'None' })
    await make('local', { type: 'LoadBalancer', externalTrafficPolicy: 'Local', clusterIP: '10.96.0.77' })
    for (const name of names) await make(name, { type: 'NodePort' })
    file = await old.save()
    await old.api.stop()
  })
  afterEach(() => site.api.stop())

  it('each Service gets values of its own within them, with a note; again it changes nothing', async () => {
    const ranges = { pods: '10.32.0.0/16', services: '172.20.0.0/24', nodePorts: { first: 20_000, last: 20_049 } }
    site = new Site(await ApiFixture.withRanges(ranges), 'new')
    const report = await restore(ranges)
    deepEqual([report.failed, report.notes.length], [[], names.length + 2])
    match(
      report.notes.join('\n'),
      /default\/local had address 10\.96\.0\.77, node port 3\d+, node port 3\d+ outside the ranges/,
    )
    const specs = await Promise.all([...names, 'local'].map(specOf))
    const addresses = specs
      .map((spec) => stringIn(spec, 'clusterIP'))
      .filter((address) => address.startsWith('172.20.0.'))
    const ports = [...specs.map(nodePortOf), numberIn(specs.at(-1), 'healthCheckNodePort') ?? 0].filter(
      (port) => port >= 20_000 && port <= 20_049,
    )
    deepEqual([new Set(addresses).size, new Set(ports).size], [41, 42])
    match(stringsIn(await specOf('dual'), 'clusterIPs').join(), /^fd00:10:96::5,172\.20\.0\.\d+$/)
    equal(stringIn(await specOf('headless'), 'clusterIP'), 'None')
    const { counts } = await restore(ranges)
    deepEqual([counts.made, counts.changed], [0, 0])
  })

  it('what lies within stays, and Services for which no port is left are named while the others come back', async () => {
    const ranges = { pods: '10.32.0.0/16', services: '10.96.0.0/16', nodePorts: { first: 20_000, last: 20_039 } }
    site = new Site(await ApiFixture.withRanges(ranges), 'new')
    const { failed } = await restore(ranges)
    deepEqual(
      failed.map((line) => line.replace(/^.*: /, '')),
      Array.from({ length: 2 }, () => 'no value is left in the range 20000-20039'),
    )
    equal(stringIn(await specOf('local'), 'clusterIP'), '10.96.0.77')
  })

  it('brings back a Pod that is invalid today, with a note', async () => {
    const site = new Site(await ApiFixture.start(), 'one')
    const [pods, key] = ['/api/v1/namespaces/default/pods', '/registry/core/pods/default/early']
    try {
      await site.send('POST', pods, {
        metadata: { name: 'early' },
        spec: { subdomain: 'wanted-name', containers: [container] },
      })
      const stored = Buffer.from(site.api.agreed.store.get(key)?.value ?? []).toString()
      const value = Buffer.from(stored.replace('wanted-name', 'Wanted_Name'))
      await site.api.agreed.commit({ conditions: [], writes: [{ kind: 'put', key, value, terminating: false }] })
      const file = await site.save()
      await site.send('DELETE', `${pods}/early`)
      match((await site.restore(file)).notes.join(), /early: spec\.subdomain: .*kept as it was stored/)
      equal(stringIn(await site.find(`${pods}/early`), 'spec', 'subdomain'), 'Wanted_Name')
    } finally {
      await site.api.stop()
    }
  })
})
