// What people say about the copies of a volume: as parameters or annotations of its StorageClass, or as annotations of
// its claim, under the same names everywhere. The claim has the last word, then the class's annotations, which unlike
// its parameters can be changed. Pure.
import { copiesLevel } from '../../../protocol/base/levels.ts'
import { durationMs, inSingleUnit } from '../../base/durations.ts'
import { listIn } from '../../objects/access.ts'
import type { PersistentVolumeClaim } from '../../objects/generated/core-v1.ts'
import type { StorageClass } from '../../objects/generated/storage-v1.ts'
import { dnsLabel } from '../../objects/names.ts'
import { jsonIn } from './stored.ts'

/** The class with copies that comes with Shoal. */
export const copiedStorageClass = 'copied'

/** How many other peers keep a copy. */
export const copiesSetting = 'shoal.dev/copies'
/** How often a copy is taken: `5m`. */
export const everySetting = 'shoal.dev/copy-every'
/** `true`: a further copy goes to the place of the scheduled backups. */
export const bucketSetting = 'shoal.dev/copy-to-bucket'
/** The claim starts from its newest copy by itself once its peer has been gone so long: `10m`, or `never`. */
export const comeBackSetting = 'shoal.dev/come-back-after'
/** `true`: it also leaves the only public machine by itself if all others stand behind one line. */
export const oneLineSetting = 'shoal.dev/come-back-behind-one-line'
/** `true`: its Pods run only under a lease, although the volume ties them to their machine. */
export const fencingSetting = 'shoal.dev/fencing'
/** A command that runs in the volume's Pod before each copy: a line for `sh -c`, or a JSON list of words. */
export const hookSetting = 'shoal.dev/before-copy'
/** The container in which it runs; the first that mounts the volume if absent. */
export const hookContainerSetting = 'shoal.dev/before-copy-container'

/** Settings by their names, as people wrote them. */
export type WrittenSettings = { readonly [name: string]: string | undefined }

/** What runs before a copy. */
export interface CopyHook {
  readonly command: readonly string[]
  readonly container: string | undefined
}

/** The settings of a volume that has copies. */
export interface CopySettings {
  readonly peers: number
  readonly everyMs: number
  readonly toBucket: boolean
  readonly comeBackAfterMs: number | undefined
  readonly hook: CopyHook | undefined
}

const mostPeers = 5
const hookMostChars = 4_096
const defaultEveryMs = 300_000
const leastMs = 10_000
const mostMs = 30 * 86_400_000

function durationIn(text: string | undefined): number | undefined {
  const ms = Math.round(durationMs(text ?? '') ?? 0)
  return ms >= leastMs && ms <= mostMs ? ms : undefined
}

const countIn = (text: string | undefined): number | undefined =>
  /^\d$/.test(text ?? '') && Number(text) <= mostPeers ? Number(text) : undefined

/** The words of a hook; none for an empty text, undefined for one that is no command. */
function commandIn(text: string): readonly string[] | undefined {
  if (text.length > hookMostChars || text.includes('\0')) return undefined
  if (text.trim() === '') return []
  if (!/^\s*\[.*\]\s*$/s.test(text)) return ['sh', '-c', text]
  const words = listIn(jsonIn(text))
  return words.length > 0 && words.every((word) => typeof word === 'string') ? words : undefined
}

const flagRule = { accepts: (text: string) => text === 'true' || text === 'false', expected: 'true or false' }

const rules: ReadonlyMap<string, { readonly accepts: (text: string) => boolean; readonly expected: string }> = new Map([
  [
    copiesSetting,
    {
      accepts: (text: string) => countIn(text) !== undefined,
      expected: `a number of other nodes from 0 to ${mostPeers}`,
    },
  ],
  [
    everySetting,
    { accepts: (text: string) => durationIn(text) !== undefined, expected: 'a time from 10s to 30d, such as 5m' },
  ],
  [bucketSetting, flagRule],
  [
    comeBackSetting,
    {
      accepts: (text: string) => text === 'never' || durationIn(text) !== undefined,
      expected: 'never, or a time from 10s to 30d, such as 10m',
    },
  ],
  [oneLineSetting, flagRule],
  [fencingSetting, flagRule],
  [
    hookSetting,
    {
      accepts: (text: string) => commandIn(text) !== undefined,
      expected: `a line for sh, or a JSON list of words, of at most ${hookMostChars} characters`,
    },
  ],
  [
    hookContainerSetting,
    { accepts: (text: string) => dnsLabel(text).length === 0, expected: 'the name of a container' },
  ],
])

/** The names of all settings. */
export const settingNames: readonly string[] = [...rules.keys()]

/** What a setting must be, if this text is not that; undefined if it is, and for other names. */
export function settingRefusal(name: string, text: string): string | undefined {
  const rule = rules.get(name)
  return rule === undefined || rule.accepts(text) ? undefined : `must be ${rule.expected}`
}

/** How to write a valid duration that builds below `durationsLevel` would ignore; undefined for all other settings. */
export function olderSpellingOf(name: string, text: string): string | undefined {
  const ms = name === everySetting || name === comeBackSetting ? durationIn(text) : undefined
  return ms === undefined || /^\d{1,7}[smhd]$/.test(text) ? undefined : inSingleUnit(ms)
}

type Layers = readonly (WrittenSettings | undefined)[]

const saidIn = (layers: Layers, name: string): string | undefined =>
  layers
    .map((layer) => layer?.[name])
    .findLast((text) => text !== undefined && settingRefusal(name, text) === undefined)

/** The hook that these say, of which later ones win. */
export function hookIn(...layers: Layers): CopyHook | undefined {
  const command = commandIn(saidIn(layers, hookSetting) ?? '') ?? []
  return command.length === 0 ? undefined : { command, container: saidIn(layers, hookContainerSetting) }
}

/** The settings that these say, of which later ones win; undefined if they ask for no copy. */
export function settingsIn(...layers: Layers): CopySettings | undefined {
  const peers = countIn(saidIn(layers, copiesSetting)) ?? 0
  const toBucket = saidIn(layers, bucketSetting) === 'true'
  if (peers === 0 && !toBucket) return undefined
  return {
    peers,
    toBucket,
    everyMs: durationIn(saidIn(layers, everySetting)) ?? defaultEveryMs,
    comeBackAfterMs: durationIn(saidIn(layers, comeBackSetting)),
    hook: hookIn(...layers),
  }
}

/** The settings of a claim; undefined if it asks for no copy. */
export const copySettingsOf = (
  claim: PersistentVolumeClaim,
  storageClass: StorageClass | undefined,
): CopySettings | undefined =>
  settingsIn(storageClass?.parameters, storageClass?.metadata.annotations, claim.metadata.annotations)

/** Whether the claim, or else its class, says `true` for this setting. */
export function isOn(setting: string, claim: PersistentVolumeClaim, storageClass: StorageClass | undefined): boolean {
  return (
    saidIn([storageClass?.parameters, storageClass?.metadata.annotations, claim.metadata.annotations], setting) ===
    'true'
  )
}

/** The StorageClass with copies, which every cluster gets once. */
export const copiedClass = {
  name: copiedStorageClass,
  parameters: { [copiesSetting]: '2' },
  mark: 'shoal.dev/copied-made',
  level: copiesLevel,
}
