// `shoal doctor --report`: collects what a bug report needs into one JSON file. A part that cannot be read is replaced
// by the reason, since a report is needed most when the daemon is down. It reads no object, key or application log.
import { readFileSync, writeFileSync } from 'node:fs'
import { availableParallelism, release, totalmem } from 'node:os'
import { parseEnv } from 'node:util'
import type { DoctorReport } from '../../base/control.ts'
import { messageOf } from '../../base/errors.ts'
import { controlRoutes } from '../../control/routes.ts'
import { expecting } from '../../platform/failures.ts'
import { runCommand } from '../../platform/processes.ts'
import { badArgument } from '../errors.ts'
import type { TargetFlags } from '../remote/flags.ts'
import { daemonLogCommand } from '../running/daemon-log.ts'
import { askDaemon, isRemote } from '../target.ts'
import type { CliContext } from '../verb.ts'
import { outlineOf, redact, secretsIn } from './redact.ts'

const logLines = 500
const commandTimeoutMs = 15_000

async function orReason(read: () => Promise<unknown>): Promise<unknown> {
  try {
    return await read()
  } catch (error) {
    return { unavailable: messageOf(error) }
  }
}

function variablesIn(file: string): CliContext['environment'] {
  try {
    return parseEnv(readFileSync(file, 'utf8'))
  } catch (error) {
    return expecting(['ENOENT', 'EACCES'], {})(error)
  }
}

async function outputOf(
  [program, ...args]: readonly [string, ...string[]],
  shown = (line: string): string => line.trim(),
): Promise<unknown> {
  const { status, stdout, stderr } = await runCommand(program, args, { timeoutMs: commandTimeoutMs })
  if (status !== 0) return { unavailable: stderr.trim() }
  return stdout.split('\n').flatMap((line) => (line === '' ? [] : [shown(line)]))
}

/** What only a command on a node can read. */
async function readNode(context: CliContext, flags: TargetFlags): Promise<object> {
  if (process.platform !== 'linux' || isRemote(context, flags))
    return { unavailable: "run the command on a node to include its daemon's log" }
  return {
    addresses: await outputOf(['ip', '-brief', 'addr']),
    routes: await outputOf(['ip', 'route']),
    routingRules: await outputOf(['ip', 'rule']),
    firewallChains: await outputOf(['nft', 'list', 'chains']),
    log: await orReason(() => outputOf(daemonLogCommand(context, { ...flags, tail: String(logLines) }), outlineOf)),
  }
}

/** Writes the file that --report names, or one with the time in its name. Returns its name. */
export async function writeReport(
  context: CliContext,
  flags: TargetFlags,
  named: string | true,
  examine: () => Promise<DoctorReport>,
): Promise<string> {
  const created = new Date().toISOString()
  const file = named !== true ? named : `shoal-report-${created.replaceAll(/[-:]|\.\d+/g, '')}.json`
  const { version }: { readonly version: string } = JSON.parse(
    readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'),
  )
  const options = { ...variablesIn('/etc/default/shoal'), ...variablesIn('/etc/shoal/proxy.env') }
  const report = {
    format: 1,
    created,
    version,
    machine: {
      system: variablesIn('/etc/os-release')['PRETTY_NAME'] ?? process.platform,
      kernel: release(),
      processor: process.arch,
      cores: availableParallelism(),
      memoryBytes: totalmem(),
      optionNames: Object.keys(options).filter((name) => /^(SHOAL_[A-Z_]+|\w+_PROXY)$/i.test(name)),
    },
    doctor: await orReason(examine),
    status: await orReason(() => askDaemon(context, flags, controlRoutes.status.request())),
    node: await readNode(context, flags),
  }
  const secrets = [options, context.environment].flatMap(secretsIn)
  const redacted = (_key: string, value: unknown): unknown =>
    typeof value === 'string' ? redact(value, secrets) : value
  try {
    writeFileSync(file, `${JSON.stringify(report, redacted, 2)}\n`, { mode: 0o600, flag: 'wx' })
  } catch (error) {
    throw badArgument.make({ argument: `--report ${file}`, expected: `a new file (${messageOf(error)})` }, error)
  }
  return file
}
