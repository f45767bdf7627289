// Names of resources such as `cpu` and `example.com/dongle`, and amounts of them, as Nodes, quotas and limit ranges
// have them.
// Source: Kubernetes concepts, Resource Management and Resource Quotas; messages are the reference's.
import { isExtendedResource } from '../objects/devices/extended-resources.ts'
import { qualifiedName } from '../objects/names.ts'
import { formatQuantity, quantity, quantityMillis } from '../objects/quantity.ts'
import type { FieldErrors } from './field-errors.ts'

const computed = ['cpu', 'memory', 'ephemeral-storage']
const counted = [
  'pods',
  'services',
  'replicationcontrollers',
  'resourcequotas',
  'secrets',
  'configmaps',
  'persistentvolumeclaims',
  'services.nodeports',
  'services.loadbalancers',
]
const ofQuotas = [
  ...computed.flatMap((name) => [name, `requests.${name}`, `limits.${name}`]),
  ...counted,
  'requests.storage',
]

const isHugePages = (name: string): boolean => name.startsWith('hugepages-')
const hasDomain = (name: string): boolean => name.includes('/')

/** Whether Kubernetes itself defines the resource. */
export const isNativeResource = (name: string): boolean => !hasDomain(name) || name.includes('kubernetes.io/')

/** Whether a request may be less than its limit. */
export const canOvercommit = (name: string): boolean => isNativeResource(name) && !isHugePages(name)

/** Whether it is one of the names without a domain that quotas know. */
export const isQuotaResource = (name: string): boolean =>
  ofQuotas.includes(name) || isHugePages(name.replace(/^requests\./, ''))

/** Why the text names no resource. */
export function resourceNameErrors(name: string): readonly string[] {
  const wrong = qualifiedName(name)
  if (wrong.length > 0 || hasDomain(name) || isQuotaResource(name) || name === 'storage') return wrong
  return ['must be a standard resource type or fully qualified']
}

/** Why it names none that a container can ask for. */
export function containerResourceErrors(name: string): readonly string[] {
  const wrong = resourceNameErrors(name)
  if (!hasDomain(name))
    return computed.includes(name) || isHugePages(name)
      ? wrong
      : [...wrong, 'must be a standard resource for containers']
  return isNativeResource(name) || isExtendedResource(name)
    ? wrong
    : [...wrong, "doesn't follow extended resource name standard"]
}

/** Why it names none that a quota can count. */
export function quotaResourceErrors(name: string): readonly string[] {
  const wrong = resourceNameErrors(name)
  return hasDomain(name) || isQuotaResource(name) ? wrong : [...wrong, 'must be a standard resource for quota']
}

/** An amount is not negative, and whole if the resource is counted in pieces. */
export function validateAmount(errors: FieldErrors, path: string, name: string, text: string): void {
  const amount = quantity(text)
  if (amount.nanos < 0n) errors.invalid(path, formatQuantity(amount), 'must be greater than or equal to 0')
  const isInPieces = counted.includes(name) || isExtendedResource(name)
  if (isInPieces && quantityMillis(amount) % 1000 !== 0)
    errors.invalid(path, formatQuantity(amount), 'must be an integer')
}
