// The docker, podman or buildah of this machine: finds one that works, and has it build, look for and save images.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { listIn, objectsIn, stringIn } from '../../objects/access.ts'
import type { Json } from '../../objects/json.ts'
import { runCommand } from '../../platform/processes.ts'
import { type CommandResult, unstartedStatus } from '../../platform/standing-shells.ts'
import type { BuilderKind } from './build-arguments.ts'
import { noBuilder } from './errors.ts'
import { builderAnswerMs, builderLastLines } from './limits.ts'
import type { SenderDeps } from './types.ts'

type Environment = SenderDeps['environment']

const programs: readonly BuilderKind[] = ['docker', 'podman', 'buildah']

/**
 * The first version of Docker's command that builds by BuildKit unless told otherwise. It needs the plug-in buildx for
 * that.
 */
const buildKitByDefault = 23

/** How a program ended, and what it said last. */
export interface Ending {
  readonly isGood: boolean
  readonly lastLines: string
}

export class Builder {
  /** The name of its program. */
  readonly program: string
  readonly kind: BuilderKind
  /** Whether it is known to be Docker with a daemon on this machine. */
  readonly hasLocalDaemon: boolean
  readonly #environment: Environment

  constructor(program: string, kind: BuilderKind, environment: Environment, hasLocalDaemon = false) {
    this.hasLocalDaemon = hasLocalDaemon
    this.program = program
    this.kind = kind
    this.#environment = environment
  }

  /** Whether it builds elsewhere, and keeps the result there unless told otherwise: Docker with a builder of buildx. */
  get buildsApart(): boolean {
    return (
      this.kind === 'docker' &&
      (this.#environment['BUILDX_BUILDER'] ?? '') !== '' &&
      this.#environment['DOCKER_BUILDKIT'] !== '0'
    )
  }

  /** Runs it to its end, and passes on each line that it writes. */
  async run(
    args: readonly string[],
    deps: Pick<SenderDeps, 'builderOutput' | 'signal'>,
    cwd?: string,
  ): Promise<Ending> {
    const child = spawn(this.program, args, {
      cwd,
      env: this.#environment,
      stdio: ['ignore', 'pipe', 'pipe'],
      signal: deps.signal,
    })
    const last: string[] = []
    for (const input of [child.stdout, child.stderr]) {
      createInterface({ input }).on('line', (line) => {
        if (line.trim() === '') return
        deps.builderOutput?.(line)
        if (last.push(line) > builderLastLines) last.shift()
      })
    }
    await once(child, 'close')
    return { isGood: child.exitCode === 0, lastLines: last.join('\n') }
  }

  /** Writes an image as `docker save` does. */
  save(image: string, archive: string, signal: AbortSignal | undefined): Promise<Ending> {
    // Given a name without a tag, Docker saves all tags of that name.
    const isId = /^[\da-f]+$/.test(image)
    const args =
      this.kind === 'buildah'
        ? ['push', '--quiet', '--', image, `docker-archive:${archive}`]
        : ['save', `--output=${archive}`, '--', isId ? image : withTag(image)]
    return this.run(args, { signal })
  }

  /** What it says of an image; undefined if it has none of this name. */
  async inspect(image: string): Promise<Json | undefined> {
    const args = this.kind === 'buildah' ? ['inspect', '--type=image'] : ['image', 'inspect']
    const { status, stdout } = await ask(this.program, [...args, '--', image], this.#environment)
    return status === 0 ? JSON.parse(stdout) : undefined
  }
}

/** Whether what `inspect` says is of an image that was built or loaded here, and never pulled or pushed. Pure. */
export function isOwnImage(kind: BuilderKind, image: string, inspected: Json): boolean {
  if (kind === 'buildah') return stringIn(inspected, 'FromImage').startsWith('localhost/')
  const [found] = objectsIn({ all: inspected }, 'all')
  // Podman gives every image a digest, and puts one that was named without a registry below localhost.
  if (kind === 'podman')
    return listIn(found, 'RepoTags').includes(withTag(image.startsWith('localhost/') ? image : `localhost/${image}`))
  // With containerd's image store Docker gives every image a digest too, and from version 29.2 on says where it came
  // from.
  const isOnlyBuilt = listIn(found, 'Identity', 'Build').length > 0 && listIn(found, 'Identity', 'Pull').length === 0
  return isOnlyBuilt || listIn(found, 'RepoDigests').length === 0
}

const withTag = (image: string): string => (/:[^/]*$/.test(image) ? image : `${image}:latest`)

const ask = (program: string, args: readonly string[], env: Environment): Promise<CommandResult> =>
  runCommand(program, args, { env, timeoutMs: builderAnswerMs })

/** The builders that work, in the order of preference, and what is wrong with the others that are installed. */
export interface Builders {
  readonly working: readonly Builder[]
  readonly troubles: readonly string[]
}

/** Asks all three, or the one that SHOAL_BUILDER names. Throws noBuilder if that is none of them. */
export async function findBuilders(environment: Environment): Promise<Builders> {
  const chosen = environment['SHOAL_BUILDER'] ?? ''
  const wanted = programs.filter((program) => chosen === '' || program === chosen)
  if (wanted.length === 0)
    throw noBuilder.make({ reason: `SHOAL_BUILDER is "${chosen}", but must be one of ${programs.join(', ')}` })
  const answers = await Promise.all(
    wanted.map(async (program) => ({ program, ...(await ask(program, ['version'], environment)) })),
  )
  const working = answers
    .filter(({ status }) => status === 0)
    .map(({ program, stdout }) => builderOf(program, stdout, environment))
  const broken = answers.filter(({ status }) => status !== 0 && status !== unstartedStatus)
  const troubles = broken.map(({ program, stderr }) => `${program} says: ${stderr.trim() || 'nothing'}`)
  return {
    working,
    troubles: troubles.length + working.length > 0 ? troubles : [`${wanted.join(', ')}: not installed`],
  }
}

/** Whether DOCKER_HOST leads to a daemon over the network. */
export const namesRemoteDocker = (environment: Environment): boolean =>
  !/^(unix:|$)/.test(environment['DOCKER_HOST'] ?? '')

function builderOf(program: BuilderKind, version: string, environment: Environment): Builder {
  // Podman may stand in for the command `docker`.
  if (program !== 'docker' || /^Client:\s+Podman/.test(version))
    return new Builder(program, program === 'docker' ? 'podman' : program, environment)
  const major = Number(/Version:\s+(\d+)/.exec(version)?.[1])
  const hasDefaultContext = /^\s*Context:\s+default$/m.test(version)
  return new Builder(
    program,
    'docker',
    major < buildKitByDefault ? { DOCKER_BUILDKIT: '1', ...environment } : environment,
    process.platform === 'linux' && hasDefaultContext && !namesRemoteDocker(environment),
  )
}
