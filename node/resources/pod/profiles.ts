// Profiles of AppArmor and seccomp as annotations name them, from before containers had fields for them:
// `container.apparmor.security.beta.kubernetes.io/web: localhost/nginx`. Those of AppArmor are written into the field,
// by which alone the kubelet goes; those of seccomp have no effect. Where there are both, they must agree. Source:
// KEP-24 and KEP-135, version skew strategy.
import { has, isEqual, mapItems, objectIn, stringIn, withFields } from '../../objects/access.ts'
import { FieldErrors, goQuoted } from '../field-errors.ts'
import { everyContainer } from './every-container.ts'
import { validateDescending } from './paths.ts'
import { validateAppArmor } from './security.ts'
import type { Container, PodSpec } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { JsonOf } from '../../objects/typed-json.ts'

/** What an annotation of AppArmor begins with; the name of a container follows. */
export const appArmorPrefix = 'container.apparmor.security.beta.kubernetes.io/'
const seccompPrefix = 'container.seccomp.security.alpha.kubernetes.io/'
const seccompOfPod = 'seccomp.security.alpha.kubernetes.io/pod'
const ofMachine = 'localhost/'

const namesProfiles = (annotations: JsonObject): boolean =>
  Object.keys(annotations).some((key) => key.includes('.security.'))

/** The profile that an annotation of AppArmor means; undefined for text that means none. */
function profileOf(text: string): JsonObject | undefined {
  if (text === 'unconfined') return { type: 'Unconfined' }
  if (text === 'runtime/default') return { type: 'RuntimeDefault' }
  return text.startsWith(ofMachine) ? { type: 'Localhost', localhostProfile: text.slice(ofMachine.length) } : undefined
}

const seccompProfileOf = (text: string): JsonObject | undefined =>
  profileOf(text === 'docker/default' ? 'runtime/default' : text)

function isUsable(profile: JsonObject): boolean {
  const errors = new FieldErrors()
  validateAppArmor(errors, profile, '')
  return errors.count() === 0
}

/** The Pod's containers with the profiles that its annotations name. */
export function withAnnotatedProfiles(spec: JsonOf<PodSpec>, annotations: JsonObject): JsonOf<PodSpec> {
  if (!namesProfiles(annotations) || stringIn(spec, 'os', 'name') === 'windows') return spec
  const ofPod = objectIn(spec, 'securityContext', 'appArmorProfile')
  const annotated = (container: JsonOf<Container>): JsonOf<Container> => {
    const appArmorProfile = profileOf(stringIn(annotations, appArmorPrefix + stringIn(container, 'name')))
    if (appArmorProfile === undefined || !isUsable(appArmorProfile)) return container
    if (has(container, 'securityContext', 'appArmorProfile') || isEqual(appArmorProfile, ofPod)) return container
    return withFields(container, {
      securityContext: withFields(objectIn(container, 'securityContext'), { appArmorProfile }),
    })
  }
  return mapItems(mapItems(spec, 'containers', annotated), 'initContainers', annotated)
}

/** Checks the annotations, which stand at `path`, by themselves. */
export function validateProfileAnnotations(
  errors: FieldErrors,
  annotations: JsonObject,
  spec: JsonOf<PodSpec>,
  path: string,
): void {
  if (!namesProfiles(annotations)) return
  const keys = Object.keys(annotations)
  for (const key of keys.filter((one) => one === seccompOfPod || one.startsWith(seccompPrefix))) {
    const text = stringIn(annotations, key)
    const profile = seccompProfileOf(text)
    if (profile === undefined) errors.invalid(`${path}.${key}`, text, 'must be a valid seccomp profile')
    else validateDescending(errors, stringIn(profile, 'localhostProfile'), `${path}.${key}`)
  }
  const containers = new Set(everyContainer(spec, '').map(({ container }) => stringIn(container, 'name')))
  for (const key of keys.filter((one) => one.startsWith(appArmorPrefix))) {
    const [container, text] = [key.slice(appArmorPrefix.length), stringIn(annotations, key)]
    if (!containers.has(container)) errors.invalid(`${path}[${key}]`, container, 'container not found')
    if (text !== '' && profileOf(text) === undefined)
      errors.invalid(`${path}[${key}]`, text, `invalid AppArmor profile name: ${goQuoted(text)}`)
  }
}

