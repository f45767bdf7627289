// Custom resources whose versions a webhook converts: objects lie in one version, and are converted when they are wanted or written in
// another. Verbs don't know of it: they decode what is stored, and where that needs a conversion first, it is made and the verb runs anew.
// Nothing has been written by then. Source: Kubernetes documentation, "Versions in CustomResourceDefinitions", webhook conversion.
import type { JsonObject } from '../../objects/json.ts'
import type { ResourceDefinition } from '../../resources/types.ts'
import type { StoredValue } from '../../store/types.ts'
import type { Answer } from '../call.ts'
import { putObject } from './committing.ts'
import { convertObjects } from '../conversion-webhook.ts'
import { mostConvertedAtOnce } from '../limits.ts'
import { conversionWorld } from '../rest.ts'
import type { Rest } from '../rest.ts'
import { apiVersionOf, ConversionNeeded } from '../storage.ts'

type Stored = Pick<StoredValue, 'value' | 'revision'>

/** Runs a verb; what it answers can be shown. Throws InternalError when the webhook does not convert. */
export async function withConversions(rest: Rest, verb: () => Promise<Answer>): Promise<Answer> {
  for (let isOne = true; ; isOne = false) {
    try {
      const answer = await verb()
      return 'definition' in answer && answer.definition?.storedAs?.conversion !== undefined ? await shown(rest, answer) : answer
    } catch (error) {
      if (!(error instanceof ConversionNeeded)) throw error
      const { definition, stored } = error
      // Whoever needs a second one reads many.
      await ready(rest, definition, isOne ? [stored] : rest.storage.store.range(rest.storage.prefix(definition, '')).items)
    }
  }
}

/** Resolves once the objects can be decoded as the definition shows them; undefined when they can be at once. */
export function ready(rest: Rest, definition: ResourceDefinition, values: readonly Stored[]): Promise<void> | undefined {
  const missing = definition.storedAs?.conversion === undefined ? [] : values.filter((stored) => rest.storage.needsConversion(definition, stored))
  return missing.length === 0 ? undefined : convertAll(rest, definition, missing)
}

/** The write that stores an object of any version in the one that is stored. */
export async function putConverted(rest: Rest, key: string, definition: ResourceDefinition, object: JsonObject): Promise<ReturnType<typeof putObject>> {
  const conversion = definition.storedAs?.conversion
  if (conversion === undefined || conversion.storage === definition.version) return putObject(key, definition, object)
  const [converted = object] = await convertObjects(conversionWorld(rest), definition, [object], `${definition.group}/${conversion.storage}`)
  const put = putObject(key, definition, converted)
  // The client gets back what it sent: nobody has to convert it again.
  rest.storage.keepConverted(definition, put.value, object)
  return put
}

/** A watch converts for itself. */
async function shown(rest: Rest, answer: Answer): Promise<Answer> {
  if (answer.kind === 'object') await ready(rest, answer.definition, [{ value: answer.bytes, revision: answer.revision }])
  if (answer.kind === 'list') await ready(rest, answer.definition, answer.items)
  return answer
}

async function convertAll(rest: Rest, definition: ResourceDefinition, values: readonly Stored[]): Promise<void> {
  for (let from = 0; from < values.length; from += mostConvertedAtOnce) {
    const some = values.slice(from, from + mostConvertedAtOnce)
    const converted = await convertObjects(conversionWorld(rest), definition, some.map((stored) => rest.storage.inStoredVersion(definition, stored)), apiVersionOf(definition))
    some.forEach(({ value }, at) => rest.storage.keepConverted(definition, value, converted[at] ?? {}))
  }
}
