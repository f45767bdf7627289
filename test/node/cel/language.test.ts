// The language's own test data (cel-spec), run whole but for what Kubernetes' expressions do not have: messages of
// protocol buffers, names within packages, and three extensions. It needs a checked and an unchecked way, as the data
// has it.
import { deepEqual } from 'node:assert/strict'
import { tests as conformance } from '@bufbuild/cel-spec/testdata/conformance.js'
import { check, typeNames } from '../../../node/cel/check.ts'
import type { Checked, Declarations } from '../../../node/cel/check.ts'
import { compile } from '../../../node/cel/compile.ts'
import type { Overload } from '../../../node/cel/functions.ts'
import { kubernetesFunctions } from '../../../node/cel/library/kubernetes.ts'
import { parse } from '../../../node/cel/parse.ts'
import { CelProblem, dotted } from '../../../node/cel/syntax.ts'
import { durationOf, timestampOf } from '../../../node/cel/times.ts'
import {
  boolType,
  bytesType,
  doubleType,
  durationType,
  dynType,
  intType,
  listOf,
  mapOf,
  nullType,
  opaqueType,
  parameter,
  showType,
  stringType,
  timestampType,
  typeOf,
  uintType,
} from '../../../node/cel/types.ts'
import type { Type } from '../../../node/cel/types.ts'
import { CelError, MapValue, TypeValue, Uint, isEqualValue, typeOfValue } from '../../../node/cel/values.ts'
import type { Value } from '../../../node/cel/values.ts'

/** Suites that Kubernetes has no use for. */
const leftOut = /^(proto[23]|proto2_ext|enums|wrappers|dynamic|block_ext|encoders_ext|math_ext)\//
/** Messages of protocol buffers in the middle of other suites. */
const messages = /TestAllTypes|google\.protobuf\.(?!Timestamp|Duration)|proto[23]|GlobalEnum|"messageType"/

/**
 * Where Kubernetes does otherwise than the language's present release: it raises exponents (×10⁰³), and shows another
 * type for a null.
 */
const otherwise = [
  'string_ext/format/default precision for scientific notation',
  'string_ext/format/dyntype support for scientific notation',
  'string_ext/format/scientific notation formatting clause',
  'string_ext/format/scientific notation formatting clause in a string variable',
  'type_deductions/legacy_nullable_types/null_assignable_to_abstract_parameter_candidate',
]

const primitives = {
  BOOL: boolType,
  INT64: intType,
  UINT64: uintType,
  DOUBLE: doubleType,
  STRING: stringType,
  BYTES: bytesType,
}
const wellKnown = { TIMESTAMP: timestampType, DURATION: durationType, ANY: dynType }

/** Types, values and tests as the data writes them. */
interface TypeData {
  readonly primitive?: keyof typeof primitives
  readonly wellKnown?: keyof typeof wellKnown
  readonly listType?: { readonly elemType?: TypeData }
  readonly mapType?: { readonly keyType: TypeData; readonly valueType: TypeData }
  readonly typeParam?: string
  readonly abstractType?: { readonly name: string; readonly parameterTypes?: readonly TypeData[] }
  readonly type?: TypeData
  readonly null?: unknown
}

interface ValueData {
  readonly nullValue?: unknown
  readonly boolValue?: boolean
  readonly stringValue?: string
  readonly int64Value?: string
  readonly uint64Value?: string
  readonly doubleValue?: number | string
  readonly bytesValue?: string
  readonly typeValue?: string
  readonly listValue?: { readonly values?: readonly ValueData[] }
  readonly mapValue?: { readonly entries?: readonly { readonly key: ValueData; readonly value: ValueData }[] }
  readonly objectValue?: { readonly '@type': string; readonly value: string }
}

interface OverloadData {
  readonly isInstanceFunction?: boolean
  readonly params?: readonly TypeData[]
  readonly resultType: TypeData
}

interface TestData {
  readonly name?: string
  readonly expr: string
  readonly container?: string
  readonly disableCheck?: boolean
  readonly checkOnly?: boolean
  readonly evalError?: unknown
  readonly anyEvalErrors?: unknown
  readonly value?: ValueData
  readonly typedResult?: { readonly deducedType?: TypeData; readonly result?: ValueData }
  readonly bindings?: { readonly [name: string]: { readonly value: ValueData } }
  readonly typeEnv?: readonly {
    readonly name: string
    readonly ident?: { readonly type: TypeData }
    readonly function?: { readonly overloads: readonly OverloadData[] }
  }[]
}

interface SuiteData {
  readonly name: string
  readonly suites?: readonly SuiteData[]
  readonly tests?: readonly { readonly original: unknown }[]
}

function typeFrom(data: TypeData): Type {
  if (data.primitive !== undefined) return primitives[data.primitive]
  if (data.wellKnown !== undefined) return wellKnown[data.wellKnown]
  if (data.listType !== undefined) return listOf(typeFrom(data.listType.elemType ?? {}))
  if (data.mapType !== undefined) return mapOf(typeFrom(data.mapType.keyType), typeFrom(data.mapType.valueType))
  if (data.typeParam !== undefined) return parameter(data.typeParam)
  if (data.abstractType !== undefined)
    return opaqueType(data.abstractType.name, ...(data.abstractType.parameterTypes ?? []).map(typeFrom))
  if (data.type !== undefined) return typeOf(typeFrom(data.type))
  return 'null' in data ? nullType : dynType
}

