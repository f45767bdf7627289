// Volume attachments: the wish that a volume be attached to a node, and whether it is. CSI drivers' attachers read and answer them;
// local volumes need none. Source: API reference, VolumeAttachment v1; messages are the reference's.
import { has, isTrue, mapField, numberIn, objectIn, stringIn } from '../../objects/access.ts'
import type { VolumeAttachment, VolumeAttachmentSpec, VolumeAttachmentStatus } from '../../objects/generated/storage-v1.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import { between, dnsSubdomain } from '../../objects/names.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { age, name } from '../cells.ts'
import { byteLength, checkIfSet, mapBytes } from '../field-checks.ts'
import type { FieldErrors } from '../field-errors.ts'
import { defineKind } from '../kind.ts'
import { attachErrorMostBytes, attachmentMetadataMostBytes } from '../limits.ts'
import { innerForm } from '../shown/inner-form.ts'
import { sourceDefaults, validateDriverName } from './volume-sources.ts'
import { validateInlineSpec } from './volume-spec.ts'

type Attachment = JsonOf<VolumeAttachment>

const defaults = (attachment: Attachment): JsonObject =>
  mapField(attachment, 'spec', (spec) => mapField(spec, 'source', (source) => mapField(source, 'inlineVolumeSpec', sourceDefaults)))

function validateSpec(errors: FieldErrors, spec: JsonOf<VolumeAttachmentSpec>): void {
  const source = objectIn(spec, 'source')
  const exactlyOne = 'must specify exactly one of inlineVolumeSpec and persistentVolumeName'
  const isInline = has(source, 'inlineVolumeSpec')
  const isNamed = has(source, 'persistentVolumeName')
  if (stringIn(spec, 'attacher') === '') errors.required('spec.attacher')
  if (isInline && isNamed) errors.forbidden('spec.source', exactlyOne)
  else if (isInline) validateInlineSpec(errors, objectIn(source, 'inlineVolumeSpec'), 'spec.source.inlineVolumeSpec')
  else if (!isNamed) errors.required('spec.source', exactlyOne)
  else if (source.persistentVolumeName === '') errors.required('spec.source.persistentVolumeName', 'must specify non empty persistentVolumeName')
  errors.each('spec.nodeName', stringIn(spec, 'nodeName'), dnsSubdomain(stringIn(spec, 'nodeName')))
}

function validateStatus(errors: FieldErrors, status: JsonOf<VolumeAttachmentStatus>): void {
  if (mapBytes(objectIn(status, 'attachmentMetadata')) > attachmentMetadataMostBytes) errors.tooManyBytes('status.attachmentMetadata', attachmentMetadataMostBytes)
  for (const field of ['attachError', 'detachError'] as const) {
    // The reference names the wrong limit.
    if (byteLength(stringIn(status, field, 'message')) > attachErrorMostBytes) errors.tooManyBytes(`status.${field}.message`, attachmentMetadataMostBytes)
    const code = numberIn(status, field, 'errorCode') ?? 0
    if (code < 0) errors.invalid(`status.${field}.errorCode`, code, between(0, 2 ** 31 - 1))
  }
}

const shownSpec = (spec: JsonOf<VolumeAttachmentSpec>): Json => ({
  Attacher: stringIn(spec, 'attacher'),
  Source: {
    PersistentVolumeName: objectIn(spec, 'source').persistentVolumeName ?? null,
    InlineVolumeSpec: innerForm('PersistentVolumeSpec', objectIn(spec, 'source').inlineVolumeSpec),
  },
  NodeName: stringIn(spec, 'nodeName'),
})

function validate(errors: FieldErrors, attachment: Attachment, old: Attachment | undefined): void {
  const spec = objectIn(attachment, 'spec')
  validateSpec(errors, spec)
  validateStatus(errors, objectIn(attachment, 'status'))
  if (old !== undefined) return errors.immutable('spec', spec, old.spec, shownSpec(spec))
  validateDriverName(errors, 'spec.attacher', stringIn(spec, 'attacher'))
  checkIfSet(errors, 'spec.source.persistentVolumeName', objectIn(spec, 'source').persistentVolumeName, dnsSubdomain)
}

export const volumeAttachments = defineKind({
  key: 'storage.k8s.io/v1/volumeattachments',
  definition: 'io.k8s.api.storage.v1.VolumeAttachment',
  subresources: ['status'],
  defaults,
  validate,
  cells: (object, nowMs) => [
    name(object), stringIn(object, 'spec', 'attacher'), stringIn(object, 'spec', 'source', 'persistentVolumeName'), stringIn(object, 'spec', 'nodeName'),
    isTrue(object, 'status', 'attached'), age(object, nowMs),
  ],
})
