// Keeps a link to the log of each container in /var/log/containers. The name of the link says Pod, namespace and
// container: log collectors look there, and know from it alone whose lines they read. Kubernetes' kubelet makes the
// same links.
import { mkdir, readdir, readlink, rm, stat, symlink } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { CoalescedRun } from '../../base/coalesced-run.ts'
import type { Clock } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import { expecting, ifMissing } from '../../platform/failures.ts'
import { logCheckMs } from '../limits.ts'
import { oneByOne } from '../one-by-one.ts'
import type { RuntimeContainer } from '../runtime/types.ts'
import { containerLogPath, logFolderName, podNameLabel, podNamespaceLabel, podUidLabel } from '../spec/configs.ts'

export interface LogLinksDeps {
  /** What the runtime has, as it was last looked at. */
  readonly containers: () => readonly RuntimeContainer[]
  readonly clock: Clock
  readonly logger: Logger
}

export interface LogLinksOptions {
  readonly podLogDirectory: string
  readonly containerLogDirectory: string
}

/** The longest name that a file may have. */
const nameBytes = 255
const ending = '.log'

/** Name and target of a container's link. */
export function logLink(
  { id, name, attempt, labels }: RuntimeContainer,
  podLogDirectory: string,
): readonly [name: string, target: string] {
  const pod = {
    name: labels[podNameLabel] ?? '',
    namespace: labels[podNamespaceLabel] ?? '',
    uid: labels[podUidLabel] ?? '',
  }
  const link = `${pod.name}_${pod.namespace}_${name}-${id}`.slice(0, nameBytes - ending.length)
  return [`${link}${ending}`, join(podLogDirectory, logFolderName(pod), containerLogPath(name, attempt))]
}

export class LogLinks {
  readonly #deps: LogLinksDeps
  readonly #options: LogLinksOptions
  readonly #run: CoalescedRun
  /** Names of the links that are there for containers of this kubelet; another one may have its own beside them. */
  #own: ReadonlySet<string> = new Set()

  constructor(deps: LogLinksDeps, options: LogLinksOptions) {
    this.#deps = deps
    this.#options = options
    this.#run = new CoalescedRun(
      {
        clock: deps.clock,
        run: () => this.#apply(),
        failed: (error) =>
          deps.logger.warn('the links to the logs of containers could not be brought up to date yet', { error }),
      },
      logCheckMs,
    )
  }

  /** A container came or went. */
  changed(): void {
    this.#run.changed()
  }

  stop(): Promise<void> {
    return this.#run.stop()
  }

  async #apply(): Promise<void> {
    const { podLogDirectory, containerLogDirectory } = this.#options
    // One that has not begun has no log yet.
    const wanted = new Map(
      this.#deps
        .containers()
        .filter(({ state }) => state !== 'created')
        .map((each) => logLink(each, podLogDirectory)),
    )
    await mkdir(containerLogDirectory, { recursive: true })
    const present = new Set(await readdir(containerLogDirectory))
    await oneByOne(present, async (name) => {
      if (!wanted.has(name) && (this.#own.has(name) || (await this.#isLeft(name))))
        await rm(join(containerLogDirectory, name), { force: true })
    })
    await oneByOne(wanted, async ([name, target]) => {
      if (!present.has(name)) await symlink(target, join(containerLogDirectory, name))
    })
    this.#own = new Set(wanted.keys())
  }

  /** Whether it leads to a Pod that went while no daemon ran. */
  async #isLeft(name: string): Promise<boolean> {
    // Whatever is no link is not ours.
    const target = await readlink(join(this.#options.containerLogDirectory, name)).catch(
      expecting(['EINVAL', 'ENOENT'], ''),
    )
    return (
      target.startsWith(`${this.#options.podLogDirectory}/`) &&
      (await stat(dirname(target)).catch(ifMissing(undefined))) === undefined
    )
  }
}
