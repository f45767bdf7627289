// What is wrong with the variables of a container, in the words of the reference server.
import { has, objectIn, objectsIn, stringIn } from '../../objects/access.ts'
import { configMapKey, dnsLabel, dnsSubdomain, environmentName, maskTrailingDash } from '../../objects/names.ts'
import { requireText } from '../field-checks.ts'
import { backstepErrors } from '../storage/volume-sources.ts'
import { validateFieldRef, validateResourceFieldRef } from './downward.ts'
import type { Container, EnvFromSource, EnvVar, FileKeySelector, PodSpec } from '../../objects/generated/core-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'
import type { PlacedContainer } from './every-container.ts'

const valueSources = ['fieldRef', 'resourceFieldRef', 'configMapKeyRef', 'secretKeyRef', 'fileKeyRef'] as const
const severalSources = 'may not have more than one field specified at a time'

/** Checks `env` and `envFrom`. */
export function validateEnvironment(errors: FieldErrors, container: JsonOf<Container>, path: string): void {
  for (const [at, variable] of objectsIn(container, 'env').entries()) {
    requireText(errors, `${path}.env[${at}].name`, stringIn(variable, 'name'), environmentName)
    if (has(variable, 'valueFrom')) validateValueFrom(errors, variable, `${path}.env[${at}].valueFrom`)
  }
  for (const [at, source] of objectsIn(container, 'envFrom').entries())
    validateEnvFrom(errors, source, `${path}.envFrom`, at)
}

function validateEnvFrom(errors: FieldErrors, source: JsonOf<EnvFromSource>, list: string, at: number): void {
  const prefix = stringIn(source, 'prefix')
  if (prefix !== '') errors.each(`${list}[${at}].prefix`, prefix, environmentName(prefix))
  const refs = (['configMapRef', 'secretRef'] as const).filter((ref) => has(source, ref))
  for (const ref of refs)
    requireText(errors, `${list}[${at}].${ref}.name`, stringIn(source, ref, 'name'), (name) =>
      dnsSubdomain(maskTrailingDash(name)),
    )
  if (refs.length === 0) errors.invalid(list, '', 'must specify one of: `configMapRef` or `secretRef`')
  if (refs.length > 1) errors.invalid(list, '', severalSources)
}

function validateValueFrom(errors: FieldErrors, variable: JsonOf<EnvVar>, path: string): void {
  const source = objectIn(variable, 'valueFrom')
  const given = valueSources.filter((name) => has(source, name))
  for (const ref of given) {
    const own = `${path}.${ref}`
    if (ref === 'fieldRef') validateFieldRef(errors, objectIn(source, ref), 'variable', own)
    else if (ref === 'resourceFieldRef') validateResourceFieldRef(errors, objectIn(source, ref), 'variable', own)
    else if (ref === 'fileKeyRef') validateFileKeyRef(errors, objectIn(source, ref), own)
    else {
      const name = stringIn(source, ref, 'name')
      errors.each(`${own}.name`, name, dnsSubdomain(name))
      requireText(errors, `${own}.key`, stringIn(source, ref, 'key'), configMapKey)
    }
  }
  if (given.length === 0)
    errors.invalid(
      path,
      '',
      'must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef`, `secretKeyRef` or `fileKeyRef`',
    )
  else if (stringIn(variable, 'value') !== '')
    errors.invalid(path, '', 'may not be specified when `value` is not empty')
  else if (given.length > 1) errors.invalid(path, '', severalSources)
}

function validateFileKeyRef(errors: FieldErrors, ref: JsonOf<FileKeySelector>, path: string): void {
  requireText(errors, `${path}.key`, stringIn(ref, 'key'), environmentName)
  requireText(errors, `${path}.volumeName`, stringIn(ref, 'volumeName'), dnsLabel)
  requireText(errors, `${path}.path`, stringIn(ref, 'path'), backstepErrors)
}

/** A file with variables lies in an `emptyDir` of the Pod. */
export function validateEnvFiles(
  errors: FieldErrors,
  spec: JsonOf<PodSpec>,
  containers: readonly PlacedContainer[],
): void {
  for (const { container, path } of containers) {
    for (const [at, variable] of objectsIn(container, 'env').entries()) {
      if (!has(variable, 'valueFrom', 'fileKeyRef')) continue
      const own = `${path}.env[${at}].valueFrom.fileKeyRef.volumeName`
      const name = stringIn(variable, 'valueFrom', 'fileKeyRef', 'volumeName')
      const volume = objectsIn(spec, 'volumes').findLast((one) => stringIn(one, 'name') === name)
      if (volume === undefined) errors.notFound(own, name)
      else if (!has(volume, 'emptyDir')) errors.invalid(own, name, 'referenced volume must be of type emptyDir')
    }
  }
}
