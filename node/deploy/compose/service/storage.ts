// Reads what a service mounts: `volumes`, `volumes_from`, `tmpfs`, `shm_size`, `devices`, `configs` and `secrets`.
import { posix } from 'node:path'
import { isWithin } from '../disk.ts'
import type { ImageFacts } from '../dockerfile.ts'
import type { Field } from '../field.ts'
import { uniqueItems } from '../merge.ts'
import type { Grant, Mount } from '../types.ts'
import { parseSize } from '../values.ts'
import { declared, type Reading } from './reading.ts'

/** What a mount has unless it says otherwise. */
export const plainMount = {
  source: undefined,
  readOnly: false,
  sourceName: '',
  isOfMachine: false,
  createHostPath: true,
  propagation: undefined,
  noCopy: false,
  subpath: undefined,
  sizeBytes: undefined,
  isData: undefined,
} as const

const cleanPath = (path: string): string => posix.resolve('/', path)

/** Whether programs keep only temporary files in this folder. */
export const isScratchFolder = (target: string): boolean => /^\/(var\/)?(tmp|run|cache|log)(\/|$)/.test(target)

/** The items of a list, without those that a later one replaces. */
export function uniqueFields(service: Field, key: string): readonly Field[] {
  const items = service.get(key).items()
  const kept = new Set(
    uniqueItems(
      key,
      items.flatMap(({ tree }) => tree ?? []),
    ),
  )
  return items.filter(({ tree }) => tree !== undefined && kept.has(tree))
}

function sourceOf(
  type: Mount['type'],
  field: Field,
  reading: Reading,
): Pick<Mount, 'source' | 'sourceName' | 'isOfMachine'> {
  if (type === 'bind') {
    const written = field.requiredText()
    const source = field.path() ?? ''
    const isInProject = reading.folder !== '/' && isWithin(source, reading.folder)
    const fromProject = posix.relative(reading.folder, source)
    const outsideName = written.startsWith('~') ? posix.join(written, '.') : fromProject
    return {
      source,
      sourceName: isInProject ? `./${fromProject}` : outsideName,
      isOfMachine: written.startsWith('/') && !isInProject,
    }
  }
  const source = field.text()
  if (source !== undefined) declared(reading, 'volumes', source, field)
  return { source, sourceName: '', isOfMachine: false }
}

function volumeNameOf(field: Field, isOfMachine: boolean): string | undefined {
  const name = field.text()
  if (name === undefined) return undefined
  if (!isOfMachine) throw field.mistake('applies only to a bind of an absolute path outside the project')
  if (!/^(?!true$|false$)[a-z0-9][\w.-]*$/i.test(name)) throw field.mistake('must be a name for the volume, such as db')
  return name
}

function mountOf(item: Field, reading: Reading): Mount {
  const type = item.get('type').oneOf('volume', 'bind', 'tmpfs') ?? 'volume'
  const subpath = item.get('volume').get('subpath')
  if (/^\/|(^|\/)\.\.(\/|$)/.test(subpath.text() ?? '')) throw subpath.mistake('must be a path within the volume')
  const source = sourceOf(type, item.get('source'), reading)
  return {
    at: item.at,
    type,
    ...source,
    target: cleanPath(item.get('target').requiredText()),
    readOnly: item.get('read_only').flag() ?? false,
    createHostPath: item.get('bind').get('create_host_path').flag() ?? true,
    propagation: item.get('bind').get('propagation').text(),
    noCopy: item.get('volume').get('nocopy').flag() ?? false,
    subpath: subpath.text(),
    sizeBytes: item.get('tmpfs').get('size').bytes(),
    isData: item.get('x-shoal').get('data').flag(),
    isShared: item.get('x-shoal').get('shared').flag(),
    volumeName: volumeNameOf(item.get('x-shoal').get('volume'), source.isOfMachine),
  }
}

