// Whether a CustomResourceDefinition can be served: names, versions, and what it says of subresources, columns and selectors. The schema
// itself is checked in schema-checks.ts. Where all versions say the same, the reference names the field as if it stood above them.
// Source: Kubernetes API reference, CustomResourceDefinitionSpec; recorded answers.
import { has, isEqual, isTrue, objectIn, objectsIn, stringIn, stringsIn, valueIn } from '../../objects/access.ts'
import { isObject } from '../../objects/encoding.ts'
import type {
  CustomResourceColumnDefinition, CustomResourceConversion, CustomResourceDefinition, CustomResourceDefinitionNames, CustomResourceDefinitionVersion,
  CustomResourceSubresourceScale,
} from '../../objects/generated/apiextensions-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import { dns1035Label, dnsSubdomain } from '../../objects/names.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { validateClient } from '../webhook-client.ts'
import { FieldErrors, goQuoted } from '../field-errors.ts'
import type { ResourceDefinition } from '../types.ts'
import { columnTypes } from './columns.ts'
import { customResourceDefinitions } from './custom-resource-definition.ts'
import { followPath } from './field-paths.ts'
import { isKnownFormat } from './formats.ts'
import { deprecationWarningMost, selectableFieldsMost } from './limits.ts'
import { checkSchema, schemasIn } from './schema-checks.ts'
import { readSchema } from './schema.ts'

type Definition = JsonOf<CustomResourceDefinition>
type Version = JsonOf<CustomResourceDefinitionVersion>

/** The kind with its checks, for the verbs that write. */
export const checkedDefinitions: ResourceDefinition = {
  ...customResourceDefinitions,
  validate: (object, old, context) => {
    const errors = new FieldErrors()
    if (context.subresource === 'status') checkNames(errors, objectIn(object, 'status', 'acceptedNames'), 'status.acceptedNames')
    else check(errors, object, old)
    return [...customResourceDefinitions.validate(object, old, context), ...errors.list()]
  },
  warnings: (object, old, context) => {
    const known = old === undefined ? new Set<string>() : unknownFormats(old)
    const added = context?.subresource === 'status' ? [] : [...unknownFormats(object)].filter((format) => !known.has(format))
    return added.map((format) => `unrecognized format ${goQuoted(format)}`)
  },
}

/** Formats that nothing is checked for. */
function unknownFormats(definition: Definition): ReadonlySet<string> {
  const schemas = objectsIn(definition, 'spec', 'versions').flatMap((version) => [...schemasIn(objectIn(version, 'schema', 'openAPIV3Schema'), '')])
  const unknown = schemas.filter(([schema]) => has(schema, 'format') && !isKnownFormat(stringIn(schema, 'type'), stringIn(schema, 'format')))
  return new Set(unknown.map(([schema]) => stringIn(schema, 'format')))
}

/** All that is wrong with a name is one finding here. */
function checkName(errors: FieldErrors, path: string, name: string, problems: readonly string[], before = ''): void {
  if (problems.length > 0) errors.invalid(path, name, before + problems.join(','))
}

function check(errors: FieldErrors, definition: Definition, old: Definition | undefined): void {
  const spec = objectIn(definition, 'spec')
  const group = stringIn(spec, 'group')
  for (const field of old === undefined ? ['generateName', 'name'] as const : []) {
    const name = stringIn(definition, 'metadata', field)
    if (name !== '' && name !== `${stringIn(spec, 'names', 'plural')}.${group}`) errors.invalid(`metadata.${field}`, name, 'must be spec.names.plural+"."+spec.group')
  }
  const isDomain = dnsSubdomain(group).length === 0
  if (group === '') errors.required('spec.group')
  else checkName(errors, 'spec.group', group, isDomain && !group.includes('.') ? ['should be a domain with at least one dot'] : dnsSubdomain(group))
  errors.oneOf('spec.scope', stringIn(spec, 'scope'), ['Cluster', 'Namespaced'])
  checkVersions(errors, definition)
  const strategy = stringIn(spec, 'conversion', 'strategy')
  if (strategy !== 'None' && isTrue(spec, 'preserveUnknownFields')) errors.invalid('spec.conversion.strategy', strategy, 'must be None if spec.preserveUnknownFields is true')
  checkConversion(errors, objectIn(spec, 'conversion'))
  if (old !== undefined) {
    for (const field of ['scope', 'kind', 'group', 'plural'] as const) {
      const path = field === 'scope' || field === 'group' ? [field] : ['names', field]
      const [now, before]: readonly JsonObject[] = [spec, objectIn(old, 'spec')]
      errors.immutable(`spec.${path.join('.')}`, valueIn(now, ...path), valueIn(before, ...path))
    }
  }
  checkStoredVersions(errors, definition)
  const isProtected = /(^|\.)(k8s|kubernetes)\.io$/.test(group)
  if (isProtected) checkApproval(errors, stringIn(definition, 'metadata', 'annotations', approval))
  if (isTrue(spec, 'preserveUnknownFields')) {
    errors.invalid('spec.preserveUnknownFields', true, 'cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead')
  }
}

