// What is wrong with the cluster addresses of a Service and their families, and how they may change.
// Source: Kubernetes documentation, "IPv4/IPv6 dual-stack"; messages are the reference's.
import { listIn, stringIn, stringsIn } from '../../objects/access.ts'
import type { ServiceSpec } from '../../objects/generated/core-v1.ts'
import { familyOf } from '../../objects/services/ip-families.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import { validateIp } from '../address-checks.ts'
import { checkWord, repetitions } from '../field-checks.ts'
import type { FieldErrors } from '../field-errors.ts'
import { isHeadless, needsAddress } from './service-types.ts'

type Spec = JsonOf<ServiceSpec>

const knownFamilies = ['IPv4', 'IPv6']

/** Checks addresses, families and their policy; `before` is empty for a new Service. */
export function validateAddresses(errors: FieldErrors, spec: Spec, before: Spec): void {
  if (!needsAddress(spec)) return
  const found = errors.count()
  const first = stringIn(spec, 'clusterIP')
  const addresses = stringsIn(spec, 'clusterIPs')
  if (first === '' && addresses.length > 0)
    errors.invalid('spec.clusterIPs', addresses, 'must be empty when `clusterIP` is not specified')
  if (first !== '' && addresses[0] !== first)
    errors.invalid('spec.clusterIPs', addresses, 'first value must match `clusterIP`')
  validateFamilies(errors, spec)
  if (validateEach(errors, addresses, stringsIn(before, 'clusterIPs')))
    validatePairing(errors, addresses, stringsIn(spec, 'ipFamilies'))
  if (errors.count() === found) validatePolicy(errors, spec, before)
}

function validateFamilies(errors: FieldErrors, spec: Spec): void {
  const isRepeated = repetitions()
  for (const [at, family] of stringsIn(spec, 'ipFamilies').entries()) {
    checkWord(errors, `spec.ipFamilies[${at}]`, family, knownFamilies)
    if (isRepeated(family)) errors.duplicate(`spec.ipFamilies[${at}]`, family)
  }
  checkWord(errors, 'spec.ipFamilyPolicy', spec.ipFamilyPolicy, ['PreferDualStack', 'RequireDualStack', 'SingleStack'])
}

/** Answers whether all of them are addresses. */
function validateEach(errors: FieldErrors, addresses: readonly string[], known: readonly string[]): boolean {
  const found = errors.count()
  for (const [at, address] of addresses.entries()) {
    if (at > 0 || address !== 'None') validateIp(errors, `spec.clusterIPs[${at}]`, address, known)
    else if (addresses.length > 1)
      errors.invalid('spec.clusterIPs', addresses, "'None' must be the first and only value")
  }
  const areAddresses = errors.count() === found && addresses[0] !== 'None'
  if (addresses.length > 2) errors.invalid('spec.clusterIPs', addresses, 'may only hold up to 2 values')
  return areAddresses
}

function validatePairing(errors: FieldErrors, addresses: readonly string[], families: readonly string[]): void {
  if (addresses.length > 1 && new Set(addresses.map(familyOf)).size === 1)
    errors.invalid('spec.clusterIPs', addresses, 'may specify no more than one IP for each IP family')
  for (const [at, address] of addresses.entries()) {
    const family = families[at] ?? ''
    if (knownFamilies.includes(family) && family !== familyOf(address)) {
      errors.invalid(
        `spec.clusterIPs[${at}]`,
        address,
        `expected an ${family} value as indicated by \`ipFamilies[${at}]\``,
      )
    }
  }
}

function validatePolicy(errors: FieldErrors, spec: Spec, before: Spec): void {
  const policy = stringIn(spec, 'ipFamilyPolicy')
  if (policy !== 'SingleStack') {
    const isReleased = listIn(spec, 'clusterIPs').length === 1 && listIn(before, 'clusterIPs').length === 2
    if (isReleased)
      errors.invalid('spec.ipFamilyPolicy', policy, "must be 'SingleStack' to release the secondary cluster IP")
    return
  }
  if (listIn(spec, 'ipFamilies').length < 2) return
  // The families of two addresses follow from them: then the addresses are what was specified.
  const what = listIn(spec, 'clusterIPs').length > 1 ? 'cluster IPs' : 'IP families'
  errors.invalid(
    'spec.ipFamilyPolicy',
    policy,
    `must be 'RequireDualStack' or 'PreferDualStack' when multiple ${what} are specified`,
  )
}

/** A second address may come and go; none may become another. */
export function validateAddressChanges(errors: FieldErrors, spec: Spec, before: Spec): void {
  if (!needsAddress(spec) || !needsAddress(before)) return
  const given = stringsIn(spec, 'clusterIPs')
  for (const [at, known] of stringsIn(before, 'clusterIPs').entries()) {
    if (at < given.length && given[at] !== known)
      errors.invalid(`spec.clusterIPs[${at}]`, given, 'may not change once set')
  }
  if (isHeadless(spec) || isHeadless(before)) return
  const families = stringsIn(spec, 'ipFamilies')
  for (const [at, known] of stringsIn(before, 'ipFamilies').entries()) {
    if (at < families.length && families[at] !== known)
      errors.invalid('spec.ipFamilies[0]', families, 'may not change once set')
  }
}
