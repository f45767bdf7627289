// The Pods that run with a volume on this machine, and the hook that runs in them.
import { realpath } from 'node:fs/promises'
import { setTimeout as pause } from 'node:timers/promises'
import { outputMarks } from '../../../base/findings/output-marks.ts'
import type { Client } from '../../../client/client.ts'
import { isNotFound } from '../../../client/errors.ts'
import { persistentVolumeClaims } from '../../../client/resource-types.ts'
import type { Pod, Volume } from '../../../objects/generated/core-v1.ts'
import { claimOf } from '../../../objects/volumes/claims.ts'
import { dataPathsOf } from '../../../objects/volumes/data-paths.ts'
import { pathsOverlap } from '../../../objects/volumes/host-folders.ts'
import { expecting } from '../../../platform/failures.ts'
import { isRuntimeNotFound, runtimeError } from '../../errors.ts'
import type { Runtime, RuntimeContainer } from '../../runtime/types.ts'
import { containersOf, identityOf, specOf } from '../../view.ts'
import type { ReadyVolume, ReadyVolumes } from '../ready-volumes.ts'
import { noInstant } from './errors.ts'
import type { Freezer, RunningPod } from './freezing/freezer.ts'
import { saidMostChars, stopsLookMs, stopsPatienceMs } from './limits.ts'
import type { Hook } from './types.ts'

export interface UsersDeps {
  readonly client: Client
  readonly runtime: Pick<Runtime, 'listContainers' | 'containerPid' | 'execSync'>
  /** The Pods of this machine, once they are known. */
  readonly pods: () => Promise<readonly Pod[]>
  readonly ready: () => Pick<ReadyVolumes, 'get'>
  /** A Pod's control group, if it has one. */
  readonly groupOf: (pod: Pod) => Promise<string | undefined>
}

/** A volume of this machine. */
export interface OwnVolume {
  readonly name: string
  readonly folder: string
  /** It is outside the volumes directory, so Pods may also mount it by its path. */
  readonly isHostPath?: boolean
}

interface User {
  readonly pod: Pod
  /** What the Pod calls the volume. */
  readonly names: readonly string[]
  readonly running: readonly RuntimeContainer[]
}

/** The path of an imported volume may lead through links, so its name counts too. */
const isReadyAs = (ready: ReadyVolume, own: OwnVolume): boolean =>
  ready.path === own.folder || ready.persistentName === own.name

/** Whether this volume of the Pod is the one. What a new daemon has not set up again yet is known by its claim. */
async function standsFor({ client, ready }: UsersDeps, pod: Pod, volume: Volume, own: OwnVolume): Promise<boolean> {
  const { uid, namespace } = identityOf(pod)
  const claim = claimOf(pod, volume)
  if (claim === undefined) return false
  const known = ready().get(uid, volume.name)
  if (known !== undefined) return isReadyAs(known, own)
  try {
    const { spec } = await client.resource(persistentVolumeClaims).get(claim.name, namespace)
    return spec?.volumeName === own.name
  } catch (error) {
    if (isNotFound(error)) return false
    throw error
  }
}

async function usersOf(deps: UsersDeps, own: OwnVolume): Promise<readonly User[]> {
  const byClaim = await claimUsersOf(deps, own)
  const byPath = own.isHostPath === true ? await hostPathUsersOf(deps, own) : []
  const uids = new Set(byClaim.map(({ pod }) => pod.metadata.uid))
  return [...byClaim, ...byPath.filter(({ pod }) => !uids.has(pod.metadata.uid))]
}

async function claimUsersOf(deps: UsersDeps, own: OwnVolume): Promise<readonly User[]> {
  const users: User[] = []
  for (const pod of await deps.pods()) {
    const { uid } = identityOf(pod)
    const volumes = specOf(pod).volumes ?? []
    const mayBe = (volume: Volume): boolean => {
      if (claimOf(pod, volume) === undefined) return false
      const known = deps.ready().get(uid, volume.name)
      return known === undefined || isReadyAs(known, own)
    }
    if (!volumes.some(mayBe)) continue
    const running = (await deps.runtime.listContainers(uid)).filter(({ state }) => state === 'running')
    const names: string[] = []
    for (const volume of running.length === 0 ? [] : volumes)
      if (await standsFor(deps, pod, volume, own)) names.push(volume.name)
    if (names.length > 0) users.push({ pod, names, running })
  }
  return users
}

/** Resolves when no container runs with the volume. Rejects with noInstant if one still does after a while. */
export async function awaitStops(deps: UsersDeps, own: OwnVolume, signal: AbortSignal): Promise<void> {
  for (let waitedMs = 0; ; waitedMs += stopsLookMs) {
    const [user] = await usersOf(deps, own)
    if (user === undefined) return
    if (waitedMs >= stopsPatienceMs)
      throw noInstant.make({
        volume: own.name,
        obstacle: 'other',
        reason: `its Pod ${identityOf(user.pod).name} has not stopped`,
      })
    await pause(stopsLookMs, undefined, { signal })
  }
}

