// What the expressions of webhooks and policies may name, with its types. They are checked when they are written down,
// so that their author hears of mistakes, and not who is judged by them. Source: Kubernetes documentation, "Validating
// Admission Policy".
import type { Declarations } from '../../cel/check.ts'
import { compileExpression } from '../../cel/expression.ts'
import { functionsOf } from '../../cel/functions.ts'
import { authorizerType, resourceCheckType } from '../../cel/library/authorizer.ts'
import { kubernetesFunctions } from '../../cel/library/kubernetes.ts'
import { patchFunctions, patchType } from '../../cel/library/patches.ts'
import {
  boolType,
  dynType,
  intType,
  isSameType,
  listOf,
  mapOf,
  objectType,
  showType,
  stringType,
  timestampType,
} from '../../cel/types.ts'
import type { Type } from '../../cel/types.ts'
import type { FieldErrors } from '../field-errors.ts'

function struct(name: string, fields: { readonly [field: string]: Type }): Type {
  const known = new Map(Object.entries(fields))
  return objectType(`kubernetes.${name}`, (field) => known.get(field.replace(/^__(namespace)__$/, '$1')))
}

const texts = listOf(stringType)
const textMap = mapOf(stringType, stringType)
const kindType = struct('GroupVersionKind', { group: stringType, version: stringType, kind: stringType })
const resourceType = struct('GroupVersionResource', { group: stringType, version: stringType, resource: stringType })
const userType = struct('UserInfo', {
  username: stringType,
  uid: stringType,
  groups: texts,
  extra: mapOf(stringType, texts),
})

const requestType = struct('AdmissionRequest', {
  kind: kindType,
  resource: resourceType,
  subResource: stringType,
  requestKind: kindType,
  requestResource: resourceType,
  requestSubResource: stringType,
  name: stringType,
  namespace: stringType,
  operation: stringType,
  userInfo: userType,
  dryRun: boolType,
  options: dynType,
})

const conditionType = struct('NamespaceCondition', {
  status: stringType,
  type: stringType,
  lastTransitionTime: timestampType,
  message: stringType,
  reason: stringType,
})

const namespaceType = struct('Namespace', {
  metadata: struct('NamespaceMetadata', {
    name: stringType,
    generateName: stringType,
    namespace: stringType,
    labels: textMap,
    annotations: textMap,
    UID: stringType,
    creationTimestamp: timestampType,
    deletionGracePeriodSeconds: intType,
    deletionTimestamp: timestampType,
    generation: intType,
    resourceVersion: stringType,
    finalizers: texts,
  }),
  spec: struct('NamespaceSpec', { finalizers: texts }),
  status: struct('NamespaceStatus', { conditions: listOf(conditionType), phase: stringType }),
})

/** What an expression may name besides the request. */
export interface Scope {
  /** The type of `object` and `oldObject`, if it is known. */
  readonly object?: Type
  /** Absent if the policy has no parameters. */
  readonly params?: Type | undefined
  readonly hasAuthorizer: boolean
  /** Absent where there are no variables. */
  readonly variables?: ReadonlyMap<string, Type>
  readonly makesPatches?: boolean
}

/** What expressions that make patches have beyond all others. */
export const patchDeclarations = {
  functions: functionsOf(...kubernetesFunctions.values(), patchFunctions),
  structs: patchType,
} satisfies Partial<Declarations>

/** All that an expression in this scope may name. */
export function declarationsOf({
  object = dynType,
  params,
  hasAuthorizer,
  variables,
  makesPatches,
}: Scope): Declarations {
  const names = new Map([
    ['object', object],
    ['oldObject', object],
    ['request', requestType],
    ['namespaceObject', namespaceType],
  ])
  if (params !== undefined) names.set('params', params)
  if (hasAuthorizer) names.set('authorizer', authorizerType).set('authorizer.requestResource', resourceCheckType)
  if (variables !== undefined)
    names.set(
      'variables',
      objectType('kubernetes.variables', (name) => variables.get(name)),
    )
  return { variables: names, ...(makesPatches === true ? patchDeclarations : { functions: kubernetesFunctions }) }
}

/**
 * The type under which a variable is known to later expressions: of objects and the libraries' values nothing is known.
 */
export function variableType(type: Type): Type {
  if (type.kind === 'list' || type.kind === 'map') return { ...type, parameters: type.parameters.map(variableType) }
  return type.kind === 'object' || type.kind === 'opaque' || type.kind === 'type' ? dynType : type
}

const typeText = (type: Type): string => (type.kind === 'null' ? 'null_type' : showType(type))

/** Adds what is wrong with an expression, and answers its type. If `wanted` is empty, any type will do. */
export function checkExpression(
  errors: FieldErrors,
  path: string,
  text: string,
  scope: Scope,
  wanted: readonly Type[],
): Type {
  const found = compileExpression(text, declarationsOf(scope))
  if ('problem' in found) {
    errors.invalid(path, text, `compilation failed: ${found.problem}`)
    return dynType
  }
  if (wanted.length > 0 && !wanted.some((type) => isSameType(type, found.type))) {
    const names = wanted.map(typeText).join(' ')
    errors.invalid(
      path,
      text,
      `must evaluate to ${wanted.length === 1 ? names : `one of [${names}]`} but got ${typeText(found.type)}`,
    )
  }
  return found.type
}
