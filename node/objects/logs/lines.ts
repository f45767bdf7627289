// Reads a container's log as lines with their times, and merges the logs of several containers.

/** A longer line is passed on in pieces. */
const maxLineLength = 1024 * 1024

/** One line, without its line break. */
export interface LogLine {
  /** In UTC with nine decimals, so that times can be compared as text. */
  readonly time: string
  readonly text: string
}

/** A time in the form of `LogLine`. */
export const logTime = (ms: number): string => new Date(ms).toISOString().replace('Z', '000000Z')

/** An RFC 3339 time in the form of `LogLine`; undefined if it is none. */
export function parseLogTime(text: string): string | undefined {
  const [, seconds = '', fraction = '', zone = ''] =
    /^(\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)(?:\.(\d{1,9}))?(Z|[+-][\d:]{5})$/.exec(text) ?? []
  const ms = Date.parse(`${seconds}${zone}`)
  if (Number.isNaN(ms)) return undefined
  const utcSeconds = zone === 'Z' ? seconds : logTime(ms).replace(/\..*/, '')
  const hasFourDigitYear = utcSeconds.length === seconds.length
  if (!hasFourDigitYear) return undefined
  return `${utcSeconds}.${fraction.padEnd(9, '0')}Z`
}

function parseLine(line: string, lastTime: string): LogLine {
  const space = line.indexOf(' ')
  const time = space < 0 ? undefined : parseLogTime(line.slice(0, space))
  return time === undefined ? { time: lastTime, text: line } : { time, text: line.slice(space + 1) }
}

/** The lines of a text, in batches as they arrive. No batch is empty. */
export async function* textLines(
  body: AsyncIterable<Uint8Array>,
  maxLength = maxLineLength,
): AsyncGenerator<readonly string[], undefined> {
  const decoder = new TextDecoder()
  let rest = ''
  for await (const chunk of body) {
    const lines = decoder.decode(chunk, { stream: true }).split('\n')
    lines[0] = rest + lines[0]
    rest = (lines.at(-1) ?? '').length > maxLength ? '' : (lines.pop() ?? '')
    if (lines.length > 0) yield lines
  }
  rest += decoder.decode()
  if (rest !== '') yield [rest]
}

/** The lines of a log that was requested with timestamps. */
export async function* logLines(body: AsyncIterable<Uint8Array>): AsyncGenerator<LogLine> {
  let last: LogLine = { time: logTime(0), text: '' }
  for await (const lines of textLines(body)) {
    for (const line of lines) {
      last = parseLine(line, last.time)
      yield last
    }
  }
}

/** All lines in the order of their times. It holds one line of each log at a time, and closes the logs when it ends. */
export async function* mergedByTime<Line extends Pick<LogLine, 'time'>>(
  logs: readonly AsyncIterator<Line>[],
): AsyncGenerator<Line> {
  try {
    const firsts = await Promise.all(logs.map(async (log) => ({ log, next: await log.next() })))
    // The earliest is last, so logs that begin much later are never compared.
    const heads = firsts
      .flatMap(({ log, next }) => (next.done === true ? [] : [{ log, line: next.value }]))
      .toSorted((a, b) => Number(a.line.time > b.line.time) - Number(a.line.time < b.line.time))
      .toReversed()
    for (let head = heads.pop(); head !== undefined; head = heads.pop()) {
      yield head.line
      const next = await head.log.next()
      if (next.done === true) continue
      const place = heads.findLastIndex(({ line }) => line.time >= next.value.time) + 1
      heads.splice(place, 0, { log: head.log, line: next.value })
    }
  } finally {
    for (const log of logs) await log.return?.()
  }
}
