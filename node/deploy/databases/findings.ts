// What a deployment or a rollback would do to a project's databases that their owner does not expect: a version that
// cannot open the data, a password that has no effect, files outside the volume that was meant for them. Pure.
import { posix } from 'node:path'
import { literal } from '../convert/environment.ts'
import { folderOf, type LiveMount, mountsOf, pinnedMachine } from '../convert/live.ts'
import { importsIn, onImportedVolumes } from '../convert/storage/imports.ts'
import { holdsData } from '../convert/storage/machine-paths.ts'
import type { ProjectObject } from '../convert/types.ts'
import { isVolume, keyOf } from '../rollout/kinds.ts'
import { filesOf, variablesOf } from '../rollout/settings.ts'
import { type DatabaseServer, type KnownImages, serversIn } from './servers.ts'
import { compatibilityOf, type Engine, engineNames, releaseText } from './versions.ts'

/** Something to tell about one database. */
export interface DatabaseFinding {
  /** `certain`: the change cannot work. `likely`: a person should confirm it. */
  readonly harm: 'certain' | 'likely' | 'possible'
  readonly problem: string
  readonly advice: string
}

/** The objects that are to be applied, those that the project has now, and both. */
interface Change {
  readonly wanted: readonly ProjectObject[]
  readonly live: readonly ProjectObject[]
  readonly all: readonly ProjectObject[]
}

const guide = 'docs/databases.md'

/** Where a path in a mount outlasts the container: `volume:NAME/PATH`, or a folder of a machine or an NFS server. */
function placeOf(mount: LiveMount | undefined, path = mount?.target): string | undefined {
  if (mount === undefined || path === undefined) return undefined
  const inner = posix.join(mount.subPath, posix.relative(mount.target, path))
  const claim = mount.volume.persistentVolumeClaim?.claimName
  return claim === undefined ? folderOf(mount.volume, inner) : posix.join(`volume:${claim}`, inner)
}

const dataOf = ({ mount, folder }: DatabaseServer): string | undefined => placeOf(mount, folder)
const mountOf = (object: ProjectObject, place: string | undefined): LiveMount | undefined =>
  mountsOf(object).find((mount) => place !== undefined && placeOf(mount) === place)

function storageText({ volume, subPath }: LiveMount): string {
  const claim = volume.persistentVolumeClaim?.claimName
  return claim === undefined ? `the folder ${folderOf(volume, subPath)}` : `the volume ${claim}`
}

const claimOf = ({ volume }: LiveMount, objects: readonly ProjectObject[]): ProjectObject | undefined =>
  objects.find((each) => isVolume(each) && each.metadata.name === volume.persistentVolumeClaim?.claimName)

const isAnonymous = (mount: LiveMount, { all }: Change): boolean =>
  claimOf(mount, all)?.metadata.annotations?.['shoal.dev/source']?.startsWith(`${mount.target} of `) === true

/** Only a server that runs proves that the data are of its version. A stopped one may have been upgraded by hand. */
function isRunning({ object }: DatabaseServer): boolean {
  if (object.kind === 'DaemonSet') return (object.status?.numberReady ?? 0) > 0
  // A service that is stopped in a shared Pod has no replicas, although that Pod is ready.
  if (object.kind !== 'Deployment' || object.spec?.replicas === 0) return false
  const { observedGeneration, replicas, updatedReplicas, readyReplicas = 0 } = object.status ?? {}
  return observedGeneration === object.metadata.generation && updatedReplicas === replicas && readyReplicas > 0
}

/** The same path on another node is another folder. */
function isOnOtherNode(before: DatabaseServer, after: DatabaseServer): boolean {
  const [from, to] = [before, after].map(({ mount }) => mount?.volume.hostPath && pinnedMachine(mount.pod))
  return from !== undefined && to !== undefined && from !== to
}

/**
 * Whether the owner expects the new server to have the data of the old one. It may look elsewhere without their doing:
 * since release 18, PostgreSQL's image has another folder for each version, and declares another volume.
 */
function inheritsData(before: DatabaseServer, after: DatabaseServer, change: Change): boolean {
  if (dataOf(before) === undefined || after.folder === undefined) return false
  if (dataOf(before) === dataOf(after)) return true
  if (after.isFolderChosen || after.folder === before.folder) return false
  const keepsOldVolume = mountOf(after.object, placeOf(before.mount)) !== undefined
  if (after.mount === undefined) return keepsOldVolume
  if (mountOf(before.object, placeOf(after.mount)) !== undefined) return true
  return isAnonymous(after.mount, change) && (keepsOldVolume || claimOf(after.mount, change.live) === undefined)
}

