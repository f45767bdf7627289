// Decides what stands behind each mount of each service, and what follows from it: who keeps data, and who must share a
// machine.
import { basename } from 'node:path'
import { required } from '../../../../protocol/base/assert.ts'
import { isWithin } from '../../compose/disk.ts'
import type { Grant, Mount, Service } from '../../compose/types.ts'
import { isConfidential } from '../contents.ts'
import { withoutDocker } from '../../compose/unread.ts'
import type { Converting } from '../converting.ts'
import { objectName } from '../names.ts'
import { isPinned } from '../placement.ts'
import { bindMounting, dataPaths } from './binds.ts'
import { addClaim, memory, volumeMounting } from './claims.ts'
import { isDatabaseFolder, isDatabaseServer, unmountedData } from './databases.ts'
import { checkHostFolders, importedMounting } from './host-folders.ts'
import { machineClaimSource } from '../../../objects/volumes/host-folders.ts'
import { machineClaim, machinePath } from './machine-paths.ts'
import { imageVolumes } from './image-volumes.ts'
import type { Mounting } from './types.ts'

/** The storage of one service. */
export interface Storage {
  readonly mountings: readonly Mounting[]
  /** The claims that its Pods name. */
  readonly claims: readonly string[]
  /** Whether it writes where the next Pod will write too. */
  readonly keepsData: boolean
  /** Whether it is a database, of which two on the same files destroy them. */
  readonly isDatabase: boolean
}

const pinningRemedy = 'choose it with the constraint node.hostname==NAME in deploy.placement'

function mountingOf(
  mount: Mount,
  service: Service,
  data: readonly string[],
  converting: Converting,
): Mounting | undefined {
  const common = { origin: mount.at(), target: mount.target, readOnly: mount.readOnly }
  if (mount.type === 'tmpfs') return { ...common, backing: memory(mount.sizeBytes) }
  if (mount.type === 'volume') return volumeMounting(mount, service, converting)
  if (/\/(docker|podman)\.sock$/.test(mount.source ?? '')) {
    converting.findings.warn(mount.at(), `is left out: ${withoutDocker}`)
    return undefined
  }
  if (mount.isDevice === true) {
    if (service.deploy.mode !== 'global' && !isPinned(service))
      converting.findings.warn(mount.at(), `must exist on the node that the cluster picks; ${pinningRemedy}`)
    return { ...common, backing: machinePath(mount.source ?? ''), isDevice: true }
  }
  if (!mount.isOfMachine) return bindMounting(mount, service, data, converting)
  const imported = importedMounting(mount, service, converting)
  if (imported !== undefined) return imported
  if (!mount.createHostPath) {
    converting.findings.warn(
      mount.at('bind', 'create_host_path'),
      'has no effect: a machine that lacks the path makes an empty folder there',
    )
  }
  return { ...common, backing: machinePath(mount.source ?? ''), propagation: mount.propagation }
}

/**
 * An anonymous `/app/node_modules` is there only to show through a bound `/app`. As a claim it would keep old packages
 * for ever.
 */
const showsThrough = ({ type, source, target }: Mount): boolean =>
  type === 'volume' && source === undefined && basename(target) === 'node_modules'

function mountingsOf(service: Service, data: readonly string[], converting: Converting): readonly Mounting[] {
  const mounts = [...service.mounts.filter((mount) => !showsThrough(mount)), ...unmountedData(service)]
  const mountings = mounts.flatMap((mount) => mountingOf(mount, service, data, converting) ?? [])
  const covered = service.mounts.filter(
    (mount) => showsThrough(mount) && mountings.some(({ target }) => isWithin(mount.target, target)),
  )
  const backing = { kind: 'other', source: { emptyDir: {} }, isLasting: false, fill: 'image' } as const
  return [...mountings, ...covered.map(({ at, target, readOnly }) => ({ origin: at(), target, readOnly, backing }))]
}

