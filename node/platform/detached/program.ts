// Starts a Node program of Shoal that outlives the daemon, with the daemon's CPU priority.
import { getPriority } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { buildIn } from '../build.ts'
import { edgeFlags } from '../memory/node-flags.ts'
import { environmentWith, runCommand } from '../processes.ts'
import type { CommandResult } from '../standing-shells.ts'

/** All that is needed to start a program. Two that are equal behave the same. */
export interface Program {
  readonly executable: string
  readonly args: readonly string[]
  readonly environment: { readonly [name: string]: string | undefined }
  /** Changes with the program's code and with Node. */
  readonly build: string
}

/** The daemon's other variables may hold credentials. */
const inherited = /^(LD_LIBRARY_PATH|NODE_(OPTIONS|COMPILE_CACHE|EXTRA_CA_CERTS|USE_SYSTEM_CA)|(OPEN)?SSL_\w+)$/

/** The launcher explains these. Its huge pages are left out: they cost a small process several MiB. */
const tunables = 'glibc.malloc.arena_max=2:glibc.malloc.mmap_threshold=1048576:glibc.malloc.trim_threshold=1048576'

/** The program that begins in `entry`. In the linked program, that URL contains the hash of the code. */
export async function programAt(entry: URL, args: readonly string[]): Promise<Program> {
  const file = fileURLToPath(entry)
  const sources = file.endsWith('.ts') ? await buildIn(join(import.meta.dirname, '../../..')) : undefined
  const names = Object.keys(process.env)
    .filter((name) => inherited.test(name))
    .sort()
  return {
    executable: process.execPath,
    args: [...edgeFlags, file, ...args],
    environment: { ...Object.fromEntries(names.map((name) => [name, process.env[name]])), GLIBC_TUNABLES: tunables },
    build: `${process.version} ${sources?.id ?? file}`,
  }
}

/** The same program in the network namespace of the process `pid`. */
export function inNetworkOf(pid: number, program: Program): Program {
  return {
    ...program,
    executable: 'nsenter',
    args: ['-t', String(pid), '-n', program.executable, ...program.args],
    environment: { ...program.environment, ...environmentWith({}) },
  }
}

/** A new session has the usual weight whatever its nice values are (sched(7), autogroups). Only root may raise it. */
const inBackground = `
nice=$1; shift; cd /
{ echo "$nice" > /proc/self/autogroup; renice -n "$nice" $$; } > /dev/null 2>&1
exec env -i "$@"`

/** This comes after `env`, which in some versions of uutils gives its program another process id than its own. */
const printingPid = `
unset PWD
"$@" < /dev/null > /dev/null 2>> "$0" &
echo $!`

/**
 * Starts it in a session of its own; the result's output is its process id. A shell starts it, so that it inherits
 * none of the daemon's open files.
 */
export function startDetached({ executable, args, environment }: Program, errorFile: string): Promise<CommandResult> {
  const variables = Object.entries(environment).map(([name, value = '']) => `${name}=${value}`)
  const shell = ['sh', '-c', inBackground, 'sh', String(getPriority())]
  const starter = ['/bin/sh', '-c', printingPid, errorFile]
  return runCommand('setsid', ['--wait', ...shell, ...variables, ...starter, executable, ...args])
}
