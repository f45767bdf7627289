// What people say about the copies of a volume: as parameters or annotations of its StorageClass, or as annotations of its claim, under the
// same names everywhere. The claim has the last word, then the class's annotations, which unlike its parameters can be changed. Pure.
import type { PersistentVolumeClaim } from '../../generated/core-v1.ts'
import type { StorageClass } from '../../generated/storage-v1.ts'

/** The class with copies that comes with Shoal. */
export const copiedStorageClass = 'copied'
/** The feature level from which volumes have copies. */
export const copiesLevel = 8

/** How many other peers keep a copy. */
export const copiesSetting = 'shoal.dev/copies'
/** How often a copy is taken: `5m`. */
export const everySetting = 'shoal.dev/copy-every'
/** `true`: a further copy goes to the place of the scheduled backups. */
export const bucketSetting = 'shoal.dev/copy-to-bucket'
/** The claim starts from its newest copy by itself once its peer has been gone so long: `10m`, or `never`. */
export const comeBackSetting = 'shoal.dev/come-back-after'

/** Settings by their names, as people wrote them. */
export type WrittenSettings = { readonly [name: string]: string | undefined }

/** The settings of a volume that has copies. */
export interface CopySettings {
  readonly peers: number
  readonly everyMs: number
  readonly toBucket: boolean
  readonly comeBackAfterMs: number | undefined
}

const mostPeers = 5
const defaultEveryMs = 300_000
const leastMs = 10_000
const mostMs = 30 * 86_400_000
const unitMs: { readonly [unit: string]: number } = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 }

function durationIn(text: string | undefined): number | undefined {
  const [, count, unit = ''] = /^(\d{1,7})([smhd])$/.exec(text ?? '') ?? []
  const ms = Number(count) * (unitMs[unit] ?? Number.NaN)
  return ms >= leastMs && ms <= mostMs ? ms : undefined
}

const countIn = (text: string | undefined): number | undefined => (/^\d$/.test(text ?? '') && Number(text) <= mostPeers ? Number(text) : undefined)

const rules: ReadonlyMap<string, { readonly accepts: (text: string) => boolean; readonly expected: string }> = new Map([
  [copiesSetting, { accepts: (text: string) => countIn(text) !== undefined, expected: `a number of other peers from 0 to ${mostPeers}` }],
  [everySetting, { accepts: (text: string) => durationIn(text) !== undefined, expected: 'a time from 10s to 30d, such as 5m' }],
  [bucketSetting, { accepts: (text: string) => text === 'true' || text === 'false', expected: 'true or false' }],
  [comeBackSetting, { accepts: (text: string) => text === 'never' || durationIn(text) !== undefined, expected: 'never, or a time from 10s to 30d, such as 10m' }],
])

/** The names of all settings. */
export const settingNames: readonly string[] = [...rules.keys()]

/** What a setting must be, if this text is not that; undefined if it is, and for other names. */
export function settingRefusal(name: string, text: string): string | undefined {
  const rule = rules.get(name)
  return rule === undefined || rule.accepts(text) ? undefined : `must be ${rule.expected}`
}

/** The settings that these say, of which later ones win; undefined if they ask for no copy. */
export function settingsIn(...layers: readonly (WrittenSettings | undefined)[]): CopySettings | undefined {
  const said = (name: string): string | undefined =>
    layers.map((layer) => layer?.[name]).findLast((text) => text !== undefined && settingRefusal(name, text) === undefined)
  const peers = countIn(said(copiesSetting)) ?? 0
  const toBucket = said(bucketSetting) === 'true'
  if (peers === 0 && !toBucket) return undefined
  return { peers, toBucket, everyMs: durationIn(said(everySetting)) ?? defaultEveryMs, comeBackAfterMs: durationIn(said(comeBackSetting)) }
}

/** The settings of a claim; undefined if it asks for no copy. */
export const copySettingsOf = (claim: PersistentVolumeClaim, storageClass: StorageClass | undefined): CopySettings | undefined =>
  settingsIn(storageClass?.parameters, storageClass?.metadata.annotations, claim.metadata.annotations)
