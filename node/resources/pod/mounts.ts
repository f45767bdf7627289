// What is wrong with the mounts and the block devices of a container, in the words of the reference server.
import { has, isTrue, objectsIn, stringIn } from '../../objects/access.ts'
import { checkWord } from '../field-checks.ts'
import { backstepErrors } from '../storage/volume-sources.ts'
import { validateDescending } from './paths.ts'
import type { Container, VolumeMount } from '../../objects/generated/core-v1.ts'
import type { JsonOf } from '../../objects/typed-json.ts'
import type { FieldErrors } from '../field-errors.ts'

/** The Pod's volumes that are in order: the kind of each by its name. */
export type VolumeKinds = ReadonlyMap<string, string>

const propagations = ['Bidirectional', 'HostToContainer', 'None']
const recursions = ['Disabled', 'Enabled', 'IfPossible']

/** Checks `volumeMounts`. */
export function validateMounts(
  errors: FieldErrors,
  container: JsonOf<Container>,
  path: string,
  volumes: VolumeKinds,
): void {
  const list = `${path}.volumeMounts`
  const devices = objectsIn(container, 'volumeDevices')
  const deviceNames = new Set(devices.map((device) => stringIn(device, 'name')))
  const devicePlaces = new Set(devices.map((device) => stringIn(device, 'devicePath')))
  const places = new Set<string>()
  for (const [at, mount] of objectsIn(container, 'volumeMounts').entries()) {
    const own = `${list}[${at}]`
    const [name, place] = [stringIn(mount, 'name'), stringIn(mount, 'mountPath')]
    if (name === '') errors.required(`${own}.name`)
    if (!volumes.has(name)) errors.notFound(`${own}.name`, name)
    if (place === '') errors.required(`${own}.mountPath`)
    if (places.has(place)) errors.invalid(`${own}.mountPath`, place, 'must be unique')
    places.add(place)
    if (deviceNames.has(name)) errors.invalid(`${own}.name`, name, 'must not already exist in volumeDevices')
    if (devicePlaces.has(place))
      errors.invalid(`${own}.mountPath`, place, 'must not already exist as a path in volumeDevices')
    // The reference leaves out the index in most of what follows.
    const [subPath, expression] = [stringIn(mount, 'subPath'), stringIn(mount, 'subPathExpr')]
    validateDescending(errors, subPath, `${list}.subPath`)
    if (subPath !== '' && expression !== '')
      errors.invalid(`${own}.subPathExpr`, expression, 'subPathExpr and subPath are mutually exclusive')
    validateDescending(errors, expression, `${list}.subPathExpr`)
    if (has(mount, 'mountPropagation'))
      validatePropagation(errors, stringIn(mount, 'mountPropagation'), container, `${list}.mountPropagation`)
    if (has(mount, 'recursiveReadOnly')) validateRecursion(errors, mount, `${list}.recursiveReadOnly`)
  }
}

function validatePropagation(
  errors: FieldErrors,
  propagation: string,
  container: JsonOf<Container>,
  path: string,
): void {
  checkWord(errors, path, propagation, propagations)
  if (propagation === 'Bidirectional' && !isTrue(container, 'securityContext', 'privileged')) {
    errors.forbidden(path, 'Bidirectional mount propagation is available only to privileged containers')
  }
}

function validateRecursion(errors: FieldErrors, mount: JsonOf<VolumeMount>, path: string): void {
  const recursion = stringIn(mount, 'recursiveReadOnly')
  if (recursion !== 'Enabled' && recursion !== 'IfPossible') return checkWord(errors, path, recursion, recursions)
  if (!isTrue(mount, 'readOnly')) errors.forbidden(path, 'may only be specified when readOnly is true')
  const propagates = has(mount, 'mountPropagation') && stringIn(mount, 'mountPropagation') !== 'None'
  if (propagates) errors.forbidden(path, 'may only be specified when mountPropagation is None or not specified')
}

/** Checks `volumeDevices`. */
export function validateDevices(
  errors: FieldErrors,
  container: JsonOf<Container>,
  path: string,
  volumes: VolumeKinds,
): void {
  if (!has(container, 'volumeDevices')) return
  const mounts = objectsIn(container, 'volumeMounts')
  const mountNames = new Set(mounts.map((mount) => stringIn(mount, 'name')))
  const mountPlaces = new Set(mounts.map((mount) => stringIn(mount, 'mountPath')))
  const [names, places] = [new Set<string>(), new Set<string>()]
  for (const [at, device] of objectsIn(container, 'volumeDevices').entries()) {
    const [namePath, placePath] = [`${path}.volumeDevices[${at}].name`, `${path}.volumeDevices[${at}].devicePath`]
    const [name, place] = [stringIn(device, 'name'), stringIn(device, 'devicePath')]
    const kind = volumes.get(name)
    if (name === '') errors.required(namePath)
    else if (names.has(name)) errors.invalid(namePath, name, 'must be unique')
    names.add(name)
    if (kind === undefined) errors.notFound(namePath, name)
    else if (kind !== 'persistentVolumeClaim' && kind !== 'ephemeral') {
      errors.invalid(
        namePath,
        name,
        'can only use volume source type of PersistentVolumeClaim or Ephemeral for block mode',
      )
    }
    if (place === '') errors.required(placePath)
    if (places.has(place)) errors.invalid(placePath, place, 'must be unique')
    if (backstepErrors(place).length > 0) errors.invalid(placePath, place, "can not contain backsteps ('..')")
    else places.add(place)
    if (mountNames.has(name)) errors.invalid(namePath, name, 'must not already exist in volumeMounts')
    if (mountPlaces.has(place)) errors.invalid(placePath, place, 'must not already exist as a path in volumeMounts')
  }
}