const approval = 'api-approved.kubernetes.io'

function checkApproval(errors: FieldErrors, given: string): void {
  const [path, must] = [`metadata.annotations[${approval}]`, `protected groups must have approval annotation "${approval}"`]
  const see = 'see https://github.com/kubernetes/enhancements/pull/1111'
  if (given === '') errors.required(path, `${must}, ${see}`)
  else if (!given.startsWith('unapproved') && !URL.canParse(given)) errors.invalid(path, given, `${must} with either a URL or a reason starting with "unapproved", ${see}`)
}

/** As the reference prints it, where the versions agree in the rest. */
const shownVersion = (version: Version): JsonObject => ({
  Name: stringIn(version, 'name'), Served: isTrue(version, 'served'), Storage: isTrue(version, 'storage'), Deprecated: isTrue(version, 'deprecated'),
  DeprecationWarning: version.deprecationWarning ?? null, Schema: null, Subresources: null, AdditionalPrinterColumns: null, SelectableFields: null,
})

/** The parts of a version that may be the same in all, with the path that they have then. */
const sharedPaths = {
  schema: 'spec.validation', subresources: 'spec.subresources', additionalPrinterColumns: 'spec.additionalPrinterColumns', selectableFields: 'spec.selectableFields',
} as const

type Part = keyof typeof sharedPaths

const parts: readonly Part[] = ['schema', 'subresources', 'additionalPrinterColumns', 'selectableFields']

function checkPart(errors: FieldErrors, version: Version, part: Part, path: string, hasStatus: boolean): void {
  const schema = valueIn(version, 'schema', 'openAPIV3Schema')
  if (part === 'schema' && isObject(schema)) checkSchema(errors, schema, `${path}.openAPIV3Schema`, hasStatus)
  const status = valueIn(version, 'subresources', 'status')
  if (part === 'subresources' && status !== undefined && !isObject(status)) errors.invalid(`${path}.status`, status, 'must be an object')
  if (part === 'subresources' && has(version, 'subresources', 'scale')) checkScale(errors, objectIn(version, 'subresources', 'scale'), `${path}.scale`)
  if (part === 'additionalPrinterColumns') for (const [at, column] of objectsIn(version, part).entries()) checkColumn(errors, column, `${path}[${at}]`)
  if (part === 'selectableFields' && has(version, part)) checkSelectable(errors, version, path)
}

