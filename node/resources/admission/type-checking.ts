// Checks the expressions of a validating policy against the schemas of the kinds that it names, so that a misspelt
// field is found before a request meets it. What is found only warns. Pure. Source: Kubernetes documentation,
// "Validating Admission Policy", type checking.
import { compileExpression } from '../../cel/expression.ts'
import {
  boolType,
  bytesType,
  doubleType,
  dynType,
  intType,
  listOf,
  mapOf,
  objectType,
  stringType,
  timestampType,
} from '../../cel/types.ts'
import type { Type } from '../../cel/types.ts'
import type { ExpressionWarning, ValidatingAdmissionPolicy } from '../../objects/generated/admissionregistration-v1.ts'
import type { CustomResourceDefinition } from '../../objects/generated/apiextensions-v1.ts'
import { rootShape } from '../../objects/patch/shape.ts'
import type { Shape } from '../../objects/patch/shape.ts'
import { declare } from '../custom/rule-types.ts'
import { readSchema } from '../custom/schema.ts'
import type { ResourceDefinition } from '../types.ts'
import { declarationsOf, variableType } from './expression-types.ts'
import type { Scope } from './expression-types.ts'

/** Of a policy that names more kinds, only the first are checked. */
const kindsMost = 10

/** A kind in one version, and how to get the type of its objects. */
interface Kind extends Pick<ResourceDefinition, 'group' | 'version' | 'resource' | 'kind'> {
  readonly type: () => Type
}

const scalars = new Map([
  ['bool', boolType],
  ['int32', intType],
  ['int64', intType],
  ['double', doubleType],
  ['string', stringType],
  ['bytes', bytesType],
  ['Time', timestampType],
  ['MicroTime', timestampType],
])

function typeOfShape(shape: Shape, name: string): Type {
  switch (shape.kind) {
    case 'untyped':
      return dynType
    case 'scalar':
      return scalars.get(shape.scalar) ?? dynType
    case 'list':
      return listOf(typeOfShape(shape.of, `${name}.@idx`))
    case 'map':
      return mapOf(stringType, typeOfShape(shape.of, `${name}.@elem`))
    case 'struct':
      return objectType(name, (field) => {
        const inner = shape.field(field.replace(/^__([a-z]+)__$/, '$1'))
        return inner === undefined ? undefined : typeOfShape(inner, `${name}.${field}`)
      })
  }
}

const declaredKind = ({ group, version, resource, kind, definition }: ResourceDefinition): Kind => ({
  group,
  version,
  resource,
  kind,
  type: () => typeOfShape(rootShape(definition), kind),
})

const customKinds = ({ spec: { group, names, versions } }: CustomResourceDefinition): readonly Kind[] =>
  versions.map(({ name, schema }) => ({
    group,
    version: name,
    resource: names.plural,
    kind: names.kind,
    type: () => declare(readSchema(JSON.parse(JSON.stringify(schema?.openAPIV3Schema ?? {}))), true)?.type ?? dynType,
  }))

const nameOf = ({ group, version, kind }: Kind): string => `${group}/${version}, Kind=${kind}`

/** The kinds that a policy names without wildcards. */
function namedKinds({ spec }: ValidatingAdmissionPolicy, all: readonly Kind[]): readonly Kind[] {
  const isNamed = ({ group, version, resource }: Kind): boolean =>
    (spec?.matchConstraints?.resourceRules ?? []).some(
      ({ apiGroups = [], apiVersions = [], resources = [] }) =>
        apiGroups.includes(group) && apiVersions.includes(version) && resources.includes(resource),
    )
  return all
    .filter(isNamed)
    .slice(0, kindsMost)
    .toSorted((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1))
}

function paramsType({ spec }: ValidatingAdmissionPolicy, all: readonly Kind[]): Type | undefined {
  if (spec?.paramKind === undefined) return undefined
  const { apiVersion, kind } = spec.paramKind
  const isMeant = (one: Kind): boolean =>
    one.kind === kind && apiVersion === (one.group === '' ? one.version : `${one.group}/${one.version}`)
  return all.find(isMeant)?.type() ?? dynType
}

function scopeOf(policy: ValidatingAdmissionPolicy, object: Type, params: Type | undefined): Scope {
  const variables = new Map<string, Type>()
  const scope = { object, params, hasAuthorizer: true, variables }
  for (const { name, expression } of policy.spec?.variables ?? []) {
    const found = compileExpression(expression, declarationsOf(scope))
    variables.set(name, 'problem' in found ? dynType : variableType(found.type))
  }
  return scope
}

/**
 * What is wrong with each validation and message, for each kind. `definitions` are the cluster's
 * CustomResourceDefinitions.
 */
export function typeWarnings(
  policy: ValidatingAdmissionPolicy,
  declared: readonly ResourceDefinition[],
  definitions: readonly CustomResourceDefinition[],
): readonly ExpressionWarning[] {
  const all = [...declared.map(declaredKind), ...definitions.flatMap(customKinds)]
  const params = paramsType(policy, all)
  const scopes = namedKinds(policy, all).map((kind) => ({
    kind,
    declarations: declarationsOf(scopeOf(policy, kind.type(), params)),
  }))
  const warningsOf = (fieldRef: string, expression: string | undefined): readonly ExpressionWarning[] => {
    if (expression === undefined) return []
    const problems = scopes.flatMap(({ kind, declarations }) => {
      const found = compileExpression(expression, declarations)
      return 'problem' in found ? [`${nameOf(kind)}: ${found.problem}\n`] : []
    })
    return problems.length === 0 ? [] : [{ fieldRef, warning: problems.join('\n') }]
  }
  return (policy.spec?.validations ?? []).flatMap(({ expression, messageExpression }, at) => [
    ...warningsOf(`spec.validations[${at}].expression`, expression),
    ...warningsOf(`spec.validations[${at}].messageExpression`, messageExpression),
  ])
}
