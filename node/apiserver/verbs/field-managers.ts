// Who owns which fields of an object: kept in metadata.managedFields on every write, for server-side apply.
// The arithmetic is in node/objects; this file says when it is done and with what names.
// Source: Kubernetes documentation, "Server-Side Apply", field management.
import { claimFields as claim } from '../../objects/managed-fields.ts'
import type { WriteFacts } from '../../objects/managed-fields.ts'
import type { JsonObject } from '../../objects/json.ts'
import { returnFields } from '../../objects/returning/field-managers.ts'
import { type Doors, resetFields } from '../../resources/reset-fields.ts'
import { formOf } from '../bodies/body.ts'
import type { BodyKind } from '../bodies/body.ts'
import type { WriteOptions } from './write-options.ts'

/** The kind, and which doors it has besides the main one. */
export type ManagedKind = BodyKind & Doors

/** What the arithmetic needs to know of a write. */
export function writeFacts(kind: ManagedKind, options: WriteOptions, operation: 'Apply' | 'Update', subresource: string, nowMs: number): WriteFacts {
  return {
    form: formOf(kind), nowMs,
    manager: { name: options.fieldManager, operation, apiVersion: kind.group === '' ? kind.version : `${kind.group}/${kind.version}`, subresource },
    resets: resetFields(kind, subresource),
  }
}

/** The object with its fields' owners after a write other than an apply. */
export function claimFields(
  kind: ManagedKind, old: JsonObject | undefined, object: JsonObject, options: WriteOptions, subresource: string, nowMs: number,
): JsonObject {
  const facts = writeFacts(kind, options, 'Update', subresource, nowMs)
  return options.wasStored === true ? returnFields(object, old, facts) : claim(object, old, facts)
}
