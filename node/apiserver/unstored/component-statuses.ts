// The resource componentstatuses (`kubectl get cs`), which older health checks ask. Under the names of Kubernetes'
// programs it tells of what does their work here. Source: API reference, core/v1 ComponentStatus.
import { objectsIn, stringIn } from '../../objects/access.ts'
import { encodeObject } from '../../objects/encoding.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import { completeKind } from '../../resources/kind.ts'
import type { Column } from '../../resources/types.ts'
import { notFound } from '../status.ts'
import { readListOptions, selects } from '../verbs/list-options.ts'
import type { Unstored, UnstoredDeps, Work } from './types.ts'

const warnings = ['v1 ComponentStatus is deprecated in v1.19+']

const column = (name: string): Column => ({ name, type: 'string', format: name === 'Name' ? 'name' : '', priority: 0 })

function cells(status: JsonObject): readonly Json[] {
  const [healthy] = objectsIn(status, 'conditions')
  const isHealthy = stringIn(healthy, 'status') === 'True'
  return [
    stringIn(status, 'metadata', 'name'),
    isHealthy ? 'Healthy' : 'Unhealthy',
    stringIn(healthy, 'message'),
    stringIn(healthy, 'error'),
  ]
}

const definition = completeKind(
  {
    group: '',
    version: 'v1',
    resource: 'componentstatuses',
    singular: 'componentstatus',
    kind: 'ComponentStatus',
    namespaced: false,
    shortNames: ['cs'],
    categories: [],
    verbs: ['get', 'list'],
    columns: ['Name', 'Status', 'Message', 'Error'].map(column),
  },
  { definition: 'io.k8s.api.core.v1.ComponentStatus', cells },
)

function component(name: string, isHealthy: boolean, otherwise: string): JsonObject {
  return {
    metadata: { name },
    conditions: [{ type: 'Healthy', status: isHealthy ? 'True' : 'False', message: isHealthy ? 'ok' : otherwise }],
  }
}

async function components({ rest, isWorking }: UnstoredDeps): Promise<readonly JsonObject[]> {
  const hasQuorum = (await rest.storage.fresh()) === undefined
  const ofWork = (name: string, work: Work): JsonObject =>
    component(name, hasQuorum && isWorking(work), 'no node does this work now; see shoal status')
  return [
    ofWork('controller-manager', 'controllers'),
    component('etcd-0', hasQuorum, 'this node reaches no quorum; see shoal doctor'),
    ofWork('scheduler', 'scheduler'),
  ]
}

/** Answers a get or a list. */
export const componentStatuses: Unstored = {
  definition,
  answer: async (deps, call, { name }) => {
    const all = await components(deps)
    if (name !== '') {
      const found = all.find((one) => stringIn(one, 'metadata', 'name') === name)
      if (found === undefined) throw notFound(definition, name)
      return {
        kind: 'value',
        code: 200,
        definition,
        value: { kind: definition.kind, apiVersion: 'v1', ...found },
        warnings,
      }
    }
    const { selection } = readListOptions(call.query, definition)
    const revision = deps.rest.storage.store.revision()
    const items = all
      .filter((one) => selects(selection, definition, one))
      .map((one) => ({ key: '', value: encodeObject(one), revision, createRevision: revision, terminating: false }))
    return { kind: 'list', definition, items, revision }
  },
}
