// A shell around a remote command, which makes up for three gaps in the container runtime's streams:
//
// - A client can attach only to a container that runs already, and misses its early output.
// - Output that a slow client has not read is dropped shortly after the container ends.
// - If a command of `exec` leaves much of its input unread, its exit status never arrives.
//
// The shell answers each empty line with ENQ. After the first one the client sends `go`, and the shell answers with ACK
// and starts the command. When that has ended, the shell writes an end mark and waits for the client.
import { randomBytes } from 'node:crypto'
import { PassThrough, Writable } from 'node:stream'
import type { Pod } from '../../objects/generated/core-v1.ts'
import type { KubeconfigAccess } from '../kubeconfig.ts'
import { commandNotStarted, streamLost } from './errors.ts'
import { type CommandStreams, remoteCommand } from './remote-command.ts'

const probeEveryMs = 200
const probeAnswer = 0x05
const startMark = 0x06
/** How long a container waits for its client to read the rest. A client that takes longer reports the loss. */
const lingerSeconds = 600

/** Random, so that no output contains it. The exit status and the shell's process ID follow it. */
const endMark = `\x1e${randomBytes(12).toString('hex')}`
const statusDigits = 3
const pidDigits = 7
const printEnd = `printf "\\036${endMark.slice(1)}%0${statusDigits}d%0${pidDigits}d" $shoal_status $$`

// As process 1 the shell would ignore signals without a trap.
const gate = `trap 'exit 143' TERM INT QUIT
while read -r shoal_gate || exit 125; [ "$shoal_gate" != go ]; do printf '\\005' >&2; done
printf '\\006' >&2`

const scripts = {
  /** The command takes the shell's place, so there is no end mark. */
  replaced: `${gate}
exec "$@"`,
  exec: `${gate}
(exec "$@"); shoal_status=$?
${printEnd} >&2
cat >/dev/null 2>&1; exit $shoal_status`,
  run: `${gate}
exec 3<&0; (exec "$@") <&3 3<&- &
trap 'kill $!; wait $!; shoal_status=$?; ${printEnd}; ${printEnd} >&2; exit $shoal_status' TERM INT QUIT
wait $!; shoal_status=$?
trap 'exit $shoal_status' TERM INT QUIT
${printEnd}; ${printEnd} >&2
sleep ${lingerSeconds} & wait $!; exit $shoal_status`,
}

/** How the shell runs the command. */
export type Wrapper = keyof typeof scripts

/** Goes before the command. */
export const wrapperCommand = (wrapper: Wrapper): readonly string[] => ['sh', '-c', scripts[wrapper], 'sh']

/** Whether the failure is that the image has no shell. */
export const lacksShell = (error: unknown): boolean =>
  commandNotStarted.is(error) && error.details.reason.includes('"sh"')

/** Some shells drop variables with names such as `discovery.type`. */
export const isDroppedByShell = (name: string): boolean => !/^[a-z_]\w*$/i.test(name)

type Filter = (bytes: Buffer) => Buffer
const nothing = Buffer.alloc(0)

/** Removes the mark and the digits after it from a stream, wherever that is split. */
export function withoutMark(mark: string, digits: number, onMark: (digits: string) => void): Filter {
  let held: Buffer = nothing
  return (bytes) => {
    const all = held.length === 0 ? bytes : Buffer.concat([held, bytes])
    const found = all.indexOf(mark)
    const end = found + mark.length + digits
    if (found >= 0 && end <= all.length) {
      held = nothing
      onMark(all.toString('latin1', end - digits, end))
      return Buffer.concat([all.subarray(0, found), all.subarray(end)])
    }
    const from = found >= 0 ? found : all.lastIndexOf(mark.charAt(0))
    const mayBeMark = from >= 0 && mark.startsWith(all.toString('latin1', from, from + mark.length))
    held = mayBeMark ? all.subarray(from) : nothing
    return all.subarray(0, all.length - held.length)
  }
}

function filtered(sink: Writable | undefined, filter: Filter): Writable {
  return new Writable({
    write: (bytes: Buffer, _encoding, done) => {
      const rest = filter(bytes)
      if (sink === undefined || rest.length === 0) done()
      else sink.write(rest, () => done())
    },
  })
}

