// The garbage collector while definitions of custom resources change their versions or are deleted.
import { equal, ok } from 'node:assert/strict'
import { silentLogger } from '../../../../node/base/logger.ts'
import { type Client, createClient } from '../../../../node/client/client.ts'
import { ifNotFound } from '../../../../node/client/errors.ts'
import type { Informer } from '../../../../node/client/informer.ts'
import { Informers } from '../../../../node/client/informers.ts'
import {
  configMaps,
  customResourceDefinitions,
  resourceType,
  type ResourceType,
} from '../../../../node/client/resource-types.ts'
import type { ApiObject } from '../../../../node/client/types.ts'
import type { Controller } from '../../../../node/controllers/controller.ts'
import { garbageController } from '../../../../node/controllers/garbage/controller.ts'
import { discoveredCatalog } from '../../../../node/controllers/resource-catalog.ts'
import { patchStatus } from '../../../../node/controllers/writing.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { ApiFixture } from '../../../support/api/api-fixture.ts'
import { eventually } from '../../../support/eventually.ts'

const group = 'example.com'
const schema = { openAPIV3Schema: { type: 'object' } }
const typeOf = (kind: string, version: string) => resourceType(group, version, `${kind.toLowerCase()}s`, kind, true)
const definitionOf = ({ resource }: ResourceType) => `${resource}.${group}`

describe('controllers / garbage / custom resources', () => {
  const clock = systemClock()
  const { signal } = new AbortController()
  let api: ApiFixture
  let client: Client
  let informers: Informers
  let controller: Controller
  let stopWatching: () => void

  before(async () => {
    api = await ApiFixture.start()
    client = createClient(api.transport())
    informers = new Informers({ client, clock, logger: silentLogger })
    controller = garbageController({ client, informers, catalog: discoveredCatalog(api.transport(), clock) } as never)
    // The tests choose the order of the work.
    stopWatching = controller.watch({ add: () => undefined } as never)
    informers.start()
  })

  after(async () => {
    stopWatching()
    await informers.stop()
    await api.stop()
  })

  const isServed = (type: ResourceType) =>
    client
      .resource(type)
      .list()
      .then(() => true, ifNotFound(false))

  async function discover() {
    await controller.reconcile('new kinds', signal)
    await informers.whenSynced()
  }

  /** Defines the kind, and creates an object of it that owns a ConfigMap. Both are named after the resource. */
  async function createOwner(type: ResourceType) {
    const { resource: name, kind, version } = type
    const versions = [{ name: version, served: true, storage: true, schema }]
    const spec = { group, scope: 'Namespaced', names: { plural: name, kind }, versions }
    const definitions = client.resource(customResourceDefinitions)
    const created = await definitions.create({ metadata: { name: definitionOf(type) }, spec })
    const conditions = ['NamesAccepted', 'Established'].map((condition) => ({ type: condition, status: 'True' }))
    const status = { acceptedNames: created.spec.names, conditions }
    await patchStatus(client, informers.of(customResourceDefinitions), created, status)
    await eventually('the kind is served', () => isServed(type))
    const metadata = { name, namespace: 'default' }
    const { uid = '' } = (await client.resource(type).create({ metadata })).metadata
    const ownerReferences = [{ apiVersion: `${group}/${version}`, kind, name, uid }]
    await client.resource(configMaps).create({ metadata: { ...metadata, ownerReferences } })
    await discover()
    await eventually('the dependent is known', () => informers.of(configMaps).cache.get(`default/${name}`))
  }

  const deleteOwner = (type: ResourceType) => client.resource(type).delete(type.resource, 'default')

  async function collectsDependent({ resource: name }: ResourceType) {
    await controller.reconcile(`v1/configmaps default/${name}`, signal)
    return client
      .resource(configMaps)
      .get(name, 'default')
      .then(() => false, ifNotFound(true))
  }

  const untilStopped = (informer: Informer<ApiObject>) =>
    eventually('the informer has stopped', async () => {
      await controller.reconcile('catalog', signal)
      return !informer.hasSynced()
    })

  it('keeps the dependents of an owner whose former version is no longer served', async () => {
    const former = typeOf('Database', 'v1beta1')
    const current = typeOf('Database', 'v1')
    await createOwner(former)
    const informer = informers.discardable(former)
    const versions = [
      { name: 'v1beta1', served: false, storage: false, schema },
      { name: 'v1', served: true, storage: true, schema },
    ]
    await client.resource(customResourceDefinitions).patch(definitionOf(former), undefined, { spec: { versions } })
    await eventually('the former version has no objects', () => informer.cache.list().length === 0)
    equal(await collectsDependent(current), false)
    await discover()
    equal(await collectsDependent(current), false)

    await untilStopped(informer)
    await deleteOwner(current)
    await eventually('the dependent is collected', () => collectsDependent(current))
  })

  it('follows a kind that the preferred version of its group does not have', async () => {
    const experimental = typeOf('Experiment', 'v1alpha1')
    await createOwner(typeOf('Monitor', 'v1'))
    await createOwner(experimental)
    await deleteOwner(experimental)
    await eventually('the dependent is collected', () => collectsDependent(experimental))
  })

  it('follows a deleted kind until its dependents are collected', async () => {
    const type = typeOf('Queue', 'v1')
    await createOwner(type)
    const informer = informers.discardable(type)
    const definitions = client.resource(customResourceDefinitions)
    await deleteOwner(type)
    await definitions.delete(definitionOf(type), undefined)
    await definitions
      .patch(definitionOf(type), undefined, { metadata: { finalizers: null } })
      .catch(ifNotFound(undefined))
    await eventually('the kind is gone', async () => !(await isServed(type)))
    await discover()
    await controller.reconcile('catalog', signal)
    ok(informer.hasSynced())

    await eventually('the dependent is collected', () => collectsDependent(type))
    await untilStopped(informer)
  })

  it('leaves an informer running that another controller uses', async () => {
    await discover()
    const informer = informers.of(configMaps)
    await informers.discard(informer)
    ok(informer.hasSynced())
  })
})
