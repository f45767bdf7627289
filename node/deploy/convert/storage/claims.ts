// Named and anonymous volumes, and paths of the machines. Data lies in PersistentVolumeClaims, which outlive every Pod.
import { required } from '../../../../protocol/base/assert.ts'
import { comeBackSetting, everySetting, oneLineSetting, settingsIn } from '../../../copies/api.ts'
import type { Mount, Origin, Service, Volume } from '../../compose/types.ts'
import type { Converting } from '../converting.ts'
import { objectName, quantityOf } from '../names.ts'
import { importFromAnnotation, requestedImports } from './imports.ts'
import { machinePath } from './machine-paths.ts'
import type { Mounting, OtherBacking } from './types.ts'

/** The class `local-path` does not enforce it. */
const defaultClaimBytes = 10 * 1024 ** 3

/** Adds a claim. `what` it stands for keeps two things with similar names from sharing one. */
export function addClaim(name: string, what: string, origin: Origin, converting: Converting, volume?: Volume): void {
  const storage = quantityOf(volume?.sizeBytes ?? defaultClaimBytes)
  const folder = requestedImports(converting.project).find(({ claim }) => claim === name)?.folder
  const imported = folder === undefined ? undefined : { [importFromAnnotation]: folder }
  converting.add(
    {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: converting.metadata(name, undefined, {
        'shoal.dev/source': what,
        ...imported,
        ...volume?.copySettings,
      }),
      spec: {
        accessModes: ['ReadWriteOnce'],
        storageClassName: volume?.storageClass,
        resources: { requests: { storage } },
      },
    },
    origin,
  )
}

/** A folder in memory. */
export function memory(sizeBytes: number | undefined): OtherBacking {
  const sizeLimit = sizeBytes === undefined || sizeBytes === 0 ? undefined : quantityOf(sizeBytes)
  return { kind: 'other', source: { emptyDir: { medium: 'Memory', sizeLimit } }, isLasting: false }
}

/** What `driver_opts` make of a volume: a folder of an NFS server or of the machine, or memory. */
function backingByOptions(volume: Volume, { findings }: Converting): OtherBacking | undefined {
  const { type = '', o = '', device = '' } = volume.driverOptions
  const options = o.split(',').filter((option) => option !== '' && option !== 'rw')
  const [, host, path] = /^(.*):(\/.*)$/.exec(device) ?? []
  const server = options.find((option) => option.startsWith('addr='))?.slice('addr='.length) ?? host ?? ''
  const warnOfOthers = (honoured: RegExp): void => {
    const others = options.filter((option) => !honoured.test(option))
    if (others.length > 0)
      findings.warn(volume.at('driver_opts', 'o'), `these options have no effect: ${others.join(', ')}`)
  }
  if (type.startsWith('nfs') && server !== '' && path !== undefined) {
    warnOfOthers(/^(addr=|ro$)/)
    return {
      kind: 'other',
      source: { nfs: { server, path, readOnly: options.includes('ro') || undefined } },
      isLasting: true,
    }
  }
  if (type === 'tmpfs') {
    findings.warn(volume.at('driver_opts'), 'each container gets a folder in memory of its own, without these options')
    return memory(undefined)
  }
  if (!options.includes('bind') || !device.startsWith('/') || options.includes('ro')) return undefined
  warnOfOthers(/^bind$/)
  return machinePath(device)
}

/** Whoever asks for copies relies on them, so a volume that cannot get them is refused. */
function checkCopies(volume: Volume, { findings, namespace }: Converting): void {
  const { copySettings, external, driverOptions, storageClass } = volume
  const isSaid = (setting: string): boolean => copySettings[setting] !== undefined
  const origin = volume.at('x-shoal')
  const annotations = Object.entries(copySettings).map(([name, value]) => `${name}=${value}`)
  if (annotations.length === 0) return
  if (external) {
    const command = `kubectl annotate pvc -n ${namespace} ${objectName(volume.name)} ${annotations.join(' ')}`
    findings.refuse(origin, `an external volume is not the project's to change; ask for this with: ${command}`)
  } else if (Object.keys(driverOptions).length > 0) {
    findings.refuse(origin, 'only volumes that Shoal makes get copies; remove driver_opts, or these keys')
  } else if (
    storageClass === undefined &&
    settingsIn(copySettings) === undefined &&
    [everySetting, comeBackSetting].some(isSaid)
  ) {
    findings.warn(origin, 'has no effect unless the volume has copies: add `copies: 2`')
  } else if (storageClass === undefined && copySettings[oneLineSetting] === 'true' && !isSaid(comeBackSetting)) {
    findings.warn(origin, 'come_back_behind_one_line has no effect without come_back_after')
  }
}

/** The claim of a top-level volume, which it adds, or what else stands behind that volume. */
export function namedVolume(key: string, converting: Converting): string | OtherBacking {
  const { findings, options, project } = converting
  const volume = required(project.volumes.get(key), 'a volume that a service uses')
  const claim = objectName(volume.name)
  checkCopies(volume, converting)
  if (volume.external) {
    if (options.claims?.has(claim) === false) {
      findings.refuse(
        volume.at('external'),
        `the namespace ${converting.namespace} has no PersistentVolumeClaim ${claim}; make it, or remove this key`,
      )
    }
    return claim
  }
  const hasOptions = Object.keys(volume.driverOptions).length > 0
  const backing = hasOptions ? backingByOptions(volume, converting) : undefined
  if ((volume.driver ?? 'local') !== 'local' || (hasOptions && backing === undefined)) {
    const remedy = 'name a storage class with x-shoal.class, or a volume of your own with external'
    findings.refuse(
      volume.at(hasOptions ? 'driver_opts' : 'driver'),
      `the data would not be where this says; ${remedy}`,
    )
  }
  if (backing !== undefined) return backing
  addClaim(claim, `volume ${volume.name}`, volume.at(), converting, volume)
  return claim
}

/** An anonymous volume belongs to its service and target, as Docker Compose hands it on to the next container. */
function anonymousVolume(mount: Mount, service: Service, converting: Converting): string {
  const owner = mount.lender ?? service.name
  const claim = objectName(`${owner}${mount.target}`)
  addClaim(claim, `${mount.target} of ${owner}`, mount.at(), converting)
  return claim
}

/** A mount of the type `volume`. */
export function volumeMounting(mount: Mount, service: Service, converting: Converting): Mounting {
  const found =
    mount.source === undefined ? anonymousVolume(mount, service, converting) : namedVolume(mount.source, converting)
  const fill = mount.noCopy || mount.subpath !== undefined ? undefined : 'image'
  const backing: Mounting['backing'] = typeof found === 'string' ? { kind: 'claim', claim: found, fill } : found
  return { origin: mount.at(), target: mount.target, backing, readOnly: mount.readOnly, subPath: mount.subpath }
}