function validateAgreement(
  errors: FieldErrors,
  word: string,
  field: JsonObject,
  annotated: JsonObject | undefined,
  path: string,
): void {
  if (!['Localhost', 'RuntimeDefault', 'Unconfined'].includes(stringIn(field, 'type'))) return
  if (annotated?.type !== field.type)
    errors.forbidden(`${path}.type`, `${word} type in annotation and field must match`)
  else if (field.type === 'Localhost' && annotated?.localhostProfile !== field.localhostProfile) {
    errors.forbidden(`${path}.localhostProfile`, `${word} profile in annotation and field must match`)
  }
}

/** Checks that annotations and fields say the same; `path` is that of the spec. AppArmor is looked at in Pods only. */
export function validateProfilesAgree(
  errors: FieldErrors,
  annotations: JsonObject,
  spec: JsonOf<PodSpec>,
  path: string,
  owner: 'pod' | 'template',
): void {
  if (!namesProfiles(annotations)) return
  const containers = everyContainer(spec, path)
  const seccomps = [
    { key: seccompOfPod, context: objectIn(spec, 'securityContext'), path },
    ...containers.map((one) => ({
      key: seccompPrefix + stringIn(one.container, 'name'),
      context: objectIn(one.container, 'securityContext'),
      path: one.path,
    })),
  ]
  for (const { key, context, path: own } of seccomps) {
    if (!has(annotations, key)) continue
    const field = objectIn<unknown, string[]>(context, 'seccompProfile')
    validateAgreement(
      errors,
      'seccomp',
      field,
      seccompProfileOf(stringIn(annotations, key)),
      `${own}.securityContext.seccompProfile`,
    )
  }
  if (owner === 'template' || stringIn(spec, 'os', 'name') === 'windows') return
  for (const { container, path: own } of containers) {
    const key = appArmorPrefix + stringIn(container, 'name')
    if (!has(annotations, key)) continue
    const holder = has(container, 'securityContext', 'appArmorProfile') ? container : spec
    const field = objectIn<unknown, string[]>(holder, 'securityContext', 'appArmorProfile')
    validateAgreement(
      errors,
      'apparmor',
      field,
      profileOf(stringIn(annotations, key)),
      `${own}.securityContext.appArmorProfile`,
    )
  }
}

/**
 * What people are told of such annotations, which stand at `path`. A Pod has the field by then, from the annotation.
 */
export function* profileWarnings(
  annotations: JsonObject,
  spec: JsonOf<PodSpec>,
  path: string,
  owner: 'pod' | 'template',
): Iterable<string> {
  if (!namesProfiles(annotations)) return
  const isIdle = (key: string): string =>
    `${path}[${key}]: non-functional in v1.27+; use the "seccompProfile" field instead`
  if (has(annotations, seccompOfPod) && !has(spec, 'securityContext', 'seccompProfile')) yield isIdle(seccompOfPod)
  for (const { container } of everyContainer(spec, '')) {
    const name = stringIn(container, 'name')
    if (has(annotations, seccompPrefix + name) && !has(container, 'securityContext', 'seccompProfile'))
      yield isIdle(seccompPrefix + name)
    const key = appArmorPrefix + name
    const isOfPod = isEqual(profileOf(stringIn(annotations, key)), objectIn(spec, 'securityContext', 'appArmorProfile'))
    const hasField = isOfPod || (owner === 'template' && has(container, 'securityContext', 'appArmorProfile'))
    if (has(annotations, key) && !hasField)
      yield `${path}[${key}]: deprecated since v1.30; use the "appArmorProfile" field instead`
  }
}
