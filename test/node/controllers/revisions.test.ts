// The history of templates: one that a later release writes differently stays the same revision, and numbers always
// grow.
import { equal, ok } from 'node:assert/strict'
import { sameTemplate, templateHash } from '../../../node/controllers/deployment/revisions.ts'
import { planRevision } from '../../../node/controllers/revisions.ts'
import type { PodTemplateSpec } from '../../../node/objects/generated/core-v1.ts'

function template(time: string, pullPolicy: string): PodTemplateSpec {
  const volumes = `[
    { "name": "data", "image": { ${pullPolicy} "reference": "data:1" } },
    { "name": "scratch", "ephemeral": { "volumeClaimTemplate": { "metadata": { ${time} }, "spec": {} } } }]`
  return JSON.parse(
    `{ "metadata": { ${time} }, "spec": { "containers": [{ "name": "main" }], "volumes": ${volumes} } }`,
  )
}

const earlier = template('"creationTimestamp": null', '')
const later = template('', '"pullPolicy": "IfNotPresent",')
const changed = template('', '"pullPolicy": "Always",')
const owner = (of: PodTemplateSpec) => ({ metadata: { name: 'db', uid: 'u' }, spec: { template: of } })

describe('controllers / revisions', () => {
  const { update: kept } = planRevision(owner(earlier), 'StatefulSet', [], 0)

  it('rolls nothing out for a template that is only written differently', () => {
    equal(planRevision(owner(later), 'StatefulSet', [kept], 0).kind, 'found')
    ok(sameTemplate(earlier, later))
  })

  it('names a template as earlier releases did', () => {
    const plain = template('', '')
    equal(planRevision(owner(plain), 'StatefulSet', [], 0).update.metadata.name, 'db-77f6f9cb44')
    equal(templateHash(plain, 0), '654bb4675')
  })

  it('rolls out a template that was changed', () => {
    equal(planRevision(owner(changed), 'StatefulSet', [kept], 0).kind, 'create')
    ok(!sameTemplate(earlier, changed))
  })

  it('gives a higher number after one beyond 2^53', () => {
    const revision = 2 ** 61
    ok(planRevision(owner(changed), 'StatefulSet', [{ ...kept, revision }], 0).update.revision > revision)
  })
})