/** Whether a Job that is yet to run writes the data, as one with pg_upgrade does. */
function hasUpgradeJob({ mount }: DatabaseServer, { wanted, live }: Change): boolean {
  const nameOf = ({ volume }: LiveMount): string | undefined =>
    volume.persistentVolumeClaim?.claimName ?? folderOf(volume)
  return wanted
    .filter((object) => object.kind === 'Job' && !live.some((each) => keyOf(each) === keyOf(object)))
    .flatMap(mountsOf)
    .some((each) => !each.readOnly && mount !== undefined && nameOf(each) === nameOf(mount))
}

function versionFinding(before: DatabaseServer, after: DatabaseServer, change: Change): DatabaseFinding | undefined {
  // An unchanged tag is no new version, even if it names another than its image has.
  if (!after.isVersionRead && before.image.split('@')[0] === after.image) return undefined
  const { outcome, advice } = compatibilityOf(before, after)
  if (outcome === 'opens' || !inheritsData(before, after, change)) return undefined
  const [service, from, to] = [after.service, releaseText(before), releaseText(after)]
  if (outcome === 'converts') {
    const problem = `${service} goes from ${from} to ${to}. Back it up first: a rollback does not convert the data back`
    return { harm: 'possible', problem, advice }
  }
  if (outcome === 'unsupported')
    return { harm: 'likely', problem: `${service} has data of ${from}, which ${to} may not be able to open`, advice }
  if (!isRunning(before)) {
    const problem = `${service} is not running. If its data are of ${from}, ${to} cannot open them`
    return { harm: 'likely', problem, advice: `${advice} See ${guide}.` }
  }
  const isCertain = after.hasOfficialEntrypoint && !hasUpgradeJob(before, change)
  const movesFolder = after.engine === 'postgres' && (before.major ?? 0) < 18 && (after.major ?? 0) >= 18
  return {
    harm: isCertain ? 'certain' : 'likely',
    problem: `${service} has data of ${from}, which ${to} cannot open${isCertain ? '' : ' unless they are upgraded'}`,
    advice: movesFolder ? `${advice} Since PostgreSQL 18, mount it at /var/lib/postgresql.` : advice,
  }
}

const mysqlVariables = ['ROOT_PASSWORD', 'PASSWORD', 'USER', 'DATABASE']
const mariadbHashes = [['MARIADB_ROOT_PASSWORD_HASH'], ['MARIADB_PASSWORD_HASH']]

/** The variables that an entrypoint reads only for an empty data folder. Each has its other names behind it. */
const initialVariables: Readonly<Record<Engine, readonly (readonly string[])[]>> = {
  postgres: [['POSTGRES_PASSWORD'], ['POSTGRES_USER'], ['POSTGRES_DB']],
  mysql: mysqlVariables.map((name) => [`MYSQL_${name}`]),
  mariadb: [...mysqlVariables.map((name) => [`MARIADB_${name}`, `MYSQL_${name}`]), ...mariadbHashes],
  mongo: [['MONGO_INITDB_ROOT_PASSWORD'], ['MONGO_INITDB_ROOT_USERNAME']],
}

/** The first of the variables that is set, directly or by NAME_FILE. */
function initialSetting(
  { object }: DatabaseServer,
  names: readonly string[],
  { all }: Change,
): { readonly name: string; readonly value: string } | undefined {
  const variables = variablesOf(object, all).filter(({ value }) => value !== '')
  const [found] = names
    .flatMap((name) => [name, `${name}_FILE`])
    .flatMap((name) => variables.filter((variable) => variable.name === name))
  if (found?.name.endsWith('_FILE') !== true) return found
  const content = filesOf(object, all).find(({ name }) => name === found.value)?.value
  return { name: found.name, value: literal(content?.replace(/\n+$/, '') ?? found.value) }
}

/** Where an image has told neither its version nor its folder, any volume that stays may hold the data. */
function hasSameData(before: DatabaseServer, after: DatabaseServer): boolean {
  if (before.folder === undefined || after.folder === undefined)
    return mountsOf(before.object).some((mount) => mountOf(after.object, placeOf(mount)) !== undefined)
  return dataOf(before) !== undefined && dataOf(before) === dataOf(after)
}

