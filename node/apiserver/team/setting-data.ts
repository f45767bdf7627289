// What the readers of the cluster's two settings share: the keys of their ConfigMaps, and the YAML in them.
import { ApiError } from '../../client/errors.ts'
import { stringIn } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { Read } from '../../objects/team/settings.ts'
import { readRaw, UnreadableBody } from '../bodies/body.ts'

/** It is read as the YAML of a request is: in the same dialect, and within the same limits. */
async function parse(text: string): Promise<Read<JsonObject>> {
  try {
    const { value, yamlDuplicates = [] } = await readRaw(
      { contentType: 'application/yaml', bytes: () => Promise.resolve(Buffer.from(text)) },
      'configuration',
    )
    if (yamlDuplicates.length > 0) return { problems: yamlDuplicates }
    return isObject(value) ? { value } : { problems: ['it is no map of fields'] }
  } catch (error) {
    if (!(error instanceof ApiError)) throw error
    // The API's words around it are about a request.
    return { problems: [error instanceof UnreadableBody ? error.problem : error.message] }
  }
}

/** The file under the key `file`. The data may have the `others` besides, and nothing else. */
export async function fileIn(data: JsonObject, file: string, others: readonly string[]): Promise<Read<JsonObject>> {
  const keys = [file, ...others]
  const unknown = Object.keys(data).filter((key) => !keys.includes(key))
  if (unknown.length > 0)
    return { problems: [`the key ${unknown.join(', ')} has no effect: the keys are ${keys.join(' and ')}`] }
  return stringIn(data, file).trim() === ''
    ? { problems: [`${file} is missing or empty`] }
    : parse(stringIn(data, file))
}
