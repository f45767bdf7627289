// What the cluster says about its protection: the backups of each project, and advice on what is unprotected. Advice is
// no problem, so it changes no exit status and sends no notification. Pure.
import type { Observation } from './finding.ts'

/** Where the API server answers with `Protection`. */
export const protectionPath = '/shoal/protection'

/** Something that works today, and that nothing protects. */
export interface Advice extends Observation {
  /** What `shoal dismiss` takes. */
  readonly id: string
  /** Empty if it is about the whole cluster. */
  readonly namespace: string
  /** What it is about, such as volumes. Dismissed advice returns when there is a new item. */
  readonly items: readonly string[]
}

/** The backups of one volume or host folder. */
export interface DataBackup {
  /** A claim's name, or `node:/path`. */
  readonly name: string
  /** Shoal cannot back up an `external` volume, which another provisioner has made. */
  readonly kind: 'volume' | 'folder' | 'external'
  /** `manual`: in no schedule, but in a recent backup. `excluded`: the owner wants none. */
  readonly state: 'scheduled' | 'failing' | 'manual' | 'excluded' | 'unprotected'
  readonly savedMs?: number | undefined
}

/** The backups of a namespace that has data. */
export interface ProjectBackups {
  readonly namespace: string
  readonly data: readonly DataBackup[]
  /** When a trial restore of its data last passed, and when one last started the project too. */
  readonly restoredMs?: number | undefined
  readonly startedMs?: number | undefined
}

/** The document at `protectionPath`. */
export interface Protection {
  readonly projects: readonly ProjectBackups[]
  readonly advice: readonly Advice[]
  readonly dismissed: readonly Advice[]
}

/** The ConfigMap that has the dismissed items, one on each line, by the ID of their advice. */
export const dismissalsMap = { namespace: 'kube-system', name: 'shoal-dismissed-advice' } as const

/** The server-side apply that dismisses these items of the advice, and no others. */
export function dismissal({ id, items }: Pick<Advice, 'id' | 'items'>) {
  return {
    method: 'PATCH',
    path: `/api/v1/namespaces/${dismissalsMap.namespace}/configmaps/${dismissalsMap.name}`,
    // With one manager for all, each apply would remove the other keys.
    query: { fieldManager: id, force: 'true' },
    contentType: 'application/apply-patch+yaml',
    body: { apiVersion: 'v1', kind: 'ConfigMap', metadata: dismissalsMap, data: { [id]: items.join('\n') } },
  } as const
}
