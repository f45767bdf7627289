// Requests to sign certificates, as people make them for users of their own. Somebody approves one, a signer then signs it: that of the
// cluster's users is part of every peer (daemon/certificate-signer.ts). Source: Kubernetes API reference, CertificateSigningRequest v1.
import { timestamp } from '../../base/clock.ts'
import { has, numberIn, objectIn, objectsIn, stringIn, stringsIn, withFields } from '../../objects/access.ts'
import type { CertificateSigningRequest, CertificateSigningRequestCondition } from '../../objects/generated/certificates-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { dnsSubdomain, pathSegment } from '../../objects/names.ts'
import { shortDuration } from '../../objects/times.ts'
import { age, name, orNone } from '../cells.ts'
import { verbatim } from '../field-errors.ts'
import type { FieldErrors } from '../field-errors.ts'
import { defineKind } from '../kind.ts'
import type { StrategyContext } from '../types.ts'

const usages = ['any', 'cert sign', 'client auth', 'code signing', 'content commitment', 'crl sign', 'data encipherment', 'decipher only', 'digital signature', 'email protection', 'encipher only',
  'ipsec end system', 'ipsec tunnel', 'ipsec user', 'key agreement', 'key encipherment', 'microsoft sgc', 'netscape sgc', 'ocsp signing', 's/mime', 'server auth', 'signing', 'timestamping']
const shortestSeconds = 600
/** Conditions of those who approve, and with the signer's own what nobody takes back. */
const approvals = ['Approved', 'Denied']
const decisions = [...approvals, 'Failed']

/** Bytes in the reference's notation. */
function goBytes(base64: string): string {
  const bytes = [...atob(base64)].map((character) => `0x${character.charCodeAt(0).toString(16)}`)
  return bytes.length === 0 ? '[]byte(nil)' : `[]byte{${bytes.join(', ')}}`
}

function validate(errors: FieldErrors, request: JsonOf<CertificateSigningRequest>, old: JsonOf<CertificateSigningRequest> | undefined, { subresource }: StrategyContext): void {
  const spec = objectIn(request, 'spec')
  const text = stringIn(spec, 'request')
  if (!atob(text).trim().startsWith('-----BEGIN CERTIFICATE REQUEST-----')) errors.invalid('spec.request', verbatim(goBytes(text)), 'PEM block type must be CERTIFICATE REQUEST')
  const wanted = stringsIn(spec, 'usages')
  if (wanted.length === 0) errors.required('spec.usages')
  wanted.forEach((usage, at) => errors.oneOf(`spec.usages[${at}]`, usage, usages))
  const signer = stringIn(spec, 'signerName')
  const [domain = '', path = '', ...rest] = signer.split('/')
  if (signer === '') errors.required('spec.signerName')
  else if (rest.length > 0 || path === '' || !domain.includes('.') || dnsSubdomain(domain).length > 0) errors.invalid('spec.signerName', signer, "must be a fully qualified domain and path of the form 'example.com/signer-name'")
  const seconds = numberIn(spec, 'expirationSeconds')
  if (seconds !== undefined && seconds < shortestSeconds) errors.invalid('spec.expirationSeconds', seconds, 'may not specify a duration less than 600 seconds (10 minutes)')
  validateConditions(errors, request)
  if (old !== undefined) validateStatusUpdate(errors, request, old, subresource)
}

const conditionsOf = (request: JsonOf<CertificateSigningRequest>): readonly JsonOf<CertificateSigningRequestCondition>[] => objectsIn(request, 'status', 'conditions')
const typesOf = (request: JsonOf<CertificateSigningRequest>): readonly string[] => conditionsOf(request).map((condition) => stringIn(condition, 'type'))

