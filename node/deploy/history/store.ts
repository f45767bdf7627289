// Reads and writes a project's history: the record in a ConfigMap, and the objects of each revision in a Secret.
import { ifNotFound } from '../../client/errors.ts'
import { configMaps } from '../../client/resource-types.ts'
import { emptyRecord, parseRecord, type ProjectRecord, recordName } from '../../objects/pods/project-record.ts'
import type { Session } from '../rollout/session.ts'
import { historyUnreadable } from './errors.ts'

type Place = Pick<Session, 'client' | 'namespace'>

/** The project's record, which is empty if none is stored. Throws SHOAL_HISTORY_UNREADABLE. */
export async function readRecord({ client, namespace }: Place): Promise<ProjectRecord> {
  const configMap = await client.resource(configMaps).get(recordName, namespace).catch(ifNotFound(undefined))
  const record = configMap === undefined ? emptyRecord : parseRecord(configMap)
  if (record === undefined) throw historyUnreadable.make({ namespace, object: `configmap/${recordName}` })
  return record
}