function grantMounting(grant: Grant, section: 'configs' | 'secrets', { project, findings }: Converting): Mounting {
  const { name, file, isFromOutside } = required(project[section].get(grant.source), 'what a service is granted')
  const path = basename(grant.target)
  const isProgram = ((file?.mode ?? 0) & 0o100) !== 0
  if (grant.hasOwner)
    findings.warn(
      grant.at(),
      'uid and gid have no effect: the file belongs to root, and every user of the container may read it',
    )
  const mode = (grant.mode ?? (isProgram ? 0o555 : 0o444)) | (grant.hasOwner ? 0o444 : 0)
  const common = { origin: grant.at(), target: grant.target, readOnly: true, subPath: path, isFile: true }
  if (file !== undefined) {
    const own = { ...file, path, mode }
    const isSecret = section === 'secrets' || isFromOutside || isConfidential(own)
    return { ...common, backing: { kind: 'files', title: grant.source, files: [own], isSecret } }
  }
  const items = [{ key: name, path, mode }]
  const source =
    section === 'secrets'
      ? { secret: { secretName: objectName(name), items } }
      : { configMap: { name: objectName(name), items } }
  return { ...common, backing: { kind: 'other', source, isLasting: false } }
}

/**
 * The claim that holds a service on its machine, if its data lies in a path of that and nothing else says which machine
 * it is.
 */
function holdOnMachine(service: Service, mountings: readonly Mounting[], converting: Converting): readonly string[] {
  const [first] = mountings.filter(
    ({ backing }) => backing.kind === 'other' && backing.isLasting && backing.source.hostPath !== undefined,
  )
  if (first === undefined || service.deploy.mode === 'global' || isPinned(service)) return []
  converting.findings.warn(
    first.origin,
    `is a path of the machine that the cluster picks, and the service stays there; ${pinningRemedy}`,
  )
  addClaim(machineClaim, machineClaimSource, first.origin, converting)
  return [machineClaim]
}

/** A database may also lie in a folder of the system, such as a disk under /run/media. */
function outlastsPod({ backing, target }: Mounting): boolean {
  if (backing.kind !== 'other') return backing.kind === 'claim'
  return backing.isLasting || (backing.source.hostPath !== undefined && isDatabaseFolder(target))
}

function storageOf(service: Service, data: readonly string[], converting: Converting): Storage {
  const { findings } = converting
  const all = [
    ...mountingsOf(service, data, converting),
    ...service.configs.map((grant) => grantMounting(grant, 'configs', converting)),
    ...service.secrets.map((grant) => grantMounting(grant, 'secrets', converting)),
  ]
  all.push(...imageVolumes(service, all, converting))
  for (const [, [first, second]] of Map.groupBy(all, ({ target }) => target)) {
    if (second !== undefined)
      findings.refuse(second.origin, `line ${first?.origin.line} mounts something at ${second.target} too`)
  }
  checkHostFolders(service, all, converting)
  const mounted = all.flatMap(({ backing }) => (backing.kind === 'claim' ? [backing.claim] : []))
  const written = all.filter((mounting) => !mounting.readOnly && outlastsPod(mounting))
  if (
    isDatabaseServer(service) &&
    written.length === 0 &&
    !service.mounts.some(({ type, target }) => type === 'tmpfs' && target !== '/dev/shm')
  ) {
    findings.warn(
      service.at('image'),
      'this database has no volume, so it starts empty whenever its container is replaced',
    )
  }
  if (service.deploy.mode === 'global' && mounted.length > 0) {
    findings.refuse(
      service.at('deploy', 'mode'),
      `the volume ${mounted[0]} lies on one machine; bind an absolute path to have a folder on each`,
    )
  }
  const isDatabase = written.some(({ target }) => isDatabaseFolder(target) || isDatabaseServer(service))
  const claims = [...new Set([...mounted, ...holdOnMachine(service, all, converting)])]
  return { mountings: all, claims, keepsData: written.length > 0, isDatabase }
}

/** The storage of each service, by its name. Adds the claims. */
export function planStorage(converting: Converting): ReadonlyMap<string, Storage> {
  const data = dataPaths(converting)
  return new Map(converting.project.services.map((service) => [service.name, storageOf(service, data, converting)]))
}

/**
 * The services that share claims with one, also by way of others; itself among them. A claim lies on one machine, so
 * all of them do.
 */
export function sharingWith(name: string, storage: ReadonlyMap<string, Pick<Storage, 'claims'>>): readonly string[] {
  const group = new Set([name])
  for (const member of group) {
    const own = storage.get(member)?.claims ?? []
    for (const [other, { claims }] of storage) if (claims.some((claim) => own.includes(claim))) group.add(other)
  }
  return [...group]
}