/** An item of `tmpfs`, such as `/run:size=64m,mode=755`. */
function tmpfsOf(item: Field, { findings }: Reading): Mount {
  const [target = '', optionText = ''] = item.requiredText().split(':')
  const options = optionText.split(',')
  const sizeBytes = parseSize(options.find((option) => option.startsWith('size='))?.slice('size='.length) ?? '')
  const others = options.filter(
    (option) =>
      !/^(|rw|ro|exec|mode=0?1?777)$/.test(option) && !(option.startsWith('size=') && sizeBytes !== undefined),
  )
  if (others.length > 0)
    findings.warn(
      item.origin,
      `of the options of a tmpfs only size and ro have an effect, and not ${others.join(', ')}`,
    )
  return {
    ...plainMount,
    at: item.at,
    type: 'tmpfs',
    target: cleanPath(target),
    readOnly: options.includes('ro'),
    sizeBytes,
  }
}

function deviceOf(item: Field, isPrivileged: boolean, { findings }: Reading): readonly Mount[] {
  const source = cleanPath(item.get('source').text() ?? '')
  const target = cleanPath(item.get('target').text() ?? source)
  const permissions = item.get('permissions').text() ?? 'rwm'
  if (!/^[rwm]+$/.test(permissions)) throw item.mistake(`the permissions must be r, w or m, not "${permissions}"`)
  if (!source.startsWith('/dev/')) {
    findings.warn(item.origin, 'has no effect: name a path under /dev, or use `gpus` for an NVIDIA GPU')
    return []
  }
  // A privileged container has every device at its own path.
  if (isPrivileged && source === target) return []
  const readOnly = !permissions.includes('w')
  return [{ ...plainMount, at: item.at, type: 'bind', source, target, readOnly, isOfMachine: true, isDevice: true }]
}

function sharedMemory(field: Field): readonly Mount[] {
  const sizeBytes = field.bytes()
  return sizeBytes === undefined ? [] : [{ ...plainMount, at: field.at, type: 'tmpfs', target: '/dev/shm', sizeBytes }]
}

/**
 * Volumes that the Dockerfile declares. Those for scratch files are left out: a volume would tie the service to one
 * machine.
 */
function declaredByImage({ volumes }: ImageFacts, { findings }: Reading): readonly Mount[] {
  return volumes.flatMap(({ target, origin }): readonly Mount[] => {
    if (isScratchFolder(target)) return []
    if (!target.includes('$')) return [{ ...plainMount, at: () => origin, type: 'volume', target: cleanPath(target) }]
    findings.warn(
      origin,
      `${target} is not known before the build, so what is written there is not kept; name it under volumes`,
    )
    return []
  })
}

/** The mounts of a service, one for each target. Those of `volumes_from` are added once all services are read. */
export function readMounts(service: Field, facts: ImageFacts, reading: Reading): readonly Mount[] {
  const isPrivileged = service.get('privileged').flag() ?? false
  const mounts = [
    ...declaredByImage(facts, reading),
    ...sharedMemory(service.get('shm_size')),
    ...service
      .get('tmpfs')
      .items()
      .map((item) => tmpfsOf(item, reading)),
    ...uniqueFields(service, 'volumes').map((item) => mountOf(item, reading)),
    ...uniqueFields(service, 'devices').flatMap((item) => deviceOf(item, isPrivileged, reading)),
  ]
  return [...new Map(mounts.map((mount) => [mount.target, mount])).values()]
}

/** A mode is octal, with or without quotes. Without them YAML has made a number of it already. */
function modeOf(field: Field): number | undefined {
  const text = field.text()
  if (text === undefined) return undefined
  const isNumber = field.tree?.kind === 'scalar' && field.tree.isNumber === true
  const mode = Number(isNumber ? text : `0o${text.replace(/^0o/, '')}`)
  if (!(Number.isInteger(mode) && mode >= 0 && mode <= 0o777)) throw field.mistake('must be a mode, such as 0440')
  return mode
}

/** The `configs` or the `secrets` of a service. */
export function readGrants(service: Field, section: 'configs' | 'secrets', reading: Reading): readonly Grant[] {
  return uniqueFields(service, section).map((item) => {
    const source = item.get('source').requiredText()
    declared(reading, section, source, item)
    const target = posix.resolve(section === 'secrets' ? '/run/secrets' : '/', item.get('target').text() ?? source)
    const owners = [item.get('uid').text() ?? '0', item.get('gid').text() ?? '0']
    return {
      at: item.at,
      source,
      target,
      mode: modeOf(item.get('mode')),
      hasOwner: owners.some((owner) => owner !== '0'),
    }
  })
}
