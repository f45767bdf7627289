// A custom resource that has every kind of field, and a stand-in for the controller that accepts the names of definitions.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { JsonObject } from '../../../node/objects/json.ts'
import { objectIn, stringIn } from '../../../node/objects/access.ts'
import type { ApiFixture } from './api-fixture.ts'

/** The definition that the recordings were made with. */
export const widgets: JsonObject = JSON.parse(readFileSync(join(import.meta.dirname, 'widget.crd.json'), 'utf8'))

/** Creates a definition whose names nobody disputes. */
export async function establish(fixture: ApiFixture, definition: JsonObject): Promise<void> {
  const path = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
  await fixture.transport().send({ method: 'POST', path, body: definition })
  const conditions = ['NamesAccepted', 'Established'].map((type) => ({ type, status: 'True', reason: 'Test', message: '' }))
  await fixture.transport().send({
    method: 'PATCH', path: `${path}/${stringIn(definition, 'metadata', 'name')}/status`, contentType: 'application/merge-patch+json',
    body: { status: { conditions, acceptedNames: objectIn(definition, 'spec', 'names') } },
  })
}
