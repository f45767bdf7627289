// Folders of the machines in which services keep data. They have no copies, and other projects can reach
// them: this file says so, and mounts the volume that `x-shoal.volume` puts in the place of one.
import { basename, relative } from 'node:path'
import { isWithin } from '../../compose/disk.ts'
import type { Mount, Service } from '../../compose/types.ts'
import type { Converting } from '../converting.ts'
import { folderOf, mountsOf } from '../live.ts'
import { objectName } from '../names.ts'
import { addClaim, namedVolume } from './claims.ts'
import { type FolderImport, importFromAnnotation, importsIn, requestedImports } from './imports.ts'
import { holdsData, machinePath } from './machine-paths.ts'
import { checkSharing, otherWriters, writerOf, writersText } from './sharing.ts'
import type { Mounting } from './types.ts'

/** Why the folder cannot become this volume. */
function obstacleOf(mount: Mount, { folder, claim }: FolderImport, converting: Converting): string | undefined {
  const { project, options } = converting
  const { live = [] } = options
  const declared = project.volumes.get(mount.volumeName ?? '')
  if (!machinePath(folder).isLasting) return `${folder} belongs to the machine's system, and cannot become a volume`
  if (declared !== undefined && (declared.external || Object.keys(declared.driverOptions).length > 0))
    return 'must name a volume without external and driver_opts'
  const rival = [...requestedImports(project), ...importsIn(live)].find((other) =>
    other.claim === claim ? other.folder !== folder : isWithin(folder, other.folder) || isWithin(other.folder, folder),
  )
  if (rival !== undefined) return `the volume ${rival.claim} already takes the place of ${rival.folder}`
  const present = live.find(({ kind, metadata }) => kind === 'PersistentVolumeClaim' && metadata.name === claim)
  if (present !== undefined && present.metadata.annotations?.[importFromAnnotation] === undefined)
    return `the volume ${claim} exists already, and its data is not overwritten; choose another name`
  return undefined
}

function checkImport(mount: Mount, wanted: FolderImport, service: Service, converting: Converting): void {
  const { findings, options } = converting
  const { folder, claim } = wanted
  const origin = mount.at('x-shoal', 'volume')
  const obstacle = obstacleOf(mount, wanted, converting)
  if (obstacle !== undefined) return findings.refuse(origin, obstacle)
  if (options.live === undefined)
    return findings.warn(origin, `only \`shoal deploy\` copies ${folder}; with kubectl the volume starts empty`)
  if (importsIn(options.live).some((done) => done.claim === claim)) {
    if (options.live.flatMap(mountsOf).some(({ volume }) => volume.hostPath?.path === folder))
      findings.warn(origin, `the volume ${claim} was filled earlier, and lacks what was written to ${folder} since`)
    return
  }
  const others = otherWriters(writerOf(service, folder, mount.target, converting), converting)
  if (others.length > 0)
    findings.warn(origin, `${writersText(others)} keeps writing to ${folder}, so the copy may be inconsistent`)
}

/** The mount of a path of the machine, if `x-shoal.volume` puts a volume in the place of that path or one around it. */
export function importedMounting(mount: Mount, service: Service, converting: Converting): Mounting | undefined {
  const { source = '', target, readOnly, volumeName } = mount
  const found = requestedImports(converting.project).find(({ folder, key }) =>
    volumeName === undefined ? isWithin(source, folder) : key === volumeName && folder === source,
  )
  if (found === undefined) return undefined
  const { key, claim, folder } = found
  if (volumeName !== undefined) checkImport(mount, found, service, converting)
  if (converting.project.volumes.has(key)) namedVolume(key, converting)
  else addClaim(claim, `volume ${key}`, mount.at(), converting)
  const backing = { kind: 'claim', claim, fill: undefined } as const
  return { origin: mount.at(), target, readOnly, backing, subPath: relative(folder, source) || undefined }
}

function checkNotImported(folder: string, { origin }: Mounting, { findings, options, project }: Converting): void {
  for (const moved of [...requestedImports(project), ...importsIn(options.live ?? [])]) {
    const fact = `the data of ${moved.folder} is in the volume ${moved.claim}`
    if (isWithin(folder, moved.folder))
      findings.refuse(origin, `${fact}, and the folder is out of date; mount that volume instead`)
    else if (isWithin(moved.folder, folder)) findings.warn(origin, `${fact}; this mount shows only the old folder`)
  }
}

/** A value within braces in a compose file. */
const yamlText = (text: string): string =>
  /^[\w./-]+$/.test(text) ? text : JSON.stringify(text).replaceAll('$', '$$$$')

function warnOfNoBackup(
  service: Service,
  folder: string,
  { origin, target }: Mounting,
  { findings }: Converting,
): void {
  const name = objectName([...new Set([service.name, basename(folder)])].join('-'))
  const line = `{ type: bind, source: ${yamlText(folder)}, target: ${yamlText(target)}, x-shoal: { volume: ${name} } }`
  const looksLikeFile = /[^/]\.(conf|cfg|ini|json|ya?ml|toml|xml|env|pem|key|crt|db|sqlite3?|sock)$/.test(folder)
  const canBecomeVolume = service.deploy.mode !== 'global' && !looksLikeFile && machinePath(folder).isLasting
  const offer = canBecomeVolume ? `. To make it a volume with its data, write: ${line}` : ''
  findings.warn(origin, `${folder} has no copy and is in no backup without --host-folders${offer}`)
}

/** Checks the folders of machines and NFS servers that a service mounts. */
export function checkHostFolders(service: Service, mountings: readonly Mounting[], converting: Converting): void {
  for (const mounting of mountings) {
    const { backing, subPath, readOnly, target } = mounting
    const folder = backing.kind === 'other' ? folderOf(backing.source, subPath) : undefined
    if (folder === undefined || !holdsData(folder, target)) continue
    const isOfMachine = folder.startsWith('/')
    if (isOfMachine) checkNotImported(folder, mounting, converting)
    if (readOnly || service.mounts.some((mount) => mount.target === target && mount.isShared === true)) continue
    if (isOfMachine) warnOfNoBackup(service, folder, mounting, converting)
    checkSharing(service, folder, mounting, converting)
  }
}
