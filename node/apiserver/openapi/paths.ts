// Writes operations down as the paths of an OpenAPI document. What both versions say alike is here; a dialect says the
// rest.
import { withFields } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { Operation, Parameter } from './operations.ts'
import { kindKey } from './schemas.ts'

/** The words of one version of OpenAPI. */
export interface Dialect {
  /** The fields that give a parameter its type. */
  readonly typed: (type: JsonObject) => JsonObject
  /** The fields that say what an answer holds. */
  readonly answer: (operation: Operation) => JsonObject
  /** The fields for the body and the parameters of an operation. */
  readonly request: (operation: Operation, parameters: readonly JsonObject[]) => JsonObject
}

const meanings: { readonly [code: number]: string } = { 200: 'OK', 201: 'Created', 202: 'Accepted' }

const isSame = (a: Parameter, b: Parameter): boolean => a.name === b.name && a.in === b.in

function pathItem(operations: readonly Operation[], dialect: Dialect): JsonObject {
  const written = (parameter: Parameter): JsonObject => ({
    name: parameter.name,
    in: parameter.in,
    ...(parameter.in === 'path' ? { required: true } : {}),
    ...dialect.typed({ type: parameter.type, uniqueItems: true }),
  })
  const isShared = (parameter: Parameter): boolean =>
    operations.every(({ parameters }) => parameters.some((other) => isSame(other, parameter)))
  const methods = operations.map((operation) => {
    const answers = operation.codes.map((code) => [code, { description: meanings[code], ...dialect.answer(operation) }])
    const own = operation.parameters.filter((parameter) => !isShared(parameter)).map(written)
    const described = withFields(
      { tags: [operation.tag], operationId: operation.id },
      {
        ...dialect.request(operation, own),
        responses: { ...Object.fromEntries(answers), 401: { description: 'Unauthorized' } },
        'x-kubernetes-action': operation.action,
        [kindKey]: operation.kind,
      },
    )
    return [operation.method, described]
  })
  const shared = operations[0]?.parameters.filter(isShared).map(written) ?? []
  return { ...Object.fromEntries(methods), ...(shared.length === 0 ? {} : { parameters: shared }) }
}

/** By path. Parameters that all methods of a path have are said once. */
export function pathsOf(operations: readonly Operation[], dialect: Dialect): JsonObject {
  const byPath = [...Map.groupBy(operations, ({ path }) => path)].sort(([a], [b]) => (a < b ? -1 : 1))
  return Object.fromEntries(byPath.map(([path, ofPath]) => [path, pathItem(ofPath, dialect)]))
}