const flushed = (stream: Writable): Promise<void> => new Promise((resolve) => void stream.end(resolve))

/** Runs `connect` with streams that start the command first. `stdin` is the shell's input. */
async function throughGate(
  streams: CommandStreams,
  stdin: PassThrough,
  connect: (streams: CommandStreams) => Promise<number>,
): Promise<number> {
  const channel = streams.tty === true ? 'stdout' : 'stderr'
  let stage: 'probing' | 'opening' | 'open' = 'probing'
  const probe = (): void => void (stage === 'probing' && stdin.write('\n'))
  const output = filtered(streams[channel], (bytes) => {
    if (stage === 'open') return bytes
    if (stage === 'probing' && bytes.includes(probeAnswer)) {
      stage = 'opening'
      stdin.write('go\n')
    }
    const at = bytes.indexOf(startMark)
    if (at < 0) return nothing
    stage = 'open'
    if (streams.stdin !== undefined) streams.stdin.on('error', (error) => stdin.destroy(error)).pipe(stdin)
    // With a terminal, the end of the input would detach.
    else if (streams.tty !== true) stdin.end()
    return bytes.subarray(at + 1)
  })
  const timer = setInterval(probe, probeEveryMs)
  probe()
  try {
    return await connect({ ...streams, stdin, [channel]: output })
  } finally {
    clearInterval(timer)
    streams.stdin?.unpipe(stdin)
    await flushed(output)
  }
}

/** As `remoteCommand`. A command with redirected input is wrapped, if the container allows that. */
export async function execCommand(
  access: KubeconfigAccess,
  pod: Pod,
  command: readonly string[],
  streams: CommandStreams,
): Promise<number> {
  const plain = (): Promise<number> => remoteCommand(access, pod, command, streams)
  const losesVariables = pod.spec?.containers[0]?.env?.some(({ name }) => isDroppedByShell(name)) === true
  if (streams.stdin === undefined || streams.tty === true || losesVariables) return plain()
  const stdin = new PassThrough()
  const endInput = (): void => {
    streams.stdin?.unpipe(stdin)
    stdin.end()
  }
  const stderr = filtered(streams.stderr, withoutMark(endMark, statusDigits + pidDigits, endInput))
  const wrapped = [...wrapperCommand('exec'), ...command]
  try {
    return await throughGate({ ...streams, stderr }, stdin, (gated) => remoteCommand(access, pod, wrapped, gated))
  } catch (error) {
    if (!lacksShell(error)) throw error
    return plain()
  }
}

/** Attaches to a container with the wrapper `replaced`, until it ends. */
export function attachThroughGate(access: KubeconfigAccess, pod: Pod, streams: CommandStreams): Promise<number> {
  return throughGate(streams, new PassThrough(), (gated) => remoteCommand(access, pod, 'attach', gated))
}

/** Attaches to a container with the wrapper `run`. Answers the exit status only if all output has arrived. */
export async function attachToEnd(access: KubeconfigAccess, pod: Pod, streams: CommandStreams): Promise<number> {
  const complete = new AbortController()
  const marks: string[] = []
  const onMark = (digits: string): void => {
    marks.push(digits)
    if (marks.length === 2) complete.abort()
  }
  const watched = (sink: Writable | undefined): Writable =>
    filtered(sink, withoutMark(endMark, statusDigits + pidDigits, onMark))
  const stdout = watched(streams.stdout)
  const signal = AbortSignal.any([complete.signal, streams.signal ?? complete.signal])
  await attachThroughGate(access, pod, { ...streams, stdout, stderr: watched(streams.stderr), signal }).catch(
    (error: unknown) => {
      if (!streamLost.is(error)) throw error
    },
  )
  await flushed(stdout)
  const [, digits] = marks
  if (digits === undefined) throw streamLost.make({ pod: pod.metadata.name ?? '' })
  const release = ['sh', '-c', `kill ${Number(digits.slice(statusDigits))}`]
  // This ends its own container, so it may well fail. The shell would also end by itself.
  await Promise.allSettled([remoteCommand(access, pod, release, { stdout: filtered(undefined, () => nothing) })])
  return Number(digits.slice(0, statusDigits))
}
