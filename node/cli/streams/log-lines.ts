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

function parseLine(line: string, lastTime: string): LogLine {
  const [prefix = '', seconds = '', fraction = '', zone = ''] =
    /^([\d-]{10}T[\d:]{8})(?:\.(\d{1,9}))?(Z|[+-][\d:]{5}) /.exec(line) ?? []
  const ms = Date.parse(`${seconds}${zone}`)
  if (Number.isNaN(ms)) return { time: lastTime, text: line }
  return { time: logTime(ms).replace(/\d+Z$/, `${fraction.padEnd(9, '0')}Z`), text: line.slice(prefix.length) }
}

/** The lines of a log that was requested with timestamps. */
export async function* logLines(body: AsyncIterable<Uint8Array>): AsyncGenerator<LogLine> {
  const decoder = new TextDecoder()
  let rest = ''
  let last: LogLine = { time: logTime(0), text: '' }
  for await (const chunk of body) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n')
    rest = (lines.at(-1) ?? '').length > maxLineLength ? '' : (lines.pop() ?? '')
    for (const line of lines) {
      last = parseLine(line, last.time)
      yield last
    }
  }
  if (rest !== '') yield parseLine(rest, last.time)
}

/** All lines in the order of their times. It holds one line of each log at a time. */
export async function* mergedByTime<Line extends LogLine>(logs: readonly AsyncIterator<Line>[]): AsyncGenerator<Line> {
  const heads = new Map<AsyncIterator<Line>, Line>()
  const advance = async (log: AsyncIterator<Line>): Promise<void> => {
    const next = await log.next()
    if (next.done === true) heads.delete(log)
    else heads.set(log, next.value)
  }
  await Promise.all(logs.map(advance))
  while (heads.size > 0) {
    const [log, line] = [...heads].reduce((first, other) => (other[1].time < first[1].time ? other : first))
    yield line
    await advance(log)
  }
}
