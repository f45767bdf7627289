// Custom resource definitions: kinds that are objects of the cluster. Here is what every kind declares; what a definition may say, and
// what becomes of it, is in custom/, which is loaded when there is one to check or to serve.
// Source: Kubernetes API reference, CustomResourceDefinition.
import { isTrue, mapField, objectIn, objectsIn, stringIn, stringsIn, withDefaults, withFields } from '../../objects/access.ts'
import { metadataOf } from '../../objects/encoding.ts'
import { cleanupFinalizer } from '../../objects/finalizers.ts'
import type { JsonObject } from '../../objects/json.ts'
import { name } from '../cells.ts'
import { createdAt, defineKind } from '../kind.ts'
import { keptDefinition } from './built-in.ts'
import type { CustomResourceDefinition, CustomResourceDefinitionSpec } from '../../objects/generated/apiextensions-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'

const withPort = (spec: JsonOf<CustomResourceDefinitionSpec>): JsonOf<CustomResourceDefinitionSpec> => mapField(spec, 'conversion', (conversion) =>
  mapField(conversion, 'webhook', (webhook) => mapField(webhook, 'clientConfig', (client) => mapField(client, 'service', (service) => withDefaults(service, { port: 443 })))))

const withNames = (definition: JsonOf<CustomResourceDefinition>): JsonOf<CustomResourceDefinition> => mapField(definition, 'spec', (spec) => withDefaults(
  mapField(withPort(spec), 'names', (names) => withDefaults(names, { singular: stringIn(names, 'kind').toLowerCase() || undefined, listKind: stringIn(names, 'kind') === '' ? undefined : `${stringIn(names, 'kind')}List` })),
  { conversion: { strategy: 'None' } },
))

/** The version in which objects are stored now. */
const storageVersion = (definition: JsonOf<CustomResourceDefinition>): string | undefined =>
  objectsIn(definition, 'spec', 'versions').filter((version) => isTrue(version, 'storage')).map((version) => stringIn(version, 'name'))[0]

/** Every version that ever was the stored one is noted, until somebody says that nothing of it is left. */
function noteStored(definition: JsonOf<CustomResourceDefinition>): JsonObject {
  const version = storageVersion(definition)
  const known = stringsIn(definition, 'status', 'storedVersions')
  return version === undefined || known.includes(version) ? definition : withFields(definition, { status: withFields(objectIn(definition, 'status'), { storedVersions: [...known, version] }) })
}

const defaults = (definition: JsonOf<CustomResourceDefinition>): JsonObject =>
  withNames(stringsIn(definition, 'status', 'storedVersions').length === 0 ? noteStored(definition) : definition)

export const customResourceDefinitions = {
  ...defineKind({
    key: 'apiextensions.k8s.io/v1/customresourcedefinitions',
    definition: 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceDefinition',
    subresources: ['status'], hasGeneration: true, defaults,
    prepare: (object, _old, context) => (context.subresource === 'status' ? object : noteStored(object)),
    cells: (object) => [name(object), createdAt(object) ?? null],
  }),
  kept: keptDefinition,
  terminate: (definition: JsonOf<CustomResourceDefinition>): JsonObject => {
    const finalizers = stringsIn(definition, 'metadata', 'finalizers')
    return finalizers.includes(cleanupFinalizer) ? definition : withFields(definition, { metadata: withFields(metadataOf(definition), { finalizers: [...finalizers, cleanupFinalizer] }) })
  },
}