function checkVersions(errors: FieldErrors, definition: Definition): void {
  const versions = objectsIn(definition, 'spec', 'versions')
  const names = versions.map((version) => stringIn(version, 'name'))
  const [first] = versions
  const shared = parts.filter((part) => versions.every((version) => isEqual(version[part], first?.[part])))
  const hasStatus = (version: Version): boolean => has(version, 'subresources', 'status')
  for (const [at, version] of versions.entries()) if (!has(version, 'schema', 'openAPIV3Schema')) errors.required(`spec.versions[${at}].schema.openAPIV3Schema`)
  for (const [at, version] of versions.entries()) {
    const [path, name] = [`spec.versions[${at}]`, stringIn(version, 'name')]
    checkName(errors, `${path}.name`, name, dns1035Label(name))
    checkDeprecation(errors, version, `${path}.deprecationWarning`)
    for (const part of parts) if (!shared.includes(part)) checkPart(errors, version, part, `${path}.${part}`, hasStatus(version))
  }
  const shown = versions.length === 0 ? null : versions.map(shownVersion)
  if (new Set(names).size < names.length) errors.invalid('spec.versions', shown, 'must contain unique version names')
  if (versions.filter((version) => isTrue(version, 'storage')).length !== 1) errors.invalid('spec.versions', shown, 'must have exactly one version marked as storage version')
  const [firstName = ''] = names
  if (firstName !== '') checkName(errors, 'spec.version', firstName, dns1035Label(firstName))
  const given = objectIn(definition, 'spec', 'names')
  for (const field of ['plural', 'singular', 'kind', 'listKind'] as const) if (stringIn(given, field) === '') errors.required(`spec.names.${field}`)
  checkNames(errors, given, 'spec.names')
  if (first !== undefined) for (const part of shared) checkPart(errors, first, part, sharedPaths[part], versions.some(hasStatus))
}

