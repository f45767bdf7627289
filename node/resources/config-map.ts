// ConfigMaps: texts and bytes under keys, which may be frozen for good.
import { isEqual, isTrue, objectIn, stringIn } from '../objects/access.ts'
import { configMapKey } from '../objects/names.ts'
import { customDnsMap, readCustomDns } from '../objects/services/custom-dns.ts'
import { age, name } from './cells.ts'
import { byteLength, decodedLength } from './field-checks.ts'
import { defineKind } from './kind.ts'
import { dataMostBytes } from './limits.ts'
import { noEffect } from './no-effect.ts'
import type { FieldErrors } from './field-errors.ts'
import type { ConfigMap } from '../objects/generated/core-v1.ts'
import type { JsonOf } from '../objects/typed-json.ts'

function validateFrozen(errors: FieldErrors, object: JsonOf<ConfigMap>, old: JsonOf<ConfigMap>): void {
  const message = 'field is immutable when `immutable` is set'
  if (!isTrue(object, 'immutable')) errors.forbidden('immutable', message)
  for (const field of ['data', 'binaryData'] as const) if (!isEqual(objectIn(object, field), objectIn(old, field))) errors.forbidden(field, message)
}

function validate(errors: FieldErrors, object: JsonOf<ConfigMap>, old: JsonOf<ConfigMap> | undefined): void {
  if (old !== undefined && isTrue(old, 'immutable')) validateFrozen(errors, object, old)
  const binary = objectIn(object, 'binaryData')
  let sizeBytes = 0
  for (const [key, value] of Object.entries(objectIn(object, 'data'))) {
    errors.each(`data[${key}]`, key, configMapKey(key))
    if (Object.hasOwn(binary, key)) errors.invalid(`data[${key}]`, key, 'duplicate of key present in binaryData')
    sizeBytes += byteLength(String(value))
  }
  for (const [key, value] of Object.entries(binary)) {
    errors.each(`binaryData[${key}]`, key, configMapKey(key))
    sizeBytes += decodedLength(String(value))
  }
  // So the reference names the whole object.
  if (sizeBytes > dataMostBytes) errors.tooManyBytes('[]', dataMostBytes)
}

/** What of k3s's configuration of CoreDNS the cluster's DNS ignores. */
function warnings(object: JsonOf<ConfigMap>): readonly string[] {
  if (stringIn(object, 'metadata', 'namespace') !== customDnsMap.namespace) return []
  const data = objectIn(object, 'data')
  const mapName = stringIn(object, 'metadata', 'name')
  if (mapName === 'coredns' && Object.hasOwn(data, 'NodeHosts'))
    return [noEffect("k3s's ConfigMap coredns", `put hosts and forwarders into ${customDnsMap.name}`)]
  if (mapName !== customDnsMap.name) return []
  return [
    ...readCustomDns(data).ignored.map(({ key, text, reason }) =>
      noEffect(text === '' ? `data[${key}]` : `data[${key}]: \`${text}\``, reason),
    ),
    ...Object.keys(objectIn(object, 'binaryData')).map((key) => noEffect(`binaryData[${key}]`, 'only data is read')),
  ]
}

const count = (object: JsonOf<ConfigMap>): number => Object.keys(objectIn(object, 'data')).length + Object.keys(objectIn(object, 'binaryData')).length

export const configMaps = defineKind({
  key: '/v1/configmaps',
  definition: 'io.k8s.api.core.v1.ConfigMap',
  validate,
  warnings,
  cells: (object, nowMs) => [name(object), count(object), age(object, nowMs)],
})
