// Workloads that are pinned to a node which a restore does not find: how they are named, and pinned to another.
import { deepEqual, equal, match } from 'node:assert/strict'
import { kinshipOf } from '../../../../node/backup/restoring/order.ts'
import { claimNamesOf, hasPodSpec, pinsOf, repinned } from '../../../../node/backup/restoring/pins.ts'
import { placeOf } from '../../../../node/backup/restoring/staying.ts'
import { unplaceable, withMissingNodes } from '../../../../node/control/restoring/missing-nodes.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { makeNode } from '../../../support/volumes/volume-fixtures.ts'
import { pinnedTo } from '../folders/fixtures.ts'
import { BackupSite } from '../state/backup-site.ts'

const hostname = 'kubernetes.io/hostname'
const template = (spec: JsonObject) => ({ spec: { template: { spec } } })
const affinity = (...terms: readonly (readonly [operator: string, ...values: string[]])[]): JsonObject => {
  const nodeSelectorTerms = terms.map(([operator, ...values]) => ({
    matchExpressions: [{ key: hostname, operator, values }],
  }))
  return { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } } }
}
const next = (node: string): string => (node === 'lost' ? 'new' : node)

describe('backup / restoring / pins', () => {
  it('finds and replaces a pin of every form, in every kind of workload', () => {
    const forms = [pinnedTo, (node: string) => ({ nodeSelector: { [hostname]: node, disk: 'ssd' } })]
    const kinds = {
      'apps/statefulsets': template,
      'batch/cronjobs': (spec: JsonObject) => ({ spec: { jobTemplate: template(spec) } }),
      'core/pods': (spec: JsonObject) => ({ spec }),
    }
    for (const [resource, of] of Object.entries(kinds)) {
      for (const form of forms) {
        deepEqual(pinsOf(resource, of(form('lost'))), ['lost'])
        deepEqual(repinned(resource, of(form('lost')), next), of(form('new')))
      }
    }
    deepEqual(repinned('batch/jobs', template({ nodeName: 'lost' }), next), template({ nodeName: 'new' }))
  })

  it('takes neither the node of a Pod for a pin, nor a node that is avoided, nor one of several choices', () => {
    deepEqual(pinsOf('core/pods', { spec: { nodeName: 'lost' } }), [])
    for (const spec of [affinity(['NotIn', 'lost']), affinity(['In', 'lost'], ['Exists'])]) {
      const object = template(spec)
      deepEqual(pinsOf('apps/deployments', object), [])
      equal(repinned('apps/deployments', object, next), object)
    }
  })

  it('leaves alone other requirements, other kinds, and pins to nodes that are there', () => {
    const requiring = (node: string): JsonObject => {
      const matchExpressions = [
        { key: 'disk', operator: 'In', values: ['lost'] },
        { key: hostname, operator: 'In', values: [node, 'kept'] },
      ]
      const required = { nodeSelectorTerms: [{ matchExpressions }] }
      return template({ affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } } })
    }
    deepEqual(repinned('apps/deployments', requiring('lost'), next), requiring('new'))
    const [there, foreign] = [requiring('there'), { nodeName: 'lost' }]
    equal(repinned('apps/deployments', there, next), there)
    equal(repinned('example.com/things', foreign, next), foreign)
    deepEqual(['apps/deployments', 'example.com/things'].map(hasPodSpec), [true, false])
  })

  it('names the claims among the volumes', () => {
    const volumes = [{ emptyDir: {} }, { persistentVolumeClaim: { claimName: 'data' } }]
    deepEqual(claimNamesOf('apps/deployments', template({ volumes })), ['data'])
  })

  it('fails a restore for a workload that no node can run, and does not wait for it or its data', async () => {
    const site = new BackupSite()
    try {
      await site.add('nodes', makeNode('a'), makeNode('b'))
      const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: 'data' } }]
      const objects = {
        db: template({ ...pinnedTo('lost'), volumes }),
        either: template(affinity(['In', 'lost', 'a'])),
        stopped: { spec: { ...template(pinnedTo('old')).spec, replicas: 0 } },
      }
      const workloads = Object.entries(objects).map(([name, object]) => {
        const key = `/registry/apps/deployments/shop/${name}`
        return { key, place: placeOf(key), object, ...kinshipOf(object) }
      })
      const keys = workloads.map(({ key }) => key)
      const [data, other] = [
        { claim: 'shop/data', at: '' },
        { claim: 'shop/other', at: '' },
      ]
      const blank = { made: '', isOther: true, asks: false, counts: { made: 3, changed: 0, kept: 0 } }
      const report = { ...blank, lines: [], notes: [], failed: [], volumes: [data, other], workloads: keys }
      const { store } = site.parts
      const result = withMissingNodes(store, report, unplaceable(store, workloads))
      match(result.failed.join('\n'), /^shop\/db can run only on lost, .*`--node lost=a`.*\(other nodes: b\)$/)
      match(result.notes.join('\n'), /^shop\/stopped can run only on old, [^\n]*$/)
      deepEqual([result.volumes, result.workloads], [[other], keys.slice(1)])
    } finally {
      site.remove()
    }
  })
})