function passwordFinding(before: DatabaseServer, after: DatabaseServer, change: Change): DatabaseFinding | undefined {
  if (!hasSameData(before, after)) return undefined
  const user = initialSetting(before, ['POSTGRES_USER'], change)?.value ?? 'postgres'
  const defaults: Readonly<Record<string, string>> = { POSTGRES_USER: 'postgres', POSTGRES_DB: user }
  const changed = initialVariables[after.engine].flatMap((names) => {
    const old = initialSetting(before, names, change)?.value ?? defaults[names[0] ?? '']
    const next = initialSetting(after, names, change)
    return next === undefined || next.value === old ? [] : [next.name]
  })
  if (changed.length === 0) return undefined
  const engine = engineNames[after.engine]
  return {
    harm: 'likely',
    problem: `${after.service} gets another ${changed.join(' and ')}, which has no effect on the data that it has`,
    advice: `Services that use that value are locked out unless you make the same change in ${engine}. See ${guide}.`,
  }
}

/** Matches the targets at which a database has mounts for other things than its data. */
const otherPurpose =
  /^\/(etc|run|tmp|var\/run|var\/log|docker-entrypoint-initdb\.d)(\/|$)|backup|dump|archive|configdb|mysql-files/

/** Whether a mount is storage that the compose file names, and that the server may write. */
function isOwnStorage(mount: LiveMount, change: Change): boolean {
  const { readOnly, volume, target } = mount
  const folder = folderOf(volume)
  const isLasting = folder === undefined ? volume.persistentVolumeClaim !== undefined : holdsData(folder, target)
  return isLasting && !readOnly && !otherPurpose.test(target) && !isAnonymous(mount, change)
}

/** The storage that was probably meant for the data, if they lie in none that the compose file names. */
function missedStorage({ object, folder, mount }: DatabaseServer, change: Change): LiveMount | undefined {
  const isUnnamed = mount === undefined || isAnonymous(mount, change)
  return folder !== undefined && isUnnamed ? mountsOf(object).find((each) => isOwnStorage(each, change)) : undefined
}

function mountFinding(
  before: DatabaseServer | undefined,
  after: DatabaseServer,
  change: Change,
): DatabaseFinding | undefined {
  const { service, folder, mount } = after
  const missed = missedStorage(after, change)
  const isMoved = before?.folder !== undefined && folder !== undefined && dataOf(before) !== dataOf(after)
  const left = isMoved ? mountOf(after.object, placeOf(before.mount)) : undefined
  const loss = left === undefined ? '' : ` It would start without the data that it has in ${storageText(left)}.`
  if (missed === undefined) {
    const problem = `${service} would look for its data in another place, ${folder}`
    return left && { harm: 'likely', problem, advice: `${loss.trim()} See ${guide}.` }
  }
  const actual = mount === undefined ? 'which no volume holds' : 'in an anonymous volume'
  const meant = `${storageText(missed)}, which is mounted at ${missed.target}`
  const problem = `${service} keeps its data in ${folder}, ${actual}, and not in ${meant}`
  const remedy = `Mount it at ${mount?.target ?? folder?.replace(/\/\d+\/docker$/, '')}.`
  if (before === undefined || isMoved) return { harm: 'likely', problem, advice: remedy + loss }
  return { harm: 'possible', problem, advice: `${remedy} That does not move the data: see ${guide}.` }
}

/** What applying `wanted` would do to the databases. */
export function databaseFindings(
  wanted: readonly ProjectObject[],
  live: readonly ProjectObject[],
  known: KnownImages = new Map(),
): readonly DatabaseFinding[] {
  const all = [...wanted, ...live]
  const change = { wanted, live, all }
  const imports = importsIn(all)
  const present = live.map((object) => onImportedVolumes(object, imports))
  const running = serversIn(present, all, known)
  return serversIn(wanted, all, known).flatMap((after) => {
    // The service may have had another name.
    const before =
      running.find(({ service }) => service === after.service) ??
      running.find((each) => mountOf(after.object, placeOf(each.mount)) !== undefined)
    if (before !== undefined && isOnOtherNode(before, after)) return mountFinding(undefined, after, change) ?? []
    const version = before && versionFinding(before, after, change)
    if (version?.harm === 'certain') return [version]
    const password = before && passwordFinding(before, after, change)
    return [version, password, mountFinding(before, after, change)].filter((finding) => finding !== undefined)
  })
}
