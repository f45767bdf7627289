// Runs a command in a container, or attaches to its main process, and passes its streams on unchanged.
// Source: Kubernetes' remote command protocol, v4.channel.k8s.io.
import type { Readable, Writable } from 'node:stream'
import { containerOf } from '../../deploy/operating/services.ts'
import { objectsIn, stringIn } from '../../objects/access.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import type { JsonObject } from '../../objects/json.ts'
import type { KubeconfigAccess } from '../kubeconfig.ts'
import { plainLine } from '../pod-words.ts'
import { Channels } from './channels.ts'
import { openSpdy } from './dial.ts'
import { commandNotStarted, streamLost } from './errors.ts'

/** If a command leaves more input than this unread, the runtime ends its outputs and never sends a status. */
const pipeBytes = 64 * 1024
const statusWaitMs = 30_000

/** The local ends of a command. The outputs are not ended. */
export interface CommandStreams {
  readonly stdin?: Readable | undefined
  readonly stdout?: Writable | undefined
  readonly stderr?: Writable | undefined
  /** The command gets a terminal of the size of this process's, and writes everything to `stdout`. */
  readonly tty?: boolean
  readonly signal?: AbortSignal | undefined
}

/** The cause in a message of the container runtime, without the layers that it passed. */
export const runtimeCause = (message: string): string =>
  plainLine(message.replace(/^.*unable to start container process: /s, '').replace(/: unknown$/, ''))

function exitStatusOf(status: JsonObject, pod: string): number {
  if (stringIn(status, 'status') === 'Success') return 0
  const exit = objectsIn(status, 'details', 'causes').find((cause) => stringIn(cause, 'reason') === 'ExitCode')
  if (exit === undefined) throw commandNotStarted.make({ pod, reason: runtimeCause(stringIn(status, 'message')) })
  return Number(stringIn(exit, 'message'))
}

/** Passes on every key and the window's size. Answers how to give the terminal back. */
function shareTerminal(sizes: Writable, hasInput: boolean): () => void {
  const { stdin, stdout } = process
  const resize = (): void => void sizes.write(JSON.stringify({ Width: stdout.columns, Height: stdout.rows }))
  const isRaw = hasInput && stdin.isTTY
  resize()
  stdout.on('resize', resize)
  if (isRaw) stdin.setRawMode(true)
  return () => {
    stdout.off('resize', resize)
    if (isRaw) stdin.setRawMode(false)
  }
}

/** Answers the exit status, which is always 0 for `attach`. Throws what errors.ts declares, and failures of `stdin`. */
export async function remoteCommand(
  access: KubeconfigAccess,
  pod: Pod,
  command: readonly string[] | 'attach',
  streams: CommandStreams,
): Promise<number> {
  const { stdin, stdout, tty = false, signal } = streams
  const outputs = Object.entries({ stdout, stderr: tty ? undefined : streams.stderr })
  const query = new URLSearchParams({
    container: containerOf(pod),
    stdin: String(stdin !== undefined),
    tty: String(tty),
  })
  for (const [name, sink] of outputs) query.set(name, String(sink !== undefined))
  if (command !== 'attach') for (const word of command) query.append('command', word)
  const subresource = command === 'attach' ? 'attach' : 'exec'
  const socket = await openSpdy({ access, pod, subresource, query, signal }, 'v4.channel.k8s.io')
  const channels = new Channels(socket)

  const status: Buffer[] = []
  const close = (): void => channels.close()
  // The status is written after all output.
  channels.open({ streamtype: 'error' }, { onData: (bytes) => status.push(bytes), onEnd: close })
  let openOutputs = outputs.filter(([, sink]) => sink !== undefined).length
  const onEnd = (): void => {
    if (--openOutputs === 0 && socket.bytesWritten > pipeBytes) socket.setTimeout(statusWaitMs, close)
  }
  const input = stdin && channels.open({ streamtype: 'stdin' })
  for (const [streamtype, sink] of outputs) if (sink !== undefined) channels.open({ streamtype }, { sink, onEnd })
  const restoreTerminal = tty ? shareTerminal(channels.open({ streamtype: 'resize' }), stdin !== undefined) : undefined
  if (input !== undefined) stdin?.on('error', close).pipe(input)
  signal?.addEventListener('abort', close)

  await channels.closed
  stdin?.unpipe(input)
  restoreTerminal?.()
  if (stdin?.errored) throw stdin.errored
  const name = pod.metadata.name ?? ''
  const text = Buffer.concat(status).toString()
  if (text === '') throw streamLost.make({ pod: name })
  return exitStatusOf(JSON.parse(text), name)
}
