// Checks the settings for the copies of volumes where they are written: in a claim, in the claim templates of a
// StatefulSet, in a class. Wrong ones are refused, and those that would have no effect are warned of. What an object
// had before is left alone.
import { copiesLevel, durationsLevel } from '../../../protocol/base/levels.ts'
import { authorize } from '../../identity/rbac.ts'
import { objectsIn, stringIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { onPeerLossAnnotation, ownProvisioner } from '../../objects/volumes/classes.ts'
import { rancherProvisioner } from '../../objects/volumes/imported.ts'
import { provisionedBy } from '../../objects/volumes/annotations.ts'
import { noEffect } from '../../resources/no-effect.ts'
import {
  bucketHolder,
  bucketSetting,
  comeBackSetting,
  copiesNamespace,
  copiesSetting,
  fencingSetting,
  hookContainerSetting,
  hookSetting,
  olderSpellingOf,
  oneLineSetting,
  placeSecretOf,
  settingNames,
  settingRefusal,
  settingsIn,
  type WrittenSettings,
} from '../api.ts'
import { forbidden, invalid } from '../../apiserver/status.ts'
import type { AdmissionPlugin, AdmissionRequest, AdmissionWorld } from '../../apiserver/admission/types.ts'
import { oneLineWarningIn, textsIn } from './one-line.ts'

/** A map of an object that may have settings. */
interface Place {
  readonly field: string
  readonly said: WrittenSettings
  /** The class that they are for; undefined if it is not known yet. */
  readonly storageClass: (world: AdmissionWorld) => JsonObject | undefined
}

const claimPlace = (claim: JsonObject, path: string): Place => ({
  field: `${path}metadata.annotations`,
  said: textsIn(claim, 'metadata', 'annotations'),
  storageClass: (world) =>
    world.find('storage.k8s.io', 'storageclasses', '', stringIn(claim, 'spec', 'storageClassName')),
})

const placesByKind: ReadonlyMap<string, (object: JsonObject) => readonly Place[]> = new Map([
  ['/persistentvolumeclaims', (claim: JsonObject) => [claimPlace(claim, '')]],
  [
    'apps/statefulsets',
    (set: JsonObject) =>
      objectsIn(set, 'spec', 'volumeClaimTemplates').map((claim, index) =>
        claimPlace(claim, `spec.volumeClaimTemplates[${index}].`),
      ),
  ],
  [
    'storage.k8s.io/storageclasses',
    (storageClass: JsonObject) => [
      { field: 'parameters', said: textsIn(storageClass, 'parameters'), storageClass: () => storageClass },
      {
        field: 'metadata.annotations',
        said: textsIn(storageClass, 'metadata', 'annotations'),
        storageClass: () => storageClass,
      },
    ],
  ],
])

const placesOf = ({ definition }: AdmissionRequest): ((object: JsonObject) => readonly Place[]) | undefined =>
  placesByKind.get(`${definition.group}/${definition.resource}`)

/** Names that were most likely meant for a setting. */
const isLikeSetting = (name: string): boolean => /^shoal\.dev\/(cop[yi]|come-?back|before-|fenc)/i.test(name)

function refusalOf(name: string, text: string, world: AdmissionWorld): string | undefined {
  if (!settingNames.includes(name)) return `is no setting of copies, which are: ${settingNames.join(', ')}`
  if (world.featureLevel() < copiesLevel)
    return 'volumes have copies only when all nodes run a Shoal that can make them: see `shoal upgrade`'
  const spelling = world.featureLevel() < durationsLevel ? olderSpellingOf(name, text) : undefined
  if (spelling !== undefined) return `must be written as ${spelling} until all nodes are upgraded`
  return settingRefusal(name, text)
}

/** What the place says, over what its class says. */
function effectiveIn({ said, storageClass }: Place, world: AdmissionWorld): WrittenSettings {
  const found = storageClass(world)
  return { ...textsIn(found, 'parameters'), ...textsIn(found, 'metadata', 'annotations'), ...said }
}

/** Of the settings that say whether a volume leaves its machine by itself. */
function leavingWarningOf(name: string, place: Place, world: AdmissionWorld): string | undefined {
  const all = effectiveIn(place, world)
  const comesBack = (all[comeBackSetting] ?? 'never') !== 'never'
  const leaves = comesBack || all[onPeerLossAnnotation] === 'recreate'
  const isOverridden = all[oneLineSetting] === 'true'
  if (name === fencingSetting && all[name] === 'false' && leaves)
    return 'has no effect on Pods that may start elsewhere'
  if (name === oneLineSetting && isOverridden && !leaves) return `has no effect without ${comeBackSetting}`
  const asksToLeave = name === comeBackSetting ? comesBack : name === onPeerLossAnnotation && all[name] === 'recreate'
  return asksToLeave && !isOverridden ? oneLineWarningIn(world) : undefined
}

function warningOf(name: string, { said, storageClass }: Place, world: AdmissionWorld): string | undefined {
  const found = storageClass(world)
  if (found === undefined || [fencingSetting, oneLineSetting, onPeerLossAnnotation].includes(name)) return undefined
  if (stringIn(found, 'provisioner') !== ownProvisioner)
    return `has no effect: only volumes of ${ownProvisioner} have copies`
  const settings = settingsIn(textsIn(found, 'parameters'), textsIn(found, 'metadata', 'annotations'), said)
  // Backups and moves take copies of any volume, and run its hook.
  const needsCopies = ![copiesSetting, bucketSetting, hookSetting, hookContainerSetting].includes(name)
  if (settings === undefined && needsCopies) return `has no effect without ${copiesSetting} or ${bucketSetting}`
  const lacksBucket =
    name === bucketSetting &&
    settings?.toBucket === true &&
    world.find('', 'secrets', copiesNamespace, placeSecretOf(bucketHolder) ?? '') === undefined
  return lacksBucket
    ? 'has no effect until the cluster makes backups on a schedule: see `shoal backup --every`'
    : undefined
}

/** The class of an imported volume may be one of Shoal's. Backups run its hook. */
function importWarningOf(name: string, claim: JsonObject, world: AdmissionWorld): string | undefined {
  const volume = world.find('', 'persistentvolumes', '', stringIn(claim, 'spec', 'volumeName'))
  const isImported = stringIn(volume, 'metadata', 'annotations', provisionedBy) === rancherProvisioner
  const isForBackups = name === hookSetting || name === hookContainerSetting
  return isImported && !isForBackups ? 'has no effect: an imported volume has backups, but no copies' : undefined
}

/** Whether the object is a class of the built-in provisioner with a parameter that is no setting. */
function hasUnknownParameter(object: JsonObject): boolean {
  const names = Object.keys(textsIn(object, 'parameters'))
  return stringIn(object, 'provisioner') === ownProvisioner && names.some((name) => !settingNames.includes(name))
}

/** A hook is a command in somebody's Pod. */
function mayExec({ user, namespace }: AdmissionRequest, world: AdmissionWorld): boolean {
  return authorize(
    user,
    { kind: 'resource', verb: 'create', group: '', resource: 'pods', subresource: 'exec', namespace, name: '' },
    world.rbac,
  ).allowed
}

export const copySettings: AdmissionPlugin = {
  name: 'CopySettings',
  // A write to the status may change annotations too.
  handles: (request) =>
    (request.operation === 'create' || request.operation === 'update') &&
    ['', 'status'].includes(request.subresource) &&
    placesOf(request) !== undefined,
  admit: (request, world) => {
    const { definition, name: objectName, object, old, warn } = request
    if (hasUnknownParameter(object))
      warn(noEffect('parameters', `${ownProvisioner} has none but those of copies, such as ${copiesSetting}`))
    const before = old === undefined ? [] : (placesOf(request)?.(old) ?? [])
    const written = (placesOf(request)?.(object) ?? []).flatMap((place, index) =>
      Object.entries(place.said)
        .filter(
          ([name, text]) =>
            (isLikeSetting(name) || name === onPeerLossAnnotation) && before[index]?.said[name] !== text,
        )
        .map(([name, text = '']) => ({ place, name, text, field: `${place.field}[${name}]` })),
    )
    const causes = written.flatMap(({ name, text, field }) => {
      const why = isLikeSetting(name) ? refusalOf(name, text, world) : undefined
      return why === undefined
        ? []
        : [
            {
              type: 'FieldValueInvalid' as const,
              field,
              detail: `Invalid value: ${JSON.stringify(text.slice(0, 100))}: ${why}`,
            },
          ]
    })
    if (causes.length > 0) throw invalid(definition, objectName, causes)
    const setsHook =
      definition.resource === 'persistentvolumeclaims' &&
      written.some(({ name }) => name === hookSetting || name === hookContainerSetting)
    if (setsHook && !mayExec(request, world))
      throw forbidden(
        definition,
        objectName,
        `${hookSetting} runs a command in Pods, which needs the right to create pods/exec`,
      )
    for (const { place, name, field } of written) {
      const why =
        importWarningOf(name, object, world) ?? warningOf(name, place, world) ?? leavingWarningOf(name, place, world)
      if (why !== undefined) warn(`${field} ${why}`)
    }
    return object
  },
}
