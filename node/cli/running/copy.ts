// `shoal cp`: copies files to and from the containers of a service, through `tar` in the container. Paths mean what
// they mean to `docker cp`.
import { lstat, realpath, stat } from 'node:fs/promises'
import { posix } from 'node:path'
import { PassThrough, type Readable, Writable } from 'node:stream'
import { pipeline } from 'node:stream/promises'
import { messageOf } from '../../base/errors.ts'
import { isOneOff, isRunning, pickReplica } from '../../deploy/operating/services.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { ifMissing } from '../../platform/failures.ts'
import { badArgument } from '../errors.ts'
import type { KubeconfigAccess } from '../kubeconfig.ts'
import { plainLine } from '../pod-words.ts'
import type { CommandStreams } from '../streams/remote-command.ts'
import { execCommand } from '../streams/wrapper.ts'
import type { CliContext } from '../verb.ts'
import { packFile, packFolder, unpackFile, unpackFolder } from './archives.ts'
import { shellCommand } from './commands.ts'
import { copyFailed } from './errors.ts'
import type { CopyFlags } from './flags.ts'
import { indexOf, podsOfService, withProject } from './project.ts'

/** Of what a container prints beside the archive; the rest is dropped. */
const maxMessageLength = 8_192

const inspectScript = `path=$1 kind=missing
if [ "$2" = true ] && [ -L "$path" ]; then path=$(readlink -f "$path") || exit; fi
if [ -L "$path" ]; then kind=file; elif [ -d "$path" ]; then kind=folder; elif [ -e "$path" ]; then kind=file; fi
printf '%s:%s' "$kind" "$path"`
const unpackScript = '[ -d "$1" ] || [ "$3" != true ] || mkdir "$1" && cd "$1" && exec tar "$2" -'

type Kind = 'file' | 'folder' | 'missing'

/** A path as the user wrote it, and what is there. */
export interface Place {
  readonly path: string
  readonly kind: Kind
}

interface Copy {
  readonly context: CliContext
  readonly access: KubeconfigAccess
  readonly pod: Pod
  readonly source: string
  readonly destination: string
  readonly flags: CopyFlags
}

/** The path that the copy gets. Pure. Throws SHOAL_CP_FAILED. */
export function targetOf(source: Place, destination: Place): string {
  if (source.kind === 'missing') throw copyFailed.make({ reason: `${source.path} does not exist` })
  if (destination.kind === 'folder') {
    const name = posix.basename(source.path)
    return ['', '.', '..'].includes(name) ? destination.path : posix.join(destination.path, name)
  }
  const needsFolder = source.kind === 'folder' ? destination.kind === 'file' : /\/\.?$/.test(destination.path)
  if (needsFolder) throw copyFailed.make({ reason: `${destination.path} is not a folder` })
  return destination.path
}

/** Answers what the command has printed, unless `streams` takes that. Throws SHOAL_CP_FAILED if it fails. */
async function inContainer(
  { access, pod }: Copy,
  command: readonly string[],
  streams: CommandStreams = {},
): Promise<string> {
  const printed = { stdout: '', stderr: '' }
  const collecting = (name: keyof typeof printed): Writable =>
    new Writable({
      write: (bytes: Buffer, _encoding, done) => {
        printed[name] = (printed[name] + bytes.toString()).slice(0, maxMessageLength)
        done()
      },
    })
  const status = await execCommand(access, pod, command, {
    stdout: collecting('stdout'),
    stderr: collecting('stderr'),
    ...streams,
  })
  if (status !== 0) throw copyFailed.make({ reason: printed.stderr || `exit status ${status}` })
  return printed.stdout
}

async function inspectRemote(
  copy: Copy,
  path: string,
  followsLink: boolean,
): Promise<Place & { readonly resolved: string }> {
  const [kind, ...rest] = (await inContainer(copy, shellCommand(inspectScript, path, String(followsLink)))).split(':')
  return {
    path,
    kind: kind === 'file' || kind === 'folder' ? kind : 'missing',
    resolved: followsLink ? rest.join(':') : path,
  }
}

async function inspectLocal(path: string, followsLink: boolean): Promise<Place> {
  const found = await (followsLink ? stat(path) : lstat(path)).catch(ifMissing(undefined))
  if (found === undefined) return { path, kind: 'missing' }
  return { path, kind: found.isDirectory() ? 'folder' : 'file' }
}

