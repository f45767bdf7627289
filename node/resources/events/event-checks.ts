// What is wrong with an Event. Old clients write only half of the fields, so core/v1 asks little of one without
// `eventTime`; events.k8s.io/v1 is strict. Both are checked in the form of core/v1, whose names of fields the
// reference's messages have.
import { has, numberIn, objectIn, stringIn } from '../../objects/access.ts'
import type { Event, ObjectReference } from '../../objects/generated/core-v1.ts'
import type { Json } from '../../objects/json.ts'
import { qualifiedName } from '../../objects/names.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { byteLength } from '../field-checks.ts'
import type { FieldErrors } from '../field-errors.ts'

const wordMost = 128
const messageMost = 1024

/**
 * Events about what is in no namespace have their homes; those of today's recorders may be kept apart from their
 * object.
 */
function isAtHome(event: JsonOf<Event>): boolean {
  const namespace = stringIn(event, 'metadata', 'namespace')
  const about = stringIn(event, 'involvedObject', 'namespace')
  if (has(event, 'eventTime')) return about !== '' || ['default', 'kube-system'].includes(namespace)
  return about === '' ? ['', 'default'].includes(namespace) : about === namespace
}

/** What both versions ask. `reporterField` is the request's name for who reports. */
export function validateEvent(errors: FieldErrors, event: JsonOf<Event>, reporterField: string): void {
  if (!isAtHome(event))
    errors.invalid(
      'involvedObject.namespace',
      stringIn(event, 'involvedObject', 'namespace'),
      'does not match event.namespace',
    )
  if (!has(event, 'eventTime')) return
  const reporter = stringIn(event, 'reportingComponent')
  if (reporter === '') errors.required(reporterField)
  errors.each(reporterField, reporter, qualifiedName(reporter))
  for (const field of ['reportingInstance', 'action', 'reason'] as const) {
    if (stringIn(event, field) === '') errors.required(field)
    if (byteLength(stringIn(event, field)) > wordMost)
      errors.invalid(field, '', `can have at most ${wordMost} characters`)
  }
  if (byteLength(stringIn(event, 'message')) > messageMost)
    errors.invalid('message', '', `can have at most ${messageMost} characters`)
}

function validateSeries(errors: FieldErrors, event: JsonOf<Event>): void {
  if (!has(event, 'series')) return
  if ((numberIn(event, 'series', 'count') ?? 0) < 2) errors.invalid('series.count', '', 'should be at least 2')
  if (!has(event, 'series', 'lastObservedTime')) errors.required('series.lastObservedTime')
}

function validateCreation(errors: FieldErrors, event: JsonOf<Event>): void {
  if (!has(event, 'eventTime')) errors.required('eventTime')
  const type = stringIn(event, 'type')
  if (type !== 'Normal' && type !== 'Warning') errors.invalid('type', '', `has invalid value: ${type}`)
  for (const field of ['firstTimestamp', 'lastTimestamp', 'count'] as const)
    if (has(event, field)) errors.invalid(field, '', 'needs to be unset')
  if (stringIn(event, 'source', 'component') + stringIn(event, 'source', 'host') !== '')
    errors.invalid('source', '', 'needs to be unset')
}

function shownReference(reference: JsonOf<ObjectReference>): Json {
  const text = (field: keyof ObjectReference): string => stringIn(reference, field)
  return {
    Kind: text('kind'),
    Namespace: text('namespace'),
    Name: text('name'),
    UID: text('uid'),
    APIVersion: text('apiVersion'),
    ResourceVersion: text('resourceVersion'),
    FieldPath: text('fieldPath'),
  }
}

/** All that cannot change, which is all but the series; as the reference shows it. */
const factsOf = (event: JsonOf<Event>): { readonly [field: string]: Json } => ({
  involvedObject: shownReference(objectIn(event, 'involvedObject')),
  reason: stringIn(event, 'reason'),
  message: stringIn(event, 'message'),
  source: { Component: stringIn(event, 'source', 'component'), Host: stringIn(event, 'source', 'host') },
  firstTimestamp: event.firstTimestamp ?? null,
  lastTimestamp: event.lastTimestamp ?? null,
  count: event.count ?? 0,
  type: stringIn(event, 'type'),
  eventTime: event.eventTime ?? null,
  action: stringIn(event, 'action'),
  related: has(event, 'related') ? shownReference(objectIn(event, 'related')) : null,
  reportingController: stringIn(event, 'reportingComponent'),
  reportingInstance: stringIn(event, 'reportingInstance'),
})

/** Checks what is written through events.k8s.io/v1. */
export function validateNewEvent(errors: FieldErrors, event: JsonOf<Event>, old: JsonOf<Event> | undefined): void {
  validateEvent(errors, event, 'reportingController')
  validateSeries(errors, event)
  if (old === undefined) return validateCreation(errors, event)
  const before = factsOf(old)
  for (const [field, value] of Object.entries(factsOf(event))) errors.immutable(field, value, before[field])
}