function checkDeprecation(errors: FieldErrors, version: Version, path: string): void {
  if (!has(version, 'deprecationWarning')) return
  const text = stringIn(version, 'deprecationWarning')
  if (!isTrue(version, 'deprecated')) {
    errors.invalid(path, text, 'can only be set for deprecated versions')
    return
  }
  const unprintable = text.search(/[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/u)
  if (text.length > deprecationWarningMost) errors.invalid(path, text, `must be <= ${deprecationWarningMost} characters long`)
  if (text === '') errors.invalid(path, text, 'must not be an empty string')
  if (unprintable >= 0) errors.invalid(path, text, `must only contain printable UTF-8 characters; non-printable character found at index ${unprintable}`)
}

function checkStoredVersions(errors: FieldErrors, definition: Definition): void {
  const stored = stringsIn(definition, 'status', 'storedVersions')
  const names = objectsIn(definition, 'spec', 'versions').map((version) => stringIn(version, 'name'))
  if (stored.length === 0) {
    errors.invalid('status.storedVersions', null, 'must have at least one stored version')
    return
  }
  for (const [at, version] of objectsIn(definition, 'spec', 'versions').entries()) {
    const name = stringIn(version, 'name')
    const isNoted = stored.includes(name) && names.indexOf(name) === at
    if (isTrue(version, 'storage') && !isNoted) errors.invalid('status.storedVersions', stored, `must have the storage version ${name}`)
  }
  for (const [at, name] of stored.entries()) {
    if (names.includes(name)) continue
    const until = `until a storage migration ensures no data remains persisted in ${name} and removes ${name} from status.storedVersions`
    errors.invalid(`status.storedVersions[${at}]`, name, `missing from spec.versions; ${name} was previously a storage version, and must remain in spec.versions ${until}`)
  }
}

function checkNames(errors: FieldErrors, names: JsonOf<CustomResourceDefinitionNames>, path: string): void {
  const checkEach = (field: 'shortNames' | 'categories'): void => {
    for (const [at, name] of stringsIn(names, field).entries()) checkName(errors, `${path}.${field}[${at}]`, name, dns1035Label(name))
  }
  for (const field of ['plural', 'singular', 'kind', 'listKind'] as const) {
    const name = stringIn(names, field)
    if (name === '') continue
    if (field === 'plural' || field === 'singular') checkName(errors, `${path}.${field}`, name, dns1035Label(name))
    else checkName(errors, `${path}.${field}`, name, dns1035Label(name.toLowerCase()), 'may have mixed case, but should otherwise match: ')
  }
  checkEach('shortNames')
  if (stringIn(names, 'kind') !== '' && names.kind === names.listKind) errors.invalid(`${path}.listKind`, names.listKind, 'kind and listKind may not be the same')
  checkEach('categories')
}

const notSimple = 'must be a simple json path starting with .'

function checkScale(errors: FieldErrors, scale: JsonOf<CustomResourceSubresourceScale>, path: string): void {
  const rootsByField = [['specReplicasPath', ['.spec']], ['statusReplicasPath', ['.status']], ['labelSelectorPath', ['.spec', '.status']]] as const
  for (const [field, roots] of rootsByField) {
    const given = stringIn(scale, field)
    if (given === '' && field !== 'labelSelectorPath') errors.required(`${path}.${field}`)
    if (given === '' || roots.some((root) => given.startsWith(`${root}.`))) continue
    const under = `should be a json path under ${roots.length > 1 ? 'either ' : ''}${roots.join(' or ')}`
    errors.invalid(`${path}.${field}`, given, given.startsWith('.') ? under : notSimple)
  }
}

const columnFormats = ['byte', 'date', 'date-time', 'double', 'float', 'int32', 'int64', 'password']

function checkColumn(errors: FieldErrors, column: JsonOf<CustomResourceColumnDefinition>, path: string): void {
  const [type, format, given] = [stringIn(column, 'type'), stringIn(column, 'format'), stringIn(column, 'jsonPath')]
  const types = `must be one of ${columnTypes.join(',')}`
  if (stringIn(column, 'name') === '') errors.required(`${path}.name`)
  if (type === '') errors.required(`${path}.type`, types)
  else if (!columnTypes.some((known) => known === type)) errors.invalid(`${path}.type`, type, types)
  if (format !== '' && !columnFormats.includes(format)) errors.invalid(`${path}.format`, format, `must be one of ${columnFormats.join(',')}`)
  if (given === '') errors.required(`${path}.JSONPath`)
  else if (!given.startsWith('.')) errors.invalid(`${path}.JSONPath`, given, notSimple)
}

function checkSelectable(errors: FieldErrors, version: Version, path: string): void {
  if (!has(version, 'schema')) {
    errors.invalid(path, '', 'may only be set when validations.schema is included')
    return
  }
  const root = readSchema(objectIn(version, 'schema', 'openAPIV3Schema'))
  const seen = new Set<string>()
  for (const [at, field] of objectsIn(version, 'selectableFields').entries()) {
    const [place, given] = [`${path}[${at}].jsonPath`, stringIn(field, 'jsonPath')]
    const found = given.includes('[') ? { problem: 'array notation is not allowed' } : followPath(root, given)
    if (given === '') errors.required(place)
    else if ('problem' in found) errors.invalid(place, given, `is an invalid path: ${found.problem}`)
    else {
      if (found.names[0] === 'metadata') errors.invalid(place, given, 'must not point to fields in metadata')
      if (!['string', 'boolean', 'integer'].includes(found.schema.type ?? '')) {
        errors.invalid(place, given, 'must point to a field of type string, boolean or integer. Enum string fields and strings with formats are allowed.')
      }
      if (seen.has(given)) errors.duplicate(place, given)
      seen.add(given)
    }
  }
  if (seen.size > selectableFieldsMost) errors.tooMany(path, seen.size, selectableFieldsMost)
}

const reviewVersions = ['v1', 'v1beta1']

function checkConversion(errors: FieldErrors, conversion: JsonOf<CustomResourceConversion>): void {
  const [clientPath, versionsPath] = ['spec.conversion.webhookClientConfig', 'spec.conversion.conversionReviewVersions']
  const strategy = stringIn(conversion, 'strategy')
  const versions = stringsIn(conversion, 'webhook', 'conversionReviewVersions')
  const hasClient = has(conversion, 'webhook', 'clientConfig')
  errors.oneOf('spec.conversion.strategy', strategy, ['None', 'Webhook'])
  if (strategy !== 'Webhook') {
    if (hasClient) errors.forbidden(clientPath, 'should not be set when strategy is not set to Webhook')
    if (versions.length > 0) errors.forbidden(versionsPath, 'should not be set when strategy is not set to Webhook')
    return
  }
  if (hasClient) validateClient(errors, objectIn(conversion, 'webhook', 'clientConfig'), clientPath)
  else errors.required(clientPath, 'required when strategy is set to Webhook')
  for (const [at, version] of versions.entries()) {
    errors.each(`${versionsPath}[${at}]`, version, versions.indexOf(version) < at ? ['duplicate version'] : dns1035Label(version))
  }
  if (versions.length === 0) errors.required(versionsPath)
  else if (!versions.some((version) => reviewVersions.includes(version))) errors.invalid(versionsPath, versions, `must include at least one of ${reviewVersions.join(', ')}`)
}
