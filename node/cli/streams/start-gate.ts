// Holds the command of a new container back until the client is attached. Kubernetes can attach only to a container that
// runs already, so early output would be lost, and the log neither keeps binary data nor separates the two outputs.
//
// A shell answers each empty line with ENQ. After the first one the client sends `go`, and the shell answers with ACK
// and becomes the command.
import { PassThrough, Writable } from 'node:stream'
import type { CommandStreams } from './remote-command.ts'

const probeEveryMs = 200
// As process 1 the shell would ignore SIGTERM.
const script = `trap 'exit 143' TERM
while read -r shoal_gate; do
  if [ "$shoal_gate" = go ]; then printf '\\006' >&2; exec "$@"; fi
  printf '\\005' >&2
done
exit 125`
const probeAnswer = 0x05
const startMark = 0x06

/** Goes before the command. */
export const gateCommand: readonly string[] = ['sh', '-c', script, 'sh']

/** Runs `attach` with streams that open the gate first, and hide that exchange. */
export async function throughGate(
  streams: CommandStreams,
  attach: (streams: CommandStreams) => Promise<unknown>,
): Promise<void> {
  const channel = streams.tty === true ? 'stdout' : 'stderr'
  const sink = streams[channel]
  const stdin = new PassThrough()
  let stage: 'probing' | 'opening' | 'open' = 'probing'
  const probe = (): void => void (stage === 'probing' && stdin.write('\n'))
  const afterGate = (bytes: Buffer): Buffer => {
    if (stage === 'open') return bytes
    if (stage === 'probing' && bytes.includes(probeAnswer)) {
      stage = 'opening'
      stdin.write('go\n')
    }
    const at = bytes.indexOf(startMark)
    if (at < 0) return Buffer.alloc(0)
    stage = 'open'
    if (streams.stdin !== undefined) streams.stdin.pipe(stdin)
    // With a terminal, the end of the input would detach.
    else if (streams.tty !== true) stdin.end()
    return bytes.subarray(at + 1)
  }
  const output = new Writable({
    write: (bytes: Buffer, _encoding, done) => {
      const rest = afterGate(bytes)
      if (sink === undefined) done()
      else sink.write(rest, () => done())
    },
  })
  const timer = setInterval(probe, probeEveryMs)
  probe()
  try {
    await attach({ ...streams, stdin, [channel]: output })
  } finally {
    clearInterval(timer)
    streams.stdin?.unpipe(stdin)
  }
}
