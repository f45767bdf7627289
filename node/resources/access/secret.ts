// Secrets: bytes under keys, with a type that says which keys must be there. stringData is written into data on arrival
// and never stored.
import { has, isEqual, isTrue, objectIn, stringIn, withFields, withTexts } from '../../objects/access.ts'
import { configMapKey } from '../../objects/names.ts'
import { age, name } from '../cells.ts'
import { decodedLength } from '../field-checks.ts'
import { defineKind } from '../kind.ts'
import { dataMostBytes } from '../limits.ts'
import { dockerConfigFault, keyPairFault } from './secret-contents.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { Secret } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'

const redacted = '<secret contents redacted>'
const accountAnnotation = 'kubernetes.io/service-account.name'

const toBase64 = (text: string): string => btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(''))
const fromBase64 = (text: string): string => new TextDecoder().decode(Uint8Array.from(atob(text), (character) => character.charCodeAt(0)))

function defaults(secret: JsonOf<Secret>): JsonObject {
  const typed = withTexts(secret, { type: 'Opaque' })
  if (!has(secret, 'stringData')) return typed
  const written = Object.entries(objectIn(secret, 'stringData')).map(([key, value]): [string, string] => [key, toBase64(String(value))])
  const data = [...Object.entries({ ...objectIn(secret, 'data'), ...Object.fromEntries(written) })].sort(([a], [b]) => (a < b ? -1 : 1))
  return withFields(typed, { data: Object.fromEntries(data), stringData: undefined })
}

const requiredKeys = new Map([
  ['kubernetes.io/tls', ['tls.crt', 'tls.key']],
  ['kubernetes.io/dockercfg', ['.dockercfg']],
  ['kubernetes.io/dockerconfigjson', ['.dockerconfigjson']],
  ['kubernetes.io/ssh-auth', ['ssh-privatekey']],
])

function validate(errors: FieldErrors, object: JsonOf<Secret>, old: JsonOf<Secret> | undefined): void {
  if (old !== undefined) validateUpdate(errors, object, old)
  const data = objectIn(object, 'data')
  let sizeBytes = 0
  for (const [key, value] of Object.entries(data)) {
    errors.each(`data[${key}]`, key, configMapKey(key))
    sizeBytes += decodedLength(String(value))
  }
  if (sizeBytes > dataMostBytes) errors.tooManyBytes('data', dataMostBytes)
  validateType(errors, object, data)
}

function validateType(errors: FieldErrors, object: JsonOf<Secret>, data: JsonObject): void {
  const type = stringIn(object, 'type')
  for (const key of requiredKeys.get(type) ?? []) {
    const value = data[key]
    if (value === undefined || (value === '' && key === 'ssh-privatekey')) errors.required(`data[${key}]`)
    else if (key.startsWith('.docker')) validateDockerConfig(errors, key, stringIn(data, key))
  }
  if (type === 'kubernetes.io/basic-auth' && data.username === undefined && data.password === undefined) {
    errors.required('data[username]')
    errors.required('data[password]')
  }
  const isToken = type === 'kubernetes.io/service-account-token'
  if (isToken && stringIn(object, 'metadata', 'annotations', accountAnnotation) === '') errors.required(`metadata.annotations[${accountAnnotation}]`)
}

function validateDockerConfig(errors: FieldErrors, key: string, base64: string): void {
  const fault = dockerConfigFault(fromBase64(base64))
  if (fault !== undefined) errors.invalid(`data[${key}]`, redacted, fault)
}

function warnings(secret: JsonOf<Secret>): readonly string[] {
  if (secret.type !== 'kubernetes.io/tls') return []
  const fault = keyPairFault(fromBase64(stringIn(secret, 'data', 'tls.crt')), fromBase64(stringIn(secret, 'data', 'tls.key')))
  return fault === undefined ? [] : [fault]
}

function validateUpdate(errors: FieldErrors, object: JsonOf<Secret>, old: JsonOf<Secret>): void {
  if (stringIn(object, 'type') !== stringIn(old, 'type')) errors.invalid('type', stringIn(object, 'type'), 'field is immutable')
  if (!isTrue(old, 'immutable')) return
  const message = 'field is immutable when `immutable` is set'
  if (!isTrue(object, 'immutable')) errors.forbidden('immutable', message)
  if (!isEqual(objectIn(object, 'data'), objectIn(old, 'data'))) errors.forbidden('data', message)
}

export const secrets = defineKind({
  key: '/v1/secrets',
  definition: 'io.k8s.api.core.v1.Secret',
  defaults,
  validate,
  warnings,
  cells: (object, nowMs) => [name(object), stringIn(object, 'type'), Object.keys(objectIn(object, 'data')).length, age(object, nowMs)],
  selectable: (object) => ({ type: stringIn(object, 'type') }),
})
