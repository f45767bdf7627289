// YAML that Kubernetes refuses is refused here as well, and what it keeps is kept: the objects of same-answer.yaml.
import { deepEqual } from 'node:assert/strict'
import { join } from 'node:path'
import { objectsIn, stringIn, valueIn } from '../../node/objects/access.ts'
import type { Answer } from '../compare/server.ts'
import { readObjects } from '../compare/shapes.ts'
import { startShoal } from '../compare/shoal-server.ts'
import { Side } from '../compare/side.ts'

const refusedFields = {
  'no-size': ['spec.volumeClaimTemplates[0].spec.accessModes', 'spec.volumeClaimTemplates[0].spec.resources[storage]'],
  'bad-backend': ['spec.defaultBackend.service.name'],
  'no-group': ['spec.scaleTargetRef.apiVersion'],
  ephemeral: ['spec.template.spec.ephemeralContainers'],
}

describe('golden / same answer', () => {
  const answers = new Map<string, Answer>()

  before(async function () {
    this.timeout(30_000)
    const { server, end } = await startShoal()
    try {
      for (const body of readObjects(join(import.meta.dirname, 'same-answer.yaml'))) {
        const path = `${await new Side(server).collectionOf(body, 'default')}?dryRun=All`
        answers.set(stringIn(body, 'metadata', 'name'), await server.send({ method: 'POST', path, body }))
      }
    } finally {
      await end()
    }
  })

  for (const [name, fields] of Object.entries(refusedFields)) {
    it(`refuses ${name}`, () => {
      const answer = answers.get(name)
      deepEqual([answer?.code, objectsIn(answer?.body, 'details', 'causes').map(({ field }) => field)], [422, fields])
    })
  }

  it('keeps hostUsers of a Pod, which has a generation', () => {
    const pod = answers.get('own-users')?.body
    deepEqual([valueIn(pod, 'spec', 'hostUsers'), valueIn(pod, 'metadata', 'generation')], [false, 1])
  })
})
