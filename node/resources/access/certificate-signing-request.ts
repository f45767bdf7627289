// Requests to sign certificates, as people make them for users of their own. Somebody approves one, a signer then signs it: that of the
// cluster's users is part of every peer (works/certificate-signer.ts). Source: Kubernetes API reference, CertificateSigningRequest v1.
import { timestamp } from '../../base/clock.ts'
import { has, numberIn, objectIn, objectsIn, stringIn, stringsIn, withFields } from '../../objects/access.ts'
import type { CertificateSigningRequest, CertificateSigningRequestCondition, CertificateSigningRequestStatus } from '../../objects/generated/certificates-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { dnsLabel, dnsSubdomain, pathSegment } from '../../objects/names.ts'
import { shortDuration } from '../../objects/times.ts'
import { age, name, orNone } from '../cells.ts'
import { checkWord, repetitions, type TextRule } from '../field-checks.ts'
import type { FieldErrors } from '../field-errors.ts'
import { defineKind } from '../kind.ts'
import { pemTypes } from './secret-contents.ts'
import type { StrategyContext } from '../types.ts'

const usages = ['any', 'cert sign', 'client auth', 'code signing', 'content commitment', 'crl sign', 'data encipherment', 'decipher only', 'digital signature', 'email protection', 'encipher only',
  'ipsec end system', 'ipsec tunnel', 'ipsec user', 'key agreement', 'key encipherment', 'microsoft sgc', 'netscape sgc', 'ocsp signing', 's/mime', 'server auth', 'signing', 'timestamping']
const shortestSeconds = 600
const domainMost = 253
/** A domain, and a path with the names of a namespace and of an object in it. */
const signerMost = 571
/** Conditions of those who approve, and with the signer's own what nobody takes back. */
const approvals = ['Approved', 'Denied']
const decisions = [...approvals, 'Failed']

/** Checks the parts between the dots of one half of a signer's name, up to the first wrong one. */
function validateParts(errors: FieldErrors, text: string, rule: TextRule): void {
  const wrong = text.split('.').find((part) => rule(part).length > 0)
  if (wrong !== undefined) errors.each('spec.signerName', text, rule(wrong).map((message) => `validating label ${JSON.stringify(wrong)}: ${message}`))
}

function validateSigner(errors: FieldErrors, signer: string): void {
  const field = 'spec.signerName'
  const [domain = '', path, ...rest] = signer.split('/')
  if (signer === '') return errors.required(field)
  if (signer === 'kubernetes.io/legacy-unknown') return errors.invalid(field, signer, 'the legacy signerName is not allowed via this API version')
  if (path === undefined || rest.length > 0) return errors.invalid(field, signer, "must be a fully qualified domain and path of the form 'example.com/signer-name'")
  if (domain.length > domainMost) errors.tooManyBytes(field, domainMost)
  validateParts(errors, domain, dnsLabel)
  if (!domain.includes('.')) errors.invalid(field, domain, 'should be a domain with at least two segments separated by dots')
  validateParts(errors, path, dnsSubdomain)
  if (signer.length > signerMost) errors.tooManyBytes(field, signerMost)
}

function validateUsages(errors: FieldErrors, wanted: readonly string[]): void {
  if (wanted.length === 0) errors.required('spec.usages')
  for (const [at, usage] of wanted.entries()) checkWord(errors, `spec.usages[${at}]`, usage, usages)
  const isRepeated = repetitions()
  for (const [at, usage] of wanted.entries()) if (isRepeated(usage)) errors.duplicate(`spec.usages[${at}]`, usage)
}

function validateCertificate(errors: FieldErrors, base64: string): void {
  const types = pemTypes(atob(base64))
  const other = types.find((type) => type !== 'CERTIFICATE')
  const refuse = (why: string): void => errors.invalid('status.certificate', '<certificate data>', why)
  if (other !== undefined) refuse(`only CERTIFICATE PEM blocks are allowed, found ${JSON.stringify(other)}`)
  else if (base64 !== '' && types.length === 0) refuse('must contain at least one CERTIFICATE PEM block')
}

/** What is in the request, and its signature, is read by admission, which has the means. */
function validate(errors: FieldErrors, request: JsonOf<CertificateSigningRequest>, old: JsonOf<CertificateSigningRequest> | undefined, { subresource }: StrategyContext): void {
  const spec = objectIn(request, 'spec')
  if (pemTypes(atob(stringIn(spec, 'request')))[0] !== 'CERTIFICATE REQUEST') errors.invalid('spec.request', spec.request, 'PEM block type must be CERTIFICATE REQUEST')
  validateUsages(errors, stringsIn(spec, 'usages'))
  validateSigner(errors, stringIn(spec, 'signerName'))
  const seconds = numberIn(spec, 'expirationSeconds')
  if (seconds !== undefined && seconds < shortestSeconds) errors.invalid('spec.expirationSeconds', seconds, 'may not specify a duration less than 600 seconds (10 minutes)')
  validateConditions(errors, request)
  validateCertificate(errors, stringIn(request, 'status', 'certificate'))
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

/** Decisions are for ever, and so is the certificate. */
function validateStatusUpdate(errors: FieldErrors, request: JsonOf<CertificateSigningRequest>, old: JsonOf<CertificateSigningRequest>, subresource: string): void {
  const [before, now] = [typesOf(old), typesOf(request)]
  for (const type of decisions) {
    if (before.includes(type) && !now.includes(type)) errors.forbidden('status.conditions', `updates may not remove a condition of type ${JSON.stringify(type)}`)
  }
  for (const type of subresource === 'approval' ? [] : approvals) {
    if (!before.includes(type) && now.includes(type)) errors.forbidden('status.conditions', `updates may not add a condition of type ${JSON.stringify(type)}`)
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
  // Who approves decides, and leaves the certificate to the signer, who leaves the decision alone.
  const status = subresource === 'approval'
    ? withFields(objectIn(old, 'status'), { conditions: objectIn(request, 'status').conditions })
    : withApprovalsOf(old, objectIn(request, 'status'))
  return withTimes(withFields(kept, { status }), old, nowMs)
}

/** A decision stays as it was written. To add or remove one is left for the validation to refuse. */
function withApprovalsOf(old: JsonOf<CertificateSigningRequest>, status: JsonOf<CertificateSigningRequestStatus>): JsonOf<CertificateSigningRequestStatus> {
  const decided = conditionsOf(old).filter((condition) => approvals.includes(stringIn(condition, 'type')))
  const conditions = objectsIn(status, 'conditions').map((condition) => decided.find(({ type }) => type === condition.type) ?? condition)
  return withFields(status, { conditions: conditions.length === 0 ? undefined : conditions })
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
