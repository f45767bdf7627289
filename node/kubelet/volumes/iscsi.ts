// iSCSI volumes: a disk of a server on the network, for one machine at a time (Kubernetes documentation, iscsi). The
// disk is mounted for each Pod that uses it. A record lies in the Pod's folder before anything is asked of open-iscsi:
// by these records alone it is known who still uses a target, and whether the session is the kubelet's to end or the
// machine's own.
import { mkdir, readdir, readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { ISCSIPersistentVolumeSource, ISCSIVolumeSource, Secret } from '../../objects/generated/core-v1.ts'
import { claimOf } from '../../objects/volumes/claims.ts'
import { ifMissing } from '../../platform/failures.ts'
import { volumeFailed } from '../errors.ts'
import { readObject } from '../objects-reader.ts'
import { identityOf, specOf } from '../view.ts'
import { writeFileAtomic } from '../../platform/files/atomic-write.ts'
import { ensureFileSystem, isFileSystemName } from './disk-format.ts'
import { GroupOwnership } from './group-ownership.ts'
import {
  deviceOf,
  hasSession,
  logIn,
  logOut,
  sessionsFolder,
  type Credentials,
  type IscsiDisk,
} from './iscsi-target.ts'
import { isMountPoint, removeFolder } from './mount-table.ts'
import { mountFor, mountOptionsOf } from './mounting.ts'
import type { PodVolume, VolumeContext, VolumeKind, VolumeKindDeps } from './types.ts'

type Source = ISCSIVolumeSource | ISCSIPersistentVolumeSource

/** What one volume of a Pod uses. */
interface IscsiRecord extends IscsiDisk {
  /** The session began with a Pod, and ends with the last one that uses the target. */
  readonly isOurs: boolean
}

const defaultPort = '3260'
const deviceTries = 50
const deviceLookMs = 200

const sourceOf = ({ volume, persistent }: PodVolume): Source | undefined =>
  (persistent === undefined ? volume : persistent.spec)?.iscsi

/** The disk that a volume names, with its portals as open-iscsi wants them. Pure. */
export function diskOf({ iqn, lun, targetPortal, portals = [], iscsiInterface }: Source): IscsiDisk {
  const withPort = (portal: string): string =>
    /^(\[.*\]|[^:]*):\d+$/.test(portal)
      ? portal
      : `${portal.includes(':') && !portal.startsWith('[') ? `[${portal}]` : portal}:${defaultPort}`
  return {
    iqn,
    lun,
    portals: [...new Set([targetPortal, ...portals].map(withPort))],
    iface: iscsiInterface ?? 'default',
  }
}

/**
 * open-iscsi makes folders of these names, and writes them into files of settings; the type names the programs that
 * format and mount.
 */
function checkDisk(volume: string, { iqn, portals, iface }: IscsiDisk, type: string): void {
  const wrong = [iqn, iface, ...portals].find((name) => /^[-.]|[/,\s\p{Control}]/u.test(name))
  if (wrong !== undefined)
    throw volumeFailed.make({
      volume,
      reason: `iscsi: ${JSON.stringify(wrong)} is not a valid target, portal or interface name`,
    })
  if (!isFileSystemName(type))
    throw volumeFailed.make({
      volume,
      reason: `iscsi: the fsType ${JSON.stringify(type)} is not a file system type, such as ext4 or xfs`,
    })
}

/** Makes the kind `iscsi`, of Pods and of persistent volumes. */
export const iscsiKind = (deps: VolumeKindDeps, sessions = sessionsFolder): VolumeKind => new Iscsi(deps, sessions)

class Iscsi implements VolumeKind {
  readonly isReadOnly = false
  readonly isApart = true
  readonly #deps: VolumeKindDeps
  readonly #sessions: string
  readonly #ownership: GroupOwnership

  constructor(deps: VolumeKindDeps, sessions: string) {
    this.#deps = deps
    this.#sessions = sessions
    this.#ownership = new GroupOwnership(deps.recorder)
  }

  serves(wanted: PodVolume): boolean {
    return sourceOf(wanted) !== undefined
  }

  async setUp(wanted: PodVolume, { signal }: VolumeContext): Promise<string> {
    const {
      pod,
      volume: { name },
      persistent,
    } = wanted
    const { uid } = identityOf(pod)
    const folder = join(this.#deps.podDirectory(uid), 'volumes', 'kubernetes.io~iscsi', name)
    const source = sourceOf(wanted)
    if (source === undefined || (await isMountPoint(folder))) return folder
    const isReadOnly = source.readOnly === true || claimOf(pod, wanted.volume)?.readOnly === true
    const disk = diskOf(source)
    const type = source.fsType === undefined || source.fsType === '' ? 'ext4' : source.fsType
    checkDisk(name, disk, type)
    await this.#record(uid, name, disk)
    await logIn(name, disk, await this.#credentials(wanted, source), signal)
    const device = await this.#device(name, disk, signal)
    const isInUse = (await readFile('/proc/self/mounts', 'utf8')).includes(`${device} `)
    if (!isInUse) await ensureFileSystem(name, { device, type, isReadOnly, isShared: true }, signal)
    await mkdir(folder, { recursive: true, mode: 0o750 })
    await mountFor(
      {
        volume: name,
        type,
        source: device,
        folder,
        options: [...mountOptionsOf(persistent), ...(isReadOnly ? ['ro'] : [])],
      },
      signal,
    )
    if (!isReadOnly && specOf(pod).securityContext?.fsGroup !== undefined) await this.#ownership.give(pod, name, folder)
    return folder
  }

  async tearDown(podUid: string): Promise<void> {
    this.#ownership.forget(podUid)
    await removeFolder(join(this.#deps.podDirectory(podUid), 'volumes', 'kubernetes.io~iscsi'))
    for (const [volume, record] of await this.#recordsOf(podUid)) {
      const others = (await this.#allRecords()).filter((each) => each.iqn === record.iqn).length - 1
      if (others === 0 && record.isOurs) await logOut(volume, record)
      await rm(join(this.#recordsFolder(podUid), volume))
    }
  }

  async #record(podUid: string, volume: string, disk: IscsiDisk): Promise<void> {
    const records = await this.#recordsOf(podUid)
    if (records.has(volume)) return
    const isOurs =
      !(await hasSession(disk.iqn, this.#sessions)) ||
      (await this.#allRecords()).some((each) => each.iqn === disk.iqn && each.isOurs)
    await mkdir(this.#recordsFolder(podUid), { recursive: true, mode: 0o750 })
    await writeFileAtomic(join(this.#recordsFolder(podUid), volume), JSON.stringify({ ...disk, isOurs }), {
      flush: true,
      temporary: join(this.#deps.podDirectory(podUid), `iscsi-${volume}.new`),
    })
  }

  #recordsFolder(podUid: string): string {
    return join(this.#deps.podDirectory(podUid), 'iscsi')
  }

  async #recordsOf(podUid: string): Promise<ReadonlyMap<string, IscsiRecord>> {
    const folder = this.#recordsFolder(podUid)
    const names = await readdir(folder).catch(ifMissing([]))
    return new Map(
      await Promise.all(
        names.map(async (name): Promise<[string, IscsiRecord]> => [
          name,
          JSON.parse(await readFile(join(folder, name), 'utf8')),
        ]),
      ),
    )
  }

  async #allRecords(): Promise<readonly IscsiRecord[]> {
    const pods = await readdir(this.#deps.folders.podsDirectory).catch(ifMissing([]))
    return (await Promise.all(pods.map(async (uid) => [...(await this.#recordsOf(uid)).values()]))).flat()
  }

  /** The kernel looks for disks after the login has ended. */
  async #device(volume: string, disk: IscsiDisk, signal: AbortSignal): Promise<string> {
    for (let tries = 0; tries < deviceTries && !signal.aborted; tries++) {
      const device = await deviceOf(disk, this.#sessions)
      if (device !== undefined) return device
      await new Promise((resolve) => setTimeout(resolve, deviceLookMs))
    }
    throw volumeFailed.make({
      volume,
      reason: `iscsi: the target ${disk.iqn} has no LUN ${disk.lun}`,
    })
  }

  async #credentials(
    { pod, volume: { name } }: PodVolume,
    { chapAuthSession, secretRef }: Source,
  ): Promise<Credentials> {
    if (chapAuthSession !== true || secretRef === undefined) return []
    const namespace = ('namespace' in secretRef ? secretRef.namespace : undefined) ?? identityOf(pod).namespace
    const secret = await readObject<Secret>(
      this.#deps.transport,
      `/api/v1/namespaces/${encodeURIComponent(namespace)}/secrets/${encodeURIComponent(secretRef.name ?? '')}`,
    )
    if (secret === undefined)
      throw volumeFailed.make({ volume: name, reason: `iscsi: secret "${secretRef.name}" not found` })
    // `echo … | base64` leaves a line end.
    const textOf = (value: string): string =>
      Buffer.from(value, 'base64')
        .toString()
        .replace(/\r?\n$/, '')
    const settings = Object.entries(secret.data ?? {})
      .filter(([key]) => key.startsWith('node.session.auth.'))
      .map(([key, value]) => [key, textOf(value)] as const)
    // A second line would be a further setting in open-iscsi's file.
    const [broken] = settings.find(([, text]) => /[\n\r\0]/.test(text)) ?? []
    if (broken !== undefined)
      throw volumeFailed.make({
        volume: name,
        reason: `iscsi: ${broken} in the secret "${secretRef.name}" must be one line of text`,
      })
    return [['node.session.auth.authmethod', 'CHAP'], ...settings]
  }
}
