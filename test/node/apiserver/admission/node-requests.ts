// Puts a node's requests to the NodeRestriction plugin, in a cluster of a few Pods, and compares the answers.
import { deepEqual, equal } from 'node:assert/strict'
import { nodeRestriction } from '../../../../node/apiserver/admission/node-restriction.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'

export const mirror = { 'kubernetes.io/config.mirror': 'x' }
export const owner = { apiVersion: 'v1', kind: 'Node', name: 'mynode', uid: 'mynode-uid', controller: true }

export const podOf = (
  name: string,
  nodeName: string,
  metadata: JsonObject = {},
  spec: JsonObject = {},
): JsonObject => ({
  metadata: { name, namespace: 'ns', uid: `${name}-uid`, ...metadata },
  spec: { nodeName, containers: [], ...spec },
})
export const mirrorOf = (spec: JsonObject = {}, metadata: JsonObject = {}): JsonObject =>
  podOf('made-up', 'mynode', { annotations: mirror, ownerReferences: [owner], ...metadata }, spec)

export const stored: { readonly [key: string]: JsonObject } = {
  'pods ns/mine': podOf('mine', 'mynode'),
  'pods ns/asking': podOf(
    'asking',
    'mynode',
    {},
    { volumes: [{ name: 'api', projected: { sources: [{ serviceAccountToken: { path: 'token' } }] } }] },
  ),
  'pods ns/other': podOf('other', 'othernode'),
  'pods ns/unbound': podOf('unbound', ''),
  'nodes /mynode': { metadata: { name: 'mynode', uid: 'mynode-uid' } },
}

export interface Asked {
  readonly what?: string
  readonly operation?: string
  readonly subresource?: string
  readonly namespace?: string
  readonly name?: string
  readonly object?: JsonObject
  readonly old?: JsonObject
  readonly user?: string
  readonly objects?: typeof stored
}

export const definitionOf = (what: string): { readonly group: string; readonly resource: string } => ({
  group: what.split('/')[0] ?? '',
  resource: what.split('/')[1] ?? '',
})

/** The refusal without its beginning; `yes` if there is none. */
export async function ask({
  what = '/pods',
  operation = 'create',
  subresource = '',
  namespace = 'ns',
  name = '',
  object = {},
  old,
  user = 'system:node:mynode',
  objects = stored,
}: Asked): Promise<string> {
  const groups = user.startsWith('system:node:') ? ['system:nodes'] : []
  const request = {
    definition: definitionOf(what),
    operation,
    subresource,
    namespace,
    name,
    object,
    old,
    user: { name: user, groups },
  } as never
  if (!nodeRestriction.handles(request)) return 'yes'
  const world = {
    find: (_group: string, resource: string, within: string, named: string) =>
      objects[`${resource} ${within}/${named}`],
    fresh: () => Promise.resolve(),
    isGuest: () => false,
  } as never
  try {
    equal(await nodeRestriction.admit(request, world), object)
    return 'yes'
  } catch (error) {
    return String(error)
      .replace(/^.* is forbidden: /, '')
      .replace(/^ApiError: /, '')
  }
}

/** Compares all answers at once, so that a failure shows the whole table. */
export async function expect(rows: readonly (readonly [string, Asked, string])[]): Promise<void> {
  const answers = await Promise.all(rows.map(async ([title, asked]) => [title, await ask(asked)]))
  deepEqual(
    answers,
    rows.map(([title, , answer]) => [title, answer]),
  )
}
