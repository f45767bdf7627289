// Reads the top-level `volumes`, `networks`, `configs` and `secrets` that the services use, and the files that they
// bind.
import {
  bucketSetting,
  comeBackSetting,
  copiesSetting,
  everySetting,
  fencingSetting,
  oneLineSetting,
  settingRefusal,
} from '../../copies/api.ts'
import { ownerOf, readBound } from './disk.ts'
import type { Field } from './field.ts'
import { maxBoundBytes } from './limits.ts'
import type { Reading } from './service/reading.ts'
import type { Bound, Content, Network, Project, ProjectFile, Resource, Service, Volume } from './types.ts'
import { insteadOfMacvlan } from './unread.ts'
import { parseDuration } from './values.ts'

function resourceOf(key: string, field: Field): Resource {
  const external = field.get('external')
  // The older form is `external: { name: other }`.
  const isOlderForm = external.tree?.kind === 'mapping'
  const olderName = isOlderForm ? external.get('name').text() : undefined
  return {
    at: field.at,
    name: field.get('name').text() ?? olderName ?? key,
    external: isOlderForm || external.flag() === true,
  }
}

/** A time as Compose writes it, such as `1h30m`, in one unit, which daemons of every version read. */
function inOneUnit(text: string): string {
  const seconds = parseDuration(text)
  return seconds === undefined || /^\d+[smhd]$/.test(text) ? text : `${seconds}s`
}

/** The keys of `x-shoal` about copies: the setting that each stands for, and how its value is spelt there. */
const copyKeys: readonly (readonly [key: string, setting: string, read: (field: Field) => string | undefined])[] = [
  ['copies', copiesSetting, (field) => field.text()],
  ['copy_every', everySetting, (field) => inOneUnit(field.text() ?? '')],
  ['copy_to_bucket', bucketSetting, (field) => field.flag()?.toString()],
  ['come_back_after', comeBackSetting, (field) => inOneUnit(field.text() ?? '')],
  ['come_back_behind_one_line', oneLineSetting, (field) => field.flag()?.toString()],
  ['fencing', fencingSetting, (field) => field.flag()?.toString()],
]

function copySettingsOf(extension: Field): Volume['copySettings'] {
  return Object.fromEntries(
    copyKeys.flatMap(([key, setting, read]) => {
      const field = extension.get(key)
      const value = read(field) ?? ''
      if (value === '') return []
      const refusal = settingRefusal(setting, value)
      if (refusal !== undefined) throw field.mistake(`${refusal}, not "${field.text()}"`)
      return [[setting, value]]
    }),
  )
}

function volumeOf(key: string, field: Field): Volume {
  return {
    ...resourceOf(key, field),
    hasOwnName: field.get('name').text() !== undefined,
    driver: field.get('driver').text(),
    driverOptions: field.get('driver_opts').record(),
    sizeBytes: field.get('x-shoal').get('size').bytes(),
    storageClass: field.get('x-shoal').get('class').text(),
    copySettings: copySettingsOf(field.get('x-shoal')),
  }
}

function networkOf(key: string, field: Field, { findings }: Reading): Network {
  const driver = field.get('driver')
  if (!['bridge', 'overlay', 'default'].includes(driver.text() ?? 'bridge')) {
    findings.warn(driver.origin, `has no effect: all services are in the network of the cluster; ${insteadOfMacvlan}`)
  }
  return {
    ...resourceOf(key, field),
    internal: field.get('internal').flag() ?? false,
    hasOwnName: field.get('name').isSet,
  }
}

function fileAt(field: Field, { loader }: Reading): ProjectFile {
  const path = field.path() ?? ''
  const bound = readBound(path)
  const [file] = bound.kind === 'file' ? bound.files : []
  if (file !== undefined) return file
  if (bound.kind === 'missing') throw field.mistake(`there is no file ${loader.shown(path)}`)
  throw field.mistake(`${loader.shown(path)} ${'reason' in bound ? bound.reason : 'is a folder, not a file'}`)
}

function contentOf(key: string, field: Field, reading: Reading): Content {
  const resource = resourceOf(key, field)
  const [file, content, environment] = [field.get('file'), field.get('content'), field.get('environment')]
  if (resource.external) return { ...resource, file: undefined, isFromOutside: false }
  if ([file, content, environment].filter(({ isSet }) => isSet).length !== 1)
    throw field.mistake('needs one of file, content and environment')
  if (file.isSet) return { ...resource, file: fileAt(file, reading), isFromOutside: false }
  const text = content.rawText() ?? environment.place.scope.variables.get(environment.requiredText())
  if (text === undefined)
    throw environment.mistake(`the variable ${environment.text()} needs a value, from the shell or from .env`)
  const bytes = Buffer.from(text)
  if (bytes.length > maxBoundBytes) throw field.mistake('is larger than 1 MiB')
  const isFromOutside = content.tree?.kind !== 'scalar' || content.tree.hasVariables === true
  return { ...resource, file: { path: '', bytes, mode: 0o444 }, isFromOutside }
}

/** What the services use of the rest of the project. */
export function readResources(
  services: readonly Service[],
  reading: Reading,
): Pick<Project, 'volumes' | 'networks' | 'configs' | 'secrets' | 'bound' | 'owner'> {
  function section<T>(
    name: string,
    used: readonly (string | undefined)[],
    read: (key: string, field: Field, reading: Reading) => T,
  ): ReadonlyMap<string, T> {
    const entries = reading.root
      .get(name)
      .entries()
      .filter(([key]) => used.includes(key))
    return new Map(entries.map(([key, field]) => [key, read(key, field, reading)]))
  }
  const mounts = services.flatMap((service) => service.mounts)
  const boundPaths = new Set(
    mounts.flatMap(({ type, source, isOfMachine }) => (type === 'bind' && !isOfMachine ? (source ?? []) : [])),
  )
  return {
    volumes: section(
      'volumes',
      mounts.map(({ source, volumeName }) => volumeName ?? source),
      volumeOf,
    ),
    networks: section(
      'networks',
      services.flatMap(({ networks }) => networks),
      networkOf,
    ),
    configs: section(
      'configs',
      services.flatMap(({ configs }) => configs.map(({ source }) => source)),
      contentOf,
    ),
    secrets: section(
      'secrets',
      services.flatMap(({ secrets }) => secrets.map(({ source }) => source)),
      contentOf,
    ),
    owner: ownerOf(reading.folder),
    bound: new Map<string, Bound>([...boundPaths].map((path) => [path, readBound(path)])),
  }
}
