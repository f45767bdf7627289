// Reads which volumes and containers Docker has on this node, from Docker's files. Its socket is not used: a request
// there would start a daemon that was stopped, and with it the containers. Nothing is written.
import { opendir, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isTrue, objectIn, stringIn } from '../../objects/access.ts'
import type { DockerContainer, DockerSurvey, FolderMeasure } from '../../objects/docker/survey.ts'
import type { JsonObject } from '../../objects/json.ts'
import { expecting } from '../../platform/failures.ts'
import { runCommand } from '../../platform/processes.ts'
import { killedStatus } from '../../platform/standing-shells.ts'
import { kubeletRefused } from '../errors.ts'
import { pathTimeoutMs } from '../limits.ts'
import { typeOfPath } from '../volumes/guarded-paths.ts'

/** Enough for millions of files. */
const measureTimeoutMs = 600_000

/** Where Docker's packages and its snap keep their data unless they are told otherwise. */
const defaultRoots = ['/var/lib/docker', '/var/snap/docker/common/var-lib-docker']

const ifAbsent = <T>(otherwise: T): ((error: unknown) => T) => expecting(['ENOENT', 'ENOTDIR', 'ESRCH'], otherwise)
const textAt = (path: string): Promise<string> => readFile(path, 'utf8').catch(ifAbsent(''))
const refuse = (reason: string): Error => kubeletRefused.make({ httpStatus: 500, reason })

async function jsonAt(path: string): Promise<JsonObject> {
  const text = (await textAt(path)).trim()
  try {
    return text === '' ? {} : JSON.parse(text)
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
    throw refuse(`${path} is not valid JSON`)
  }
}

/** The value of `--flag VALUE` or `--flag=VALUE`. */
function flagIn(words: readonly string[], flag: string): string | undefined {
  const joined = words.find((word) => word.startsWith(`${flag}=`))
  return joined?.slice(flag.length + 1) ?? (words.includes(flag) ? words[words.indexOf(flag) + 1] : undefined)
}

/** The folders in which the system's Docker may keep its data. */
async function dockerRoots(): Promise<readonly string[]> {
  const pid = Number(await textAt('/run/docker.pid'))
  const [program = '', ...args] = (await textAt(`/proc/${pid}/cmdline`)).split('\0')
  const flags = program.endsWith('dockerd') ? args : []
  const settings = await jsonAt(flagIn(flags, '--config-file') ?? '/etc/docker/daemon.json')
  const root = flagIn(flags, '--data-root') ?? stringIn(settings, 'data-root')
  return root === '' ? defaultRoots : [root]
}

const volumeFolder = (root: string, name: string): string => join(root, 'volumes', name, '_data')

/** Reads a container's config.v2.json. Pure. */
export function containerIn(config: JsonObject, root: string): DockerContainer {
  const label = (name: string): string => stringIn(config, 'Config', 'Labels', `com.docker.compose.${name}`)
  const mounts = Object.keys(objectIn(config, 'MountPoints')).map((target) => {
    const volume = stringIn(config, 'MountPoints', target, 'Name') || undefined
    const source = volume === undefined ? stringIn(config, 'MountPoints', target, 'Source') : volumeFolder(root, volume)
    return { target, source, volume, isWritable: isTrue(config, 'MountPoints', target, 'RW') }
  })
  return {
    name: stringIn(config, 'Name').replace(/^\//, ''),
    project: label('project'),
    service: label('oneoff') === 'True' ? '' : label('service'),
    isRunning: isTrue(config, 'State', 'Running'),
    mounts: mounts.filter(({ source }) => source.startsWith('/')),
  }
}

async function hasEntries(folder: string): Promise<boolean> {
  const opened = await opendir(folder).catch(ifAbsent(undefined))
  if (opened === undefined) return false
  return (await opened.read().finally(() => opened.close())) !== null
}

/** A bound path may be on a file server that is down, so a program looks at it. It skips paths that are missing. */
async function filledFolders(paths: readonly string[]): Promise<readonly string[]> {
  if (paths.length === 0) return []
  const args = ['-H', ...paths, '-maxdepth', '0', '-type', 'd', '!', '-empty', '-print0']
  const { status, stdout } = await runCommand('find', args, { timeoutMs: pathTimeoutMs })
  if (status === killedStatus) throw refuse(`one of these does not respond: ${paths.join(', ')}`)
  return stdout.split('\0').filter((path) => path !== '')
}

/** Docker's data in these folders. Rejects with kubeletRefused, and with failures to read. */
export async function surveyDocker(roots: readonly string[], project: string): Promise<DockerSurvey> {
  const containers: DockerContainer[] = []
  const volumes: DockerSurvey['volumes'][number][] = []
  for (const root of roots) {
    for (const id of await readdir(join(root, 'containers')).catch(ifAbsent([])))
      containers.push(containerIn(await jsonAt(join(root, 'containers', id, 'config.v2.json')), root))
    for (const name of await readdir(join(root, 'volumes')).catch(ifAbsent([]))) {
      const folder = volumeFolder(root, name)
      if (await hasEntries(folder)) volumes.push({ name, folder })
    }
  }
  const own = containers.filter((container) => container.project === project).flatMap(({ mounts }) => mounts)
  const bound = own.filter(({ volume }) => volume === undefined).map(({ source }) => source)
  return { containers, volumes, boundFolders: await filledFolders([...new Set(bound)]) }
}

/** Undefined if there is no such folder. Rejects with kubeletRefused and pathFailed. */
export async function measureFolder(folder: string): Promise<FolderMeasure | undefined> {
  if ((await typeOfPath(folder)) !== 'folder') return undefined
  const args = ['-sD', '-B1', '--time=ctime', '--time-style=+%s.%N', '--', folder]
  const { status, stdout, stderr } = await runCommand('du', args, { timeoutMs: measureTimeoutMs })
  const [, bytes, seconds, milliseconds] = /^(\d+)\s+(\d+)\.(\d{3})/.exec(stdout) ?? []
  if (status !== 0 || bytes === undefined) throw refuse(`cannot measure ${folder}: ${stderr.trim() || 'timed out'}`)
  return { bytes: Number(bytes), changedMs: Number(`${seconds}${milliseconds}`) }
}

/** The answer to /shoal/docker. */
export async function answerAboutDocker(query: URLSearchParams): Promise<object> {
  const folder = query.get('folder')
  if (folder !== null) return { measure: await measureFolder(folder) }
  return surveyDocker(await dockerRoots(), query.get('project') ?? '')
}
