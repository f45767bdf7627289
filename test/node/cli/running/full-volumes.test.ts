// What `shoal run` says if it cannot start on a full disk, against the real API server and controllers.
import { doesNotMatch, match } from 'node:assert/strict'
import { nodes, persistentVolumeClaims, persistentVolumes } from '../../../../node/client/resource-types.ts'
import { Typing } from '../../../support/projects/typing.ts'

describe('cli / running / full volumes', function () {
  this.timeout(180_000)
  const shoal = new Typing()

  it('names the node and the folder of a volume, if that disk is full', async () => {
    const { client, namespace } = shoal.bench
    shoal.compose({ db: { image: 'one', volumes: ['data:/data'] } })
    await shoal.ok('deploy')
    const home = { key: 'kubernetes.io/hostname', operator: 'In', values: ['box'] }
    const nodeAffinity = { required: { nodeSelectorTerms: [{ matchExpressions: [home] }] } }
    const spec = { capacity: { storage: '1Gi' }, accessModes: ['ReadWriteOnce'], local: { path: '/srv/a' } }
    await client.resource(persistentVolumes).create({ metadata: { name: 'a' }, spec: { ...spec, nodeAffinity } })
    await client.resource(persistentVolumeClaims).patch('data', namespace, { spec: { volumeName: 'a' } })
    await client.resource(nodes).create({ metadata: { name: 'box' } })
    await shoal.ok('run -d --name taken --entrypoint true db')
    const refusedRun = (): Promise<string> => shoal.fails('run -d --name taken --entrypoint true db')
    doesNotMatch(await refusedRun(), /is full/)
    const status = { conditions: [{ type: 'DiskPressure', status: 'True' }] }
    await client.resource(nodes).patch('box', undefined, { status }, { subresource: 'status' })
    match(await refusedRun(), /The disk of box is full\. .* of the volume data on that node, in \/srv\/a\n/)
  })
})
