// What may change in a Job, and what its controller may report.
import { deepEqual } from 'node:assert/strict'
import { mapField, objectIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'
import { jobs } from '../../../../node/resources/workloads/job.ts'
import { judged } from '../../../support/api/judged.ts'

const container = { name: 'a', image: 'i' }
const startTime = '2026-01-01T00:00:00Z'
const condition = (type: string): JsonObject => ({ type, status: 'True' })

function stored(suspend: boolean, status: JsonObject = {}): JsonObject {
  const spec = { suspend, template: { spec: { restartPolicy: 'Never', containers: [container] } } }
  const { object } = judged(jobs, { metadata: { name: 'j', namespace: 'n' }, spec })
  return { ...object, metadata: { ...objectIn(object, 'metadata'), resourceVersion: '1' }, status }
}

function changed(job: JsonObject, more: JsonObject): readonly string[] {
  const wanted = mapField(job, 'spec', (spec) =>
    mapField(spec, 'template', (template) => mapField(template, 'spec', (pod) => ({ ...pod, ...more }))),
  )
  return judged(jobs, wanted, job).fields
}

describe('resources / workloads / job', () => {
  const placed = {
    nodeSelector: { disk: 'ssd' },
    containers: [{ ...container, resources: { requests: { cpu: '2' } } }],
  }

  it('shares the labels of its template, with the generated ones, unless it has its own', () => {
    const template = { metadata: { labels: { app: 'a' } }, spec: { restartPolicy: 'Never', containers: [container] } }
    const labels = (own?: JsonObject): readonly string[] =>
      Object.keys(
        objectIn(
          judged(jobs, { metadata: { name: 'j', namespace: 'n', labels: own }, spec: { template } }).object,
          'metadata',
          'labels',
        ),
      )
    deepEqual([labels().includes('job-name'), labels().includes('app'), labels({ app: 'a' })], [true, true, ['app']])
  })

  it('lets a suspended Job change where its Pods run and what they need, once none is left', () => {
    deepEqual(changed(stored(true), placed), [])
    deepEqual(changed(stored(true, { startTime, conditions: [condition('Suspended')] }), placed), [])
    deepEqual(changed(stored(true, { startTime, active: 1, conditions: [condition('Suspended')] }), placed), [
      'spec.template',
    ])
  })

  it('keeps all else of the template, and all of it while the Job runs', () => {
    deepEqual(changed(stored(true), { containers: [{ ...container, image: 'other' }] }), ['spec.template'])
    deepEqual(changed(stored(false), placed), ['spec.template'])
  })

  it('is complete only after its criteria are met, and stays so', () => {
    const reported = (status: JsonObject, before: JsonObject): readonly string[] =>
      judged(jobs, stored(false, status), stored(false, before), 'status').fields
    const complete = {
      startTime,
      completionTime: startTime,
      succeeded: 1,
      conditions: [condition('SuccessCriteriaMet'), condition('Complete')],
    }
    deepEqual(reported(complete, { startTime }), [])
    deepEqual(
      new Set(reported({ ...complete, conditions: [condition('Complete')] }, { startTime })),
      new Set(['status.conditions']),
    )
    deepEqual(reported({ ...complete, succeeded: 0 }, complete), ['status.succeeded'])
  })
})
