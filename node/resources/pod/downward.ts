// What is wrong with a reference to a field of the Pod or to a resource of a container, as variables and files have
// them.
// Source: Kubernetes concepts, Downward API.
import { stringIn } from '../../objects/access.ts'
import { qualifiedName } from '../../objects/names.ts'
import type { ObjectFieldSelector, ResourceFieldSelector } from '../../objects/generated/core-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'

/** Where the value goes. */
export type DownwardUse = 'variable' | 'file'

const fieldsFor: { readonly [Use in DownwardUse]: readonly string[] } = {
  variable: [
    'metadata.name',
    'metadata.namespace',
    'metadata.uid',
    'spec.nodeName',
    'spec.serviceAccountName',
    'status.hostIP',
    'status.hostIPs',
    'status.podIP',
    'status.podIPs',
  ],
  file: ['metadata.annotations', 'metadata.labels', 'metadata.name', 'metadata.namespace', 'metadata.uid'],
}

/** Fields that the reference knows by name, whether or not they can be handed to a container. */
const knownFields = new Set([
  ...fieldsFor.variable,
  ...fieldsFor.file,
  'spec.restartPolicy',
  'spec.schedulerName',
  'status.phase',
])

/** Checks a `fieldRef`. */
export function validateFieldRef(
  errors: FieldErrors,
  ref: JsonOf<ObjectFieldSelector>,
  use: DownwardUse,
  path: string,
): void {
  const written = stringIn(ref, 'fieldPath')
  const version = stringIn(ref, 'apiVersion')
  const unreadable = (why: string): void =>
    errors.invalid(`${path}.fieldPath`, written, `error converting fieldPath: ${why}`)
  if (version === '') return errors.required(`${path}.apiVersion`)
  if (written === '') return errors.required(`${path}.fieldPath`)
  if (version !== 'v1') return unreadable(`unsupported pod version: ${version}`)
  const [, map, key = ''] = /^(.+?)\['(.*)'\]$/s.exec(written) ?? []
  if (map === 'metadata.labels') return errors.each(path, key, qualifiedName(key))
  if (map === 'metadata.annotations') return errors.each(path, key.toLowerCase(), qualifiedName(key.toLowerCase()))
  if (map !== undefined) return unreadable(`field label does not support subscript: ${written}`)
  const field = written === 'spec.host' ? 'spec.nodeName' : written
  if (!knownFields.has(field)) return unreadable(`field label not supported: ${field}`)
  if (!fieldsFor[use].includes(field)) errors.notSupported(`${path}.fieldPath`, field, fieldsFor[use])
}

const resourceFields = [
  'limits.cpu',
  'limits.ephemeral-storage',
  'limits.memory',
  'requests.cpu',
  'requests.ephemeral-storage',
  'requests.memory',
]
const byteDivisors = ['1', '1k', '1M', '1G', '1T', '1P', '1E', '1Ki', '1Mi', '1Gi', '1Ti', '1Pi', '1Ei']
const resourceWords = new Map([
  ['cpu', 'cpu'],
  ['memory', 'memory'],
  ['ephemeral-storage', 'local ephemeral storage'],
])

/** What messages call the resource of a reference; undefined if there is no such resource. */
function resourceWord(field: string): string | undefined {
  const [, resource = ''] = /^(?:limits|requests)\.(.*)$/s.exec(field) ?? []
  return resource.startsWith('hugepages-') ? 'hugepages' : resourceWords.get(resource)
}

/** Checks a `resourceFieldRef`. A file belongs to no container, so it must name one. */
export function validateResourceFieldRef(
  errors: FieldErrors,
  ref: JsonOf<ResourceFieldSelector>,
  use: DownwardUse,
  path: string,
): void {
  const field = stringIn(ref, 'resource')
  const word = resourceWord(field)
  if (use === 'file' && stringIn(ref, 'containerName') === '') errors.required(`${path}.containerName`)
  else if (field === '') errors.required(`${path}.resource`)
  else if (word === undefined) errors.notSupported(`${path}.resource`, field, resourceFields)
  const divisor = stringIn(ref, 'divisor')
  if (word === undefined || divisor === '' || divisor === '0') return
  const [allowed, shown] = word === 'cpu' ? [['1m', '1'], '1m and 1'] : [byteDivisors, byteDivisors.join(', ')]
  if (!allowed.includes(divisor))
    errors.invalid(`${path}.divisor`, field, `only divisor's values ${shown} are supported with the ${word} resource`)
}
