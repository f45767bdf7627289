// The lines of one container's log, followed: each with its time, by which the log goes on after a connection was lost,
// and no line comes twice. It ends when the Pod is gone.
import { BackOff } from './shared.ts'
import { ask, Refused } from './api.ts'
import { kinds, pathOf } from './objects.ts'

export interface Source {
  readonly namespace: string
  readonly pod: string
  readonly container: string
}

export interface Line {
  /** As the runtime wrote it, in RFC 3339 with nanoseconds: texts sort as times do. */
  readonly time: string
  readonly text: string
}

export interface LogEvents {
  readonly take: (lines: readonly Line[]) => void
  /** What there is to say of the way to the log; empty while lines may come. */
  readonly tell: (state: string) => void
}

const retryLimits = { firstMs: 1_000, maxMs: 8_000 }

/** Divides what has arrived into whole lines and the beginning of the next one. */
export function linesIn(text: string): { readonly lines: readonly Line[]; readonly rest: string } {
  const parts = text.split('\n')
  const rest = parts.pop() ?? ''
  return { rest, lines: parts.map(lineOf) }
}

function lineOf(text: string): Line {
  const at = text.indexOf(' ')
  const time = text.slice(0, Math.max(0, at))
  // What the server says by itself has no time.
  return /^\d{4}-\d\d-\d\dT/.test(time) ? { time, text: text.slice(at + 1) } : { time: '', text }
}

/** The path of a log. The API counts seconds, so a log that goes on repeats some lines. */
export function logPath({ namespace, pod, container }: Source, more: { readonly [name: string]: string }): string {
  return `${pathOf(kinds.pods, namespace, pod, 'log')}?${new URLSearchParams({ container, timestamps: 'true', ...more })}`
}

/** Follows a log until `signal` ends it. Never rejects. */
export async function followLog(
  source: Source,
  tailLines: number,
  signal: AbortSignal,
  { take, tell }: LogEvents,
): Promise<void> {
  let last = ''
  const backOff = new BackOff({ jitter: Math.random }, retryLimits)
  while (!signal.aborted) {
    let failure: unknown
    try {
      await readOnce(
        logPath(
          source,
          last === '' ? { follow: 'true', tailLines: String(tailLines) } : { follow: 'true', sinceTime: last },
        ),
        signal,
        (lines) => {
          const fresh = lines.filter(({ time }) => time === '' || time > last)
          last = fresh.findLast(({ time }) => time !== '')?.time ?? last
          backOff.reset()
          tell('')
          take(fresh)
        },
      )
      tell('The container has ended. If it starts again, its log goes on here.')
    } catch (error) {
      if (signal.aborted) return
      if (error instanceof Refused && [401, 403, 404].includes(error.code)) {
        tell(error.code === 404 ? 'This Pod is gone.' : error.message)
        return
      }
      failure = error
      tell(
        error instanceof Refused
          ? `Waiting: ${error.message}`
          : 'The connection was lost. The log goes on as soon as a node answers.',
      )
    }
    await new Promise((resolve) => setTimeout(resolve, backOff.nextMs(failure)))
  }
}

/** Reads one answer to its end and hands on whole lines. */
async function readOnce(path: string, signal: AbortSignal, take: (lines: readonly Line[]) => void): Promise<void> {
  const answer = await ask(path, { signal })
  if (answer.body === null) return
  const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader()
  let rest = ''
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    const found = linesIn(rest + part.value)
    rest = found.rest
    if (found.lines.length > 0) take(found.lines)
  }
  if (rest !== '') take([lineOf(rest)])
}
