// Where the Pods of a deployed project go.
import { deepEqual } from 'node:assert/strict'
import type { Node } from '../../../../node/objects/generated/core-v1.ts'
import { pinnedTo, ProjectPlane, reserving } from '../../../support/controllers/project-plane.ts'

describe('scheduler / projects / ranking', () => {
  let plane: ProjectPlane
  beforeEach(async () => {
    plane = new ProjectPlane()
    await plane.start()
  })
  afterEach(() => plane.stop())

  it('keeps the services on one machine of a LAN, also if the database comes last', async () => {
    for (const name of ['a', 'b', 'c']) plane.addNode(name)
    await plane.addService('web', 1, reserving('2Gi'))
    await plane.addDatabase()
    await plane.addService('worker')
    deepEqual([plane.placesOf('db'), plane.placesOf('worker')], [plane.placesOf('web'), plane.placesOf('web')])
  })

  describe('with a host, a public server and homes', () => {
    beforeEach(() => {
      plane.addHomes()
      plane.addHost()
    })
    const fillServer = async (): Promise<void> => {
      const spec = { ...reserving('3Gi'), ...pinnedTo('server') }
      plane.deploy('other', 1, 'app', { template: { metadata: { labels: { app: 'other' } }, spec } })
      await plane.runKubelets()
    }

    it('takes the server before the Ingress exists, though other machines are emptier', async () => {
      await fillServer()
      await plane.addDatabase()
      await plane.addService('web')
      deepEqual([plane.placesOf('db'), plane.placesOf('web')], [['server'], ['server']])
    })

    it('follows a database for which the server had no room', async () => {
      await fillServer()
      await plane.addDatabase(reserving('2Gi'))
      await plane.addService('web')
      deepEqual(
        plane.placesOf('web'),
        plane.placesOf('db').filter((name) => name !== 'server'),
      )
    })

    it('stays in the site of the volume if its machine is full', async () => {
      await plane.addDatabase({ ...pinnedTo('box-1'), ...reserving('3Gi') })
      await plane.addService('web', 1, reserving('2Gi'))
      deepEqual(plane.placesOf('web'), ['box-2'])
    })

    it('spreads replicas, and keeps one with the data through updates and scaling', async () => {
      await plane.addDatabase(pinnedTo('box-2'))
      await plane.addService('web', 3)
      for (const version of ['2', '3', '4']) {
        await plane.change('web', { replicas: 3 })
        await plane.update('web', { version })
        deepEqual(plane.placesOf('web'), ['box-1', 'box-2', 'server'])
        await plane.change('web', { replicas: 1 })
        deepEqual(plane.placesOf('web'), ['box-2'])
      }
    })

    it('yields to the lightest preference of the user', async () => {
      const preference = { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['far'] }] }
      const nodeAffinity = { preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 1, preference }] }
      await plane.addDatabase()
      await plane.addService('web', 1, { affinity: { nodeAffinity } })
      deepEqual(plane.placesOf('web'), ['far'])
    })

    it('yields to a taint that only asks', async () => {
      await plane.addDatabase(pinnedTo('box-1'))
      const spec = { taints: [{ key: 'busy', effect: 'PreferNoSchedule' }] }
      plane.api.change('/api/v1/nodes/box-1', (node: Node) => ({ ...node, spec }))
      await plane.addService('web')
      deepEqual(plane.placesOf('web'), ['box-2'])
    })
  })
})