/** Whether the Pod can write to a host folder. A mount of `/` or the like is an agent's, which keeps no data there. */
async function writesTo(pod: Pod, folder: string): Promise<boolean> {
  for (const path of dataPathsOf(pod.spec)) {
    const real = await realpath(path).catch(expecting(['ENOENT', 'ENOTDIR', 'EACCES', 'ENOTCONN', 'ESTALE'], path))
    if (pathsOverlap(real, folder)) return true
  }
  return false
}

async function hostPathUsersOf({ pods, runtime }: UsersDeps, { folder }: OwnVolume): Promise<readonly User[]> {
  const users: User[] = []
  for (const pod of await pods()) {
    if (!(await writesTo(pod, folder))) continue
    const running = (await runtime.listContainers(identityOf(pod).uid)).filter(({ state }) => state === 'running')
    if (running.length > 0) users.push({ pod, running, names: [] })
  }
  return users
}

/** The Pods that have to stand still for an instant of the volume. */
export async function podsToFreeze(deps: UsersDeps, own: OwnVolume): Promise<readonly RunningPod[]> {
  const withProcess = async ({ id }: RuntimeContainer): Promise<RunningPod['containers']> => {
    try {
      const pid = await deps.runtime.containerPid(id)
      return pid === undefined ? [] : [{ id, pid }]
    } catch (error) {
      if (isRuntimeNotFound(error)) return []
      throw error
    }
  }
  return Promise.all(
    (await usersOf(deps, own)).map(async ({ pod, running }) => ({
      uid: identityOf(pod).uid,
      group: await deps.groupOf(pod),
      containers: (await Promise.all(running.map(withProcess))).flat(),
    })),
  )
}

/** The container of this Pod that the hook is meant for; undefined if it has none. */
function containerFor(hook: Hook, { pod, names }: User): string | undefined {
  const lasting = containersOf(pod).filter(({ kind }) => kind === 'app' || kind === 'sidecar')
  const appsFirst = lasting
    .toSorted((one, other) => Number(other.kind === 'app') - Number(one.kind === 'app'))
    .map(({ container }) => container)
  if (hook.container !== undefined) return appsFirst.find(({ name }) => name === hook.container)?.name
  return appsFirst.find(({ volumeMounts = [] }) => volumeMounts.some(({ name }) => names.includes(name)))?.name
}

async function attempt(
  { runtime }: UsersDeps,
  hook: Hook,
  containerId: string,
): Promise<{ readonly ok: boolean; readonly failure?: string }> {
  try {
    const { exitCode, stdout, stderr } = await runtime.execSync(containerId, hook.command, hook.timeoutMs)
    const said = Buffer.concat([stdout, stderr]).toString().trim().slice(-saidMostChars)
    return exitCode === 0
      ? { ok: true }
      : { ok: false, failure: `ended with status ${exitCode}${said === '' ? '' : `: ${said}`}` }
  } catch (error) {
    if (!runtimeError.is(error)) throw error
    const { isLate = false, isSilent = false, reason } = error.details
    return {
      ok: false,
      failure: isLate || isSilent ? `did not end within ${hook.timeoutMs / 1000} s` : `cannot run: ${reason}`,
    }
  }
}

/** Runs the hook in each Pod that runs with the volume and has a container for it. Rejects with noInstant. */
export async function runVolumeHook(
  deps: UsersDeps,
  freezer: Pick<Freezer, 'undisturbed'>,
  own: OwnVolume,
  hook: Hook,
): Promise<void> {
  const refuse = (reason: string): Error => noInstant.make({ volume: own.name, obstacle: 'hook', reason })
  const users = await usersOf(deps, own)
  const places = users.flatMap((user) => {
    const name = containerFor(hook, user)
    return name === undefined ? [] : [{ ...user, name }]
  })
  if (hook.container !== undefined && users.length > 0 && places.length === 0)
    throw refuse(`its hook is for the container ${hook.container}, which none of its Pods has`)
  for (const { pod, running, name } of places) {
    const id = running.find((container) => container.name === name)?.id
    // The Pod may be frozen for another of its volumes.
    const { failure } =
      id === undefined
        ? { failure: 'cannot run, for the container does not' }
        : await freezer.undisturbed(id, () => attempt(deps, hook, id))
    if (failure !== undefined)
      throw refuse(`${outputMarks.hook}in the container ${name} of the Pod ${identityOf(pod).name} ${failure}`)
  }
}