/** It ends only after `tar` has succeeded, and otherwise throws. */
async function* remoteArchive(copy: Copy, folder: string, name: string): AsyncGenerator<Uint8Array> {
  const stdout = new PassThrough()
  void inContainer(copy, ['tar', 'cf', '-', '-C', folder, name.replace(/^-/, './-')], { stdout }).then(
    () => stdout.end(),
    (error: Error) => stdout.destroy(error),
  )
  yield* stdout
}

async function download(copy: Copy): Promise<void> {
  const { context, destination, flags } = copy
  const source = await inspectRemote(copy, copy.source, flags.followLink === true)
  const parent = posix.dirname(source.resolved)
  const name = posix.basename(source.resolved) || '.'
  if (destination === '-') return pipeline(remoteArchive(copy, parent, name), process.stdout, { end: false })
  const target = targetOf(source, await inspectLocal(destination, true))
  let skipped = 0
  const onSkipped = (problem: string): void => {
    skipped++
    context.err(plainLine(`not copied: ${problem}`))
  }
  const unpacking = { keepsOwners: flags.archive === true, onSkipped }
  if (source.kind === 'file')
    return unpackFile(target, name, { ...unpacking, input: remoteArchive(copy, parent, name) })
  // An earlier copy may have put a link there.
  if (target !== destination && (await inspectLocal(target, false)).kind === 'file')
    throw copyFailed.make({ reason: `${target} is not a folder` })
  await unpackFolder(target, { ...unpacking, input: remoteArchive(copy, source.resolved, '.') })
  if (skipped > 0)
    throw copyFailed.make({
      reason: `${skipped} of the entries were skipped; use the destination - to get the whole archive`,
    })
}

async function upload(copy: Copy): Promise<void> {
  const { flags } = copy
  const unpack = async (stdin: Readable, folder: string, createsFolder = false): Promise<void> => {
    const command = shellCommand(unpackScript, folder, flags.archive === true ? 'xf' : 'xof', String(createsFolder))
    await inContainer(copy, command, { stdin }).finally(() => stdin.destroy())
  }
  if (copy.source === '-') return unpack(process.stdin, copy.destination)
  const followsLink = flags.followLink === true
  const source = await inspectLocal(copy.source, followsLink)
  const destination = await inspectRemote(copy, copy.destination, true)
  const target = targetOf(source, { ...destination, path: destination.resolved })
  const path = followsLink || source.kind === 'folder' ? await realpath(source.path) : source.path
  if (source.kind === 'file') return unpack(packFile(path, posix.basename(target)), posix.dirname(target))
  // A folder that exists keeps its owner and mode.
  const isNew = (await inspectRemote(copy, target, true)).kind === 'missing'
  const archive = await packFolder(path, isNew)
  if (archive !== undefined) await unpack(archive, target, true)
}

/** A path in a container is relative to its root. A local path with a colon begins with `.` or `/`. */
function parseLocation(argument: string): { readonly service?: string; readonly path: string } {
  const [, service, path = ''] = /^([^./:][^/:]*):(.+)$/s.exec(argument) ?? []
  return service === undefined ? { path: argument } : { service, path: path.replace(/^\/?/, '/') }
}

/** Answers the exit status. */
export function runCopy(
  context: CliContext,
  [first, second]: readonly [string, string],
  flags: CopyFlags,
): Promise<number> {
  const from = parseLocation(first)
  const to = parseLocation(second)
  const service = from.service ?? to.service
  if (
    service === undefined ||
    (from.service !== undefined && to.service !== undefined) ||
    first === '' ||
    second === ''
  )
    throw badArgument.make({ argument: `${first} ${second}`, expected: 'one local path and one SERVICE:PATH' })
  const index = indexOf(flags)
  const isUpload = to.service !== undefined
  return withProject(context, flags, async (project) => {
    const all = await podsOfService(project, service)
    const running = all.filter((pod) => isRunning(pod) && (flags.all === true || !isOneOff(pod)))
    const chosen = index === undefined && running.length > 0 ? running : [pickReplica(service, all, index)]
    if (first === '-' && chosen.length > 1)
      throw badArgument.make({ argument: '-', expected: '--index, since the input can be read only once' })
    for (const pod of isUpload ? chosen : chosen.slice(0, 1)) {
      const copy = { context, access: project.access, pod, source: from.path, destination: to.path, flags }
      await (isUpload ? upload(copy) : download(copy)).catch((error: unknown) => {
        const reason = copyFailed.is(error) ? error.details.reason : messageOf(error)
        throw copyFailed.make({ reason: plainLine(reason) }, error)
      })
      if (second !== '-') context.err(`Copied ${first} to ${second} (${pod.metadata.name}).`)
    }
    return 0
  })
}
