// Reads and writes the cluster's settings for people through the API, which checks them and decides who may.
import { messageOf } from '../../base/errors.ts'
import type { Client } from '../../client/client.ts'
import { ApiError, ifNotFound } from '../../client/errors.ts'
import { configMaps } from '../../client/resource-types.ts'
import type { ApiRequest, Transport } from '../../client/types.ts'
import { readText } from '../../deploy/compose/disk.ts'
import { objectsIn, stringIn } from '../../objects/access.ts'
import type { Json } from '../../objects/json.ts'
import { settingsNamespace } from '../../objects/team/settings.ts'
import { badArgument } from '../errors.ts'
import { clusterTooOld, settingRefused } from './errors.ts'

/** The data of a setting's ConfigMap. */
export type SettingData = { readonly [key: string]: string | undefined }

/** A value that is known to be JSON, with that type. */
export const asJson = (value: unknown): Json => JSON.parse(JSON.stringify(value ?? null))

/** What the API answers at one of Shoal's own paths. */
export const askJson = async (transport: Transport, request: ApiRequest): Promise<Json> =>
  asJson(await transport.send(request))

/** The same for a path that earlier releases do not have. Throws SHOAL_CLUSTER_TOO_OLD, naming `what` they lack. */
export async function askNewPath(transport: Transport, path: string, what: string): Promise<Json> {
  try {
    return await askJson(transport, { method: 'GET', path })
  } catch (error) {
    throw error instanceof ApiError && error.code === 404 ? clusterTooOld.make({ what }, error) : error
  }
}

/** The text of a file that a person names, in whichever Unicode encoding. */
export function textOfFile(file: string, content = 'YAML or JSON'): string {
  const refuse = (why: string): Error =>
    badArgument.make({ argument: file, expected: `a file with ${content} (${why})` })
  let text: string | undefined
  try {
    text = readText(file === '-' ? '/dev/stdin' : file, file)
  } catch (error) {
    throw refuse(messageOf(error))
  }
  if (text === undefined) throw refuse('there is no such file')
  return text.replaceAll(/\r\n?/g, '\n')
}

/** Undefined if the cluster does not have the setting. */
export async function readSetting(client: Client, name: string): Promise<SettingData | undefined> {
  const found = await client.resource(configMaps).get(name, settingsNamespace).catch(ifNotFound(undefined))
  return found === undefined ? undefined : (found.data ?? {})
}

/** Puts a setting into force. Throws SHOAL_SETTING_REFUSED, naming `file`, if the cluster finds it wrong. */
export async function writeSetting(client: Client, name: string, given: SettingData, file: string): Promise<void> {
  const api = client.resource(configMaps)
  const data = Object.fromEntries(
    Object.entries(given).flatMap(([key, value]) =>
      value === undefined || value === '' ? [] : [[key, value] as const],
    ),
  )
  const present = await api.get(name, settingsNamespace).catch(ifNotFound(undefined))
  try {
    await (present === undefined
      ? api.create({ metadata: { name, namespace: settingsNamespace }, data })
      : api.update({ ...present, data }))
  } catch (error) {
    if (!(error instanceof ApiError) || error.code !== 422) throw error
    const causes = objectsIn(asJson(error.status), 'details', 'causes').map((cause) => stringIn(cause, 'message'))
    throw settingRefused.make({ file, problems: causes.length === 0 ? [error.message] : causes }, error)
  }
}

/** Takes a setting away; answers whether there was one. */
export function removeSetting(client: Client, name: string): Promise<boolean> {
  return client
    .resource(configMaps)
    .delete(name, settingsNamespace)
    .then(() => true, ifNotFound(false))
}
