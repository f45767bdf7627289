// Asks the real server about rules. It takes the functions that came with its own release only in rules that are stored
// already, so each definition is put into its etcd first, and then changed in a dry run.
import { randomUUID } from 'node:crypto'
import { objectsIn, stringIn } from '../../../node/objects/access.ts'
import type { JsonObject } from '../../../node/objects/json.ts'
import type { RealServer } from '../real-server.ts'
import type { Judge } from './measure.ts'

const versionsOf = (openAPIV3Schema: JsonObject): readonly JsonObject[] => [
  { name: 'v1', served: false, storage: true, schema: { openAPIV3Schema } },
]

async function store(etcd: string, group: string, schema: JsonObject): Promise<void> {
  const definition = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `rules.${group}`, uid: randomUUID(), creationTimestamp: new Date().toISOString() },
    spec: { group, scope: 'Cluster', names: { kind: 'Rule', plural: 'rules' }, versions: versionsOf(schema) },
  }
  const key = btoa(`/registry/apiextensions.k8s.io/customresourcedefinitions/rules.${group}`)
  const value = Buffer.from(JSON.stringify(definition)).toString('base64')
  const answer = await fetch(`http://${etcd}/v3/kv/put`, { method: 'POST', body: JSON.stringify({ key, value }) })
  if (!answer.ok) throw new Error(`etcd did not store the definition: ${await answer.text()}`)
}

/** The real server's objections. */
export const realJudge =
  ({ server, etcdEndpoints: [etcd = ''] }: RealServer): Judge =>
  async (schema) => {
    const group = `${randomUUID()}.example.test`
    await store(etcd, group, schema)
    const { body } = await server.send({
      method: 'PATCH',
      path: `/apis/apiextensions.k8s.io/v1/customresourcedefinitions/rules.${group}?dryRun=All`,
      contentType: 'application/merge-patch+json',
      // The rules of an unchanged schema may cost anything.
      body: { spec: { versions: versionsOf({ ...schema, description: 'changed' }) } },
    })
    const said = new Map<number, string>()
    for (const cause of objectsIn(body, 'details', 'causes')) {
      const at = /validations\[(\d+)\]\.rule$/.exec(stringIn(cause, 'field'))?.[1]
      if (at !== undefined && !said.has(Number(at))) said.set(Number(at), stringIn(cause, 'message'))
    }
    if (said.size === 0) throw new Error(`no rule was refused: ${stringIn(body, 'message')}`)
    return said
  }
