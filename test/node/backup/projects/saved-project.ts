// The project `shop` as if it had been read from a backup.
import type { SavedObject, SavedProject } from '../../../../node/backup/projects/saved.ts'
import { objectIn } from '../../../../node/objects/access.ts'
import type { JsonObject } from '../../../../node/objects/json.ts'

const at = '2026-01-02T03:04:05Z'

/** The copy that every volume has. */
export const copy = {
  holder: 'bucket',
  repository: `${'1'.repeat(16)}-1-0`,
  id: 'a'.repeat(12),
  round: 1,
  at,
  bytes: 7,
}

/** An object of the project. */
export function savedObject(resource: string, name: string, fields: JsonObject = {}): SavedObject {
  const metadata = { name, namespace: 'shop', ...objectIn(fields, 'metadata') }
  return { resource, namespace: 'shop', name, object: { ...fields, metadata } }
}

/** The project with these objects, and data under these titles. */
export function savedProject(objects: readonly SavedObject[], titles: readonly string[] = []): SavedProject {
  const head = { cluster: 'home', revision: 1, objects: objects.length, made: at, newest: at }
  return {
    namespace: 'shop',
    id: `shop of ${at}`,
    backup: { head, entries: [], keys: undefined, volumes: titles.map((claim) => ({ claim, copy })) },
    objects,
    data: new Map(titles.map((title) => [title, { copy }])),
    provide: () => Promise.resolve(),
  }
}
