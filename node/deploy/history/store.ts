// Reads and writes a project's history: the record in a ConfigMap, and the objects of each revision in a Secret.
import { gunzipSync, gzipSync } from 'node:zlib'
import { ifNotFound } from '../../client/errors.ts'
import { configMaps, secrets } from '../../client/resource-types.ts'
import {
  emptyRecord,
  parseRecord,
  type ProjectRecord,
  recordKey,
  recordName,
} from '../../objects/pods/project-record.ts'
import type { Session } from '../rollout/session.ts'
import { apply } from '../rollout/writing.ts'
import { historyUnreadable } from './errors.ts'
import { maxRevisionBytes } from './limits.ts'
import type { Revision } from './revisions.ts'

type Place = Pick<Session, 'client' | 'namespace'>

const revisionType = 'shoal.dev/revision'
const revisionKey = 'revision.json.gz'

/** The name of a revision's Secret. */
export const revisionName = (number: number): string => `shoal-revision-${number}`

/** The project's record, which is empty if none is stored. Throws SHOAL_HISTORY_UNREADABLE. */
export async function readRecord({ client, namespace }: Place): Promise<ProjectRecord> {
  const configMap = await client.resource(configMaps).get(recordName, namespace).catch(ifNotFound(undefined))
  const record = configMap === undefined ? emptyRecord : parseRecord(configMap)
  if (record === undefined) throw historyUnreadable.make({ namespace, object: `configmap/${recordName}` })
  return record
}

/** Replaces the record. */
export async function writeRecord(session: Session, record: ProjectRecord): Promise<void> {
  const metadata = { name: recordName, namespace: session.namespace }
  await apply(session, { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { [recordKey]: JSON.stringify(record) } })
}

/** Undefined if its Secret was deleted. Throws SHOAL_HISTORY_UNREADABLE. */
export async function readRevision({ client, namespace }: Place, number: number): Promise<Revision | undefined> {
  const name = revisionName(number)
  const secret = await client.resource(secrets).get(name, namespace).catch(ifNotFound(undefined))
  if (secret === undefined) return undefined
  const details = { namespace, object: `secret/${name}` }
  let revision: Revision | null
  try {
    const packed = Buffer.from(secret.data?.[revisionKey] ?? '', 'base64')
    revision = JSON.parse(gunzipSync(packed, { maxOutputLength: maxRevisionBytes }).toString())
  } catch (error) {
    throw historyUnreadable.make(details, error)
  }
  if (revision?.version !== 1) throw historyUnreadable.make(details)
  return revision
}

/** A revision lies in a Secret because variables may have put confidential values into its commands. */
export async function writeRevision(session: Session, number: number, revision: Revision): Promise<void> {
  const metadata = { name: revisionName(number), namespace: session.namespace }
  const data = { [revisionKey]: gzipSync(JSON.stringify(revision)).toString('base64') }
  await apply(session, { apiVersion: 'v1', kind: 'Secret', metadata, type: revisionType, data })
}

/** Deletes the Secrets of all revisions that the record does not list. */
export async function pruneRevisions({ client, namespace }: Place, { revisions }: ProjectRecord): Promise<void> {
  const api = client.resource(secrets)
  const kept = revisions.map(({ number }) => revisionName(number))
  const { items } = await api.list({ namespace, fieldSelector: `type=${revisionType}` })
  for (const { name = '' } of items.map(({ metadata }) => metadata)) {
    if (!kept.includes(name)) await api.delete(name, namespace).catch(ifNotFound(undefined))
  }
}

/** Deletes the history of a project that was removed. While volumes stay, so does the note of whose they are. */
export async function deleteHistory(session: Session, hasVolumes: boolean): Promise<void> {
  await pruneRevisions(session, emptyRecord)
  const source = hasVolumes ? (await readRecord(session)).source : undefined
  if (source !== undefined) return writeRecord(session, { ...emptyRecord, source })
  await session.client.resource(configMaps).delete(recordName, session.namespace).catch(ifNotFound(undefined))
}
