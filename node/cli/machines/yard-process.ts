// Starts and ends the yard and its relay from the host's side: namespaces, the host's link into the yard (as root), and a
// clean-up that works from what is found on the machine, not from what somebody remembers.
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, openSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { writeFileAtomicSync } from '../../platform/files/atomic-write.ts'
import { required } from '../../../protocol/base/assert.ts'
import { asMappedRoot } from '../../platform/kernel/user-namespace.ts'
import { removeCgroup, thawCgroups } from '../../platform/cgroups.ts'
import { childrenOf, commandLine, hasEnded, killProcess } from '../../platform/process-table.ts'
import { controlRequest } from '../control-client.ts'
import { namespacesForbidden, yardFailed } from '../errors.ts'
import { pollUntil } from '../polling.ts'
import { linkHost, unlinkHost } from './host-link.ts'
import { type YardConfig, yardLayout } from './layout.ts'
import { daemonFlags } from '../../platform/memory/node-flags.ts'
import { type Networks, noNetworks, withMachine } from './networks.ts'

/** One that cannot start ends, and is noticed at once; this is for a machine that is too busy. */
const yardStartTimeoutMs = 60_000
/** The kernel closes the files, mounts and links of all Pods of the machines before their first process ends. */
const goneTimeoutMs = 30_000
const pollMs = 20

/** Short name of a home folder, for interfaces, cgroups and tables. */
export const yardId = (home: string): string => createHash('sha256').update(home).digest('hex').slice(0, 6)

/** Reads what the last `up` decided; undefined when there was none. */
export function readYardConfig(home: string): YardConfig | undefined {
  const { config } = yardLayout(home)
  if (!existsSync(config)) return undefined
  return JSON.parse(readFileSync(config, 'utf8')) as YardConfig
}

/** Where the machines stand: as the yard noted it last, and those that it has not seen yet where they will begin. */
export function readNetworks({ home, peers, homes }: YardConfig): Networks {
  const file = yardLayout(home).networks
  let networks: Networks = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : noNetworks
  while (networks.places.length < peers) networks = withMachine(networks, homes?.[networks.places.length])
  return networks
}

const readPid = (file: string): number | undefined => {
  if (!existsSync(file)) return undefined
  const pid = Number(readFileSync(file, 'utf8'))
  return Number.isInteger(pid) && pid > 1 ? pid : undefined
}

/** True when the process lives and its command line names `word`: a recycled pid must not be taken for ours. */
const lives = (pid: number | undefined, word: string): pid is number => pid !== undefined && commandLine(pid).join('\0').includes(word)

/** Whether the yard of this home runs. */
export const yardRuns = (home: string): boolean => lives(readPid(yardLayout(home).pidFile), home)

/** Host pid of the yard's `unshare`, when it runs. */
export function yardPid(home: string): number | undefined {
  const pid = readPid(yardLayout(home).pidFile)
  return lives(pid, home) ? pid : undefined
}

/** Notes what `up` decided. */
export const keepYardConfig = (config: YardConfig): void => writeFileAtomicSync(yardLayout(config.home).config, `${JSON.stringify(config, null, 2)}\n`, { flush: true })

/** Whether the host's port leads to the API already. */
export const relayRuns = (home: string): boolean => lives(readPid(yardLayout(home).relayPidFile), `relay\0${home}\0`)

/** Starts the yard in its own namespaces and waits for its control socket. Root has claimed its subnet before. */
export async function startYard(config: YardConfig): Promise<void> {
  const layout = yardLayout(config.home)
  mkdirSync(layout.images, { recursive: true })
  keepYardConfig(config)
  rmSync(layout.control, { force: true })
  const log = openSync(layout.log, 'a')
  const user = config.rootless ? await asMappedRoot() : []
  const child = spawn(
    'unshare',
    [...user, '--net', '--mount', '--pid', '--ipc', '--uts', '--fork', '--kill-child', '--mount-proc', config.node, ...daemonFlags, config.main, 'yard', layout.config],
    { stdio: ['ignore', log, log], detached: true, env: { ...process.env, PATH: config.path } },
  )
  child.unref()
  writeFileSync(layout.pidFile, String(child.pid))
  let ended = false
  child.once('exit', () => {
    ended = true
  })
  await pollUntil(() => existsSync(layout.control) || ended, { everyMs: pollMs, timeoutMs: yardStartTimeoutMs })
  if (!existsSync(layout.control)) {
    const words = readFileSync(layout.log, 'utf8').trim().slice(-800)
    if (config.rootless && /unshare|newuidmap|uid_map|Operation not permitted/.test(words)) throw namespacesForbidden.make({ reason: words.split('\n').at(-1) ?? '' })
    throw yardFailed.make({ step: 'start the namespaces', reason: words })
  }
  if (!config.rootless) await linkHost(config, required(childrenOf(child.pid ?? 0)[0], 'the first process of the yard'))
}

/** Sends a request to the yard. */
export const askYard = <Answer = unknown>(home: string, path: string): Promise<Answer> => controlRequest(yardLayout(home).control, { method: 'POST', path })

/** A value as a part of the path of such a request. */
export const pathPart = (value: unknown): string => Buffer.from(JSON.stringify(value)).toString('base64url')

/** Processes of this home that outlived their yard's `unshare`: the yard's first process, those of machines, and the relay. */
function strays(home: string): number[] {
  const own = new Set([process.pid, process.ppid])
  const words = [`yard\0${yardLayout(home).config}`, `bash\0${home}/m`, `relay\0${home}\0`]
  return readdirSync('/proc')
    .map(Number)
    .filter((pid) => pid > 1 && !own.has(pid) && words.some((word) => lives(pid, word)))
}

/** Kills the yard, with all that runs in its PID namespace, and the relay; returns when the last of them is gone. */
async function endProcesses(home: string): Promise<void> {
  const top = yardPid(home)
  // Seen before the kill: `unshare` may be gone while the namespace that it made is still being emptied.
  const doomed = new Set([...(top === undefined ? [] : [top, ...childrenOf(top)]), ...strays(home)])
  for (const pid of doomed) killProcess(pid)
  const haveEnded = async (): Promise<boolean> => {
    if ([...doomed].every(hasEnded)) return true
    await thawCgroups(`/shoal-${yardId(home)}`)
    return false
  }
  if (await pollUntil(haveEnded, { everyMs: pollMs, timeoutMs: goneTimeoutMs })) return
  const living = [...doomed].filter((pid) => !hasEnded(pid))
  throw yardFailed.make({ step: 'stop the machines', reason: `the processes ${living.join(', ')} are still running ${goneTimeoutMs / 1000} s after they were killed` })
}

/** Ends every process of the home and removes what they leave on the host. Works whatever was killed before. */
export async function stopYard(home: string): Promise<void> {
  const layout = yardLayout(home)
  const id = yardId(home)
  await endProcesses(home)
  for (const file of [layout.pidFile, layout.relayPidFile, layout.control, layout.uplink]) rmSync(file, { force: true })
  if (process.getuid?.() !== 0) return
  await unlinkHost(id, home)
  // The last process may still be on its way out of its group.
  await pollUntil(() => removeCgroup(`/shoal-${id}`), { everyMs: pollMs, timeoutMs: goneTimeoutMs })
}
