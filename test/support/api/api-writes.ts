// Writes to an API server of a test as a client sends them, and what comes back: the code, the object or the message,
// the warnings.
import { stringIn } from '../../../node/objects/access.ts'
import type { JsonObject } from '../../../node/objects/json.ts'
import type { ApiFixture } from './api-fixture.ts'

/** The answer to a write. */
export interface Written {
  readonly code: number
  readonly object: JsonObject
  /** Why it was refused; empty if it was not. */
  readonly message: string
  readonly warnings: readonly string[]
}

/** Sends JSON; a PATCH is a strategic merge patch. */
export async function write(
  api: ApiFixture,
  method: 'POST' | 'PUT' | 'PATCH',
  path: string,
  body: JsonObject,
): Promise<Written> {
  const type = method === 'PATCH' ? 'application/strategic-merge-patch+json' : 'application/json'
  const { status, text, headers } = await api.http(method, path, {
    body: JSON.stringify(body),
    headers: { 'content-type': type },
  })
  const object: JsonObject = JSON.parse(text)
  const warnings = [...String(headers.warning ?? '').matchAll(/299 - ("(?:[^"\\]|\\.)*")/g)].map(
    ([, quoted = '']): string => JSON.parse(quoted),
  )
  return { code: status, object, message: status < 300 ? '' : stringIn(object, 'message'), warnings }
}

/** Makes a namespace in which Pods can be made, and answers the path of its objects of the core group. */
export async function podNamespace(api: ApiFixture, name: string, labels: JsonObject = {}): Promise<string> {
  await write(api, 'POST', '/api/v1/namespaces', { metadata: { name, labels } })
  await write(api, 'POST', `/api/v1/namespaces/${name}/serviceaccounts`, { metadata: { name: 'default' } })
  return `/api/v1/namespaces/${name}`
}