function validateConditions(errors: FieldErrors, request: JsonOf<CertificateSigningRequest>): void {
  const types = typesOf(request)
  conditionsOf(request).forEach((condition, at) => {
    const [field, type] = [`status.conditions[${at}]`, types[at] ?? '']
    if (type === '') errors.required(`${field}.type`)
    const status = stringIn(condition, 'status')
    if (status === '') errors.required(`${field}.status`)
    else errors.oneOf(`${field}.status`, status, decisions.includes(type) ? ['True'] : ['False', 'True', 'Unknown'])
    if (types.indexOf(type) !== at) errors.duplicate(`${field}.type`, type)
    if (approvals.includes(type) && approvals.some((other) => other !== type && types.slice(0, at).includes(other))) errors.invalid(`${field}.type`, type, 'Approved and Denied conditions are mutually exclusive')
  })
}

/** Decisions are for ever; who approves and who signs each have their own door. */
function validateStatusUpdate(errors: FieldErrors, request: JsonOf<CertificateSigningRequest>, old: JsonOf<CertificateSigningRequest>, subresource: string): void {
  const [before, now] = [typesOf(old), typesOf(request)]
  for (const type of decisions) {
    if (before.includes(type) && !now.includes(type)) errors.forbidden('status.conditions', `updates may not remove a condition of type ${JSON.stringify(type)}`)
  }
  for (const type of approvals) {
    if (subresource !== 'approval' && now.includes(type) && !before.includes(type)) errors.forbidden('status.conditions', `updates may not add a condition of type ${JSON.stringify(type)}`)
  }
  const certificate = stringIn(old, 'status', 'certificate')
  if (certificate !== '' && certificate !== stringIn(request, 'status', 'certificate')) errors.forbidden('status.certificate', 'updates may not modify existing certificate content')
}

/** Every condition says when it was written, and when its status last changed. */
function withTimes(request: JsonOf<CertificateSigningRequest>, old: JsonOf<CertificateSigningRequest>, nowMs: number): JsonOf<CertificateSigningRequest> {
  const now = timestamp(nowMs)
  const conditions = conditionsOf(request).map((condition) => {
    const before = conditionsOf(old).find((one) => one.type === condition.type && one.status === condition.status)
    return withFields(condition, { lastUpdateTime: condition.lastUpdateTime ?? now, lastTransitionTime: condition.lastTransitionTime ?? before?.lastTransitionTime ?? now })
  })
  return conditions.length === 0 ? request : withFields(request, { status: withFields(objectIn(request, 'status'), { conditions }) })
}

function prepare(request: JsonOf<CertificateSigningRequest>, old: JsonOf<CertificateSigningRequest> | undefined, { subresource, nowMs }: StrategyContext): JsonOf<CertificateSigningRequest> {
  if (old === undefined) return request
  const kept = withFields(request, { spec: old.spec })
  if (subresource === '') return kept
  // Who approves decides, and leaves the certificate to the signer.
  return withTimes(subresource === 'approval' ? withFields(kept, { status: withFields(objectIn(old, 'status'), { conditions: objectIn(request, 'status').conditions }) }) : kept, old, nowMs)
}

function conditionCell(request: JsonOf<CertificateSigningRequest>): string {
  const types = typesOf(request)
  const state = types.find((type) => type === 'Denied') ?? types.find((type) => type === 'Approved') ?? 'Pending'
  return [state, ...(types.includes('Failed') ? ['Failed'] : []), ...(stringIn(request, 'status', 'certificate') === '' ? [] : ['Issued'])].join(',')
}

export const certificateSigningRequests = defineKind({
  key: 'certificates.k8s.io/v1/certificatesigningrequests',
  definition: 'io.k8s.api.certificates.v1.CertificateSigningRequest',
  subresources: ['approval', 'status'],
  nameRule: pathSegment,
  prepare,
  validate,
  hasNamespaceLabel: false,
  selectable: (request) => ({ 'spec.signerName': stringIn(request, 'spec', 'signerName') }),
  cells: (request, nowMs) => [
    name(request), age(request, nowMs), stringIn(request, 'spec', 'signerName'), stringIn(request, 'spec', 'username'),
    orNone(has(request, 'spec', 'expirationSeconds') ? shortDuration((numberIn(request, 'spec', 'expirationSeconds') ?? 0) * 1_000) : ''), conditionCell(request),
  ],
})