function valueFrom(data: ValueData): Value {
  if (data.int64Value !== undefined) return BigInt(data.int64Value)
  if (data.uint64Value !== undefined) return new Uint(BigInt(data.uint64Value))
  if (data.doubleValue !== undefined) return Number(data.doubleValue)
  if (data.bytesValue !== undefined) return new Uint8Array(Buffer.from(data.bytesValue, 'base64'))
  if (data.listValue !== undefined) return (data.listValue.values ?? []).map(valueFrom)
  if (data.mapValue !== undefined)
    return (data.mapValue.entries ?? []).reduce(
      (map, { key, value }) => map.insert(valueFrom(key), valueFrom(value)),
      new MapValue(),
    )
  if (data.typeValue !== undefined) return new TypeValue(typeNames.get(data.typeValue) ?? opaqueType(data.typeValue))
  if (data.objectValue !== undefined)
    return data.objectValue['@type'].endsWith('Duration')
      ? durationOf(data.objectValue.value)
      : timestampOf(data.objectValue.value)
  return data.boolValue ?? data.stringValue ?? null
}

/** What the data says of names and functions, beside what Kubernetes has. */
function declarationsOf({ typeEnv = [], bindings = {} }: TestData): Declarations {
  const variables = new Map(Object.keys(bindings).map((name) => [name, dynType]))
  const functions = new Map(kubernetesFunctions)
  for (const { name, ident, function: declared } of typeEnv) {
    if (ident !== undefined) variables.set(name, typeFrom(ident.type))
    for (const { isInstanceFunction = false, params = [], resultType } of declared?.overloads ?? []) {
      const overload: Overload = {
        name,
        isMethod: isInstanceFunction,
        args: params.map(typeFrom),
        result: typeFrom(resultType),
        cost: 'one',
        call: () => {
          throw new CelError('no such function here')
        },
      }
      functions.set(name, [...(functions.get(name) ?? []), overload])
    }
  }
  return { variables, functions, hasMixedLiterals: true }
}

/** Some tests are about what happens at the evaluation of what a check would refuse. */
const unchecked = ({ functions, variables }: Declarations): Checked => ({
  problems: [],
  typeOf: () => dynType,
  referenceOf: (expression) => {
    const name = expression.kind === 'identifier' ? undefined : dotted(expression)
    return name !== undefined && (variables.has(name) || typeNames.has(name)) ? name : undefined
  },
  overloadsOf: ({ name, target }) =>
    functions.get(`${target === undefined ? '' : dotted(target)}.${name}`) ??
    (functions.get(name) ?? []).filter(({ isMethod }) => isMethod === (target !== undefined)),
})

/** What a test finds otherwise than it should be; undefined if nothing. */
function complaint(test: TestData): string | undefined {
  const declarations = declarationsOf(test)
  const fails = test.evalError !== undefined || test.anyEvalErrors !== undefined
  try {
    const tree = parse(test.expr)
    const checked = test.disableCheck ? unchecked(declarations) : check(tree, test.expr, declarations)
    if (checked.problems.length > 0) return fails ? undefined : checked.problems[0]
    const wantedType = test.typedResult?.deducedType
    if (wantedType !== undefined && showType(checked.typeOf(tree)) !== showType(typeFrom(wantedType)))
      return `is of type ${showType(checked.typeOf(tree))}`
    if (test.checkOnly || (wantedType !== undefined && test.typedResult?.result === undefined)) return undefined
    const { value } = compile(
      tree,
      checked,
      typeNames,
    )((name) => {
      const bound = test.bindings?.[name]
      return bound === undefined ? undefined : valueFrom(bound.value)
    })
    if (fails) return 'does not fail'
    const wanted = valueFrom(test.value ?? test.typedResult?.result ?? { boolValue: true })
    const isSame = Number.isNaN(wanted)
      ? Number.isNaN(value)
      : isEqualValue(value, wanted) &&
        (value instanceof TypeValue || typeOfValue(value).kind === typeOfValue(wanted).kind)
    return isSame ? undefined : `is ${String(value)}`
  } catch (error) {
    if (!(error instanceof CelError || error instanceof CelProblem)) throw error
    return fails ? undefined : error.message
  }
}

function* testsOf({ suites = [], tests = [] }: SuiteData, path: string): Iterable<readonly [string, TestData]> {
  for (const { original } of tests) {
    const test = original as TestData
    yield [`${path}${test.name ?? test.expr}`, test]
  }
  for (const suite of suites) yield* testsOf(suite, `${path}${suite.name}/`)
}

describe("objects / cel / the language's own tests", () => {
  it('hold', () => {
    const found: { [test: string]: string } = {}
    let count = 0
    for (const [name, test] of testsOf(conformance, '')) {
      if (leftOut.test(name) || test.container !== undefined || messages.test(JSON.stringify(test))) continue
      count++
      const problem = complaint(test)
      if (problem !== undefined) found[name] = problem
    }
    deepEqual(Object.keys(found).sort(), otherwise, JSON.stringify(found, undefined, 2))
    deepEqual(count > 1_300, true, `${count} tests`)
  })
})
