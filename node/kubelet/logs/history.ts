// Answers a request for log history with the lines of this node, archived or not, in the order of time. A log is opened
// only when its first line is due, so thousands of short Pods need few open files.
import { createReadStream } from 'node:fs'
import { basename, join } from 'node:path'
import { createGunzip } from 'node:zlib'
import { messageOf } from '../../base/errors.ts'
import { stringIn } from '../../objects/access.ts'
import { allPods, encodeEntries, type KubeletEntry, type PodLine } from '../../objects/logs/history.ts'
import { type LogLine, logTime, mergedByTime, parseLogTime, textLines } from '../../objects/logs/lines.ts'
import { type HistoryQuery, parseHistoryQuery } from '../../objects/logs/query.ts'
import { serviceLabel } from '../../objects/pods/projects.ts'
import { matchesLabels } from '../../objects/selector.ts'
import { failureCode } from '../../platform/failures.ts'
import { kubeletRefused } from '../errors.ts'
import { logLineBytes } from '../limits.ts'
import { type ArchivedLog, containerAt, keyOf } from './archive.ts'
import { parseLogLine } from './format.ts'
import { InstanceLog, instancesIn, type TimeSpan } from './instance.ts'
import type { LogKeeper } from './keeper.ts'
import { parseRecord, type PodRecord } from './record.ts'

interface Reading extends HistoryQuery {
  readonly keeper: LogKeeper
  readonly namespace: string
  readonly namespaceUids: readonly string[]
  readonly pod: string
  readonly signal: AbortSignal
  /** Why logs could not be read. */
  readonly failures: Set<string>
}

/** The log of one container instance. */
interface Source extends TimeSpan {
  readonly lines: () => AsyncGenerator<PodLine>
}

interface CurrentLog extends TimeSpan {
  readonly record: PodRecord
  readonly logPath: string
}

/** Scheduled Jobs end with a number, and those that the dashboard starts with `by-hand` and a suffix. */
const cronJobOf = ({ labels }: PodRecord): string | undefined =>
  /^(.+?)-(\d+|by-hand-\w+)$/.exec(stringIn(labels, 'job-name'))?.[1]

function isWanted(reading: Reading, record: PodRecord, container: string): boolean {
  // Each service of a shared Pod is found as if it had a Pod of its own.
  const isService = record.services?.includes(container) === true
  const labels = isService ? { ...record.labels, [serviceLabel]: container } : record.labels
  return (
    record.namespace === reading.namespace &&
    reading.namespaceUids.includes(record.namespaceUid) &&
    (reading.pod === allPods || reading.pod === record.name) &&
    container === (reading.container ?? (isService ? container : record.firstContainer)) &&
    (reading.cronJob === undefined || reading.cronJob === cronJobOf(record)) &&
    matchesLabels(reading.selector, labels)
  )
}

/** Joins the parts into which the runtime splits long lines, and drops lines that are too early. */
async function* podLines(
  { sinceMs, signal }: Reading,
  { name: pod, uid, services }: PodRecord,
  container: string,
  batches: AsyncIterable<readonly string[]>,
): AsyncGenerator<PodLine> {
  const since = logTime(sinceMs)
  const origin = { pod, uid, ...(services?.includes(container) === true ? { service: container } : {}) }
  const unfinished = new Map<string, PodLine>()
  for await (const batch of batches) {
    signal.throwIfAborted()
    for (const part of batch.map(parseLogLine)) {
      const time = parseLogTime(part?.time ?? '')
      if (part === undefined || time === undefined || time < since) continue
      const start = unfinished.get(part.stream)
      const line = { time: start?.time ?? time, ...origin, text: (start?.text ?? '') + part.text }
      unfinished.delete(part.stream)
      if (part.partial && line.text.length < logLineBytes) unfinished.set(part.stream, line)
      else yield line
    }
  }
  yield* unfinished.values()
}

async function* archivedLines(reading: Reading, log: ArchivedLog): AsyncGenerator<PodLine> {
  const file = createReadStream(join(reading.keeper.archive.directory, log.file))
  const content = file.pipe(createGunzip())
  file.on('error', (error) => content.destroy(error))
  const batches = textLines(content)
  try {
    const [header = '', ...firstBatch] = (await batches.next()).value ?? []
    async function* body(): AsyncGenerator<readonly string[]> {
      yield firstBatch
      yield* batches
    }
    const record = parseRecord(header)
    if (record === undefined) reading.failures.add('its header is damaged')
    else if (isWanted(reading, record, log.container)) yield* podLines(reading, record, log.container, body())
  } finally {
    await batches.return(undefined)
    file.destroy()
  }
}

async function* currentLines(reading: Reading, record: PodRecord, logPath: string): AsyncGenerator<PodLine> {
  const { sinceMs, tailLines = Infinity } = reading
  // A tail needs only the end of a log. A line takes less than twice its limit there, and two may be cut at the start.
  const maxBytes = (tailLines + 2) * 2 * logLineBytes
  const log = await InstanceLog.open(logPath)
  try {
    yield* podLines(reading, record, containerAt(logPath), textLines(log.bytes({ sinceMs, maxBytes })))
  } finally {
    await log.close()
  }
}

/** The logs that are still in the folders of their Pods. */
async function currentLogs(reading: Reading): Promise<readonly CurrentLog[]> {
  const logs: CurrentLog[] = []
  for (const folder of await reading.keeper.folders()) {
    if (!basename(folder).startsWith(`${reading.namespace}_`)) continue
    const record = await reading.keeper.record(folder)
    if (record === undefined) continue
    for (const logPath of await instancesIn(folder)) {
      if (!isWanted(reading, record, containerAt(logPath))) continue
      const log = await InstanceLog.open(logPath)
      const span = await log.span().finally(() => log.close())
      if (span !== undefined) logs.push({ ...span, record, logPath })
    }
  }
  return logs
}

/** Logs move to the archive at any time: each must be found, and only once. */
async function findSources(reading: Reading): Promise<readonly Source[]> {
  const { archive } = reading.keeper
  const current = await currentLogs(reading)
  const namespaceKeys = reading.namespaceUids.map(keyOf)
  const archived = (await archive.list()).filter(({ namespaceKey }) => namespaceKeys.includes(namespaceKey))
  const sources: Source[] = archived.map((log) => ({ ...log, lines: () => archivedLines(reading, log) }))
  for (const { record, logPath, ...span } of current) {
    const instanceKey = keyOf(logPath)
    const isCopy = (log: ArchivedLog): boolean => log.instanceKey === instanceKey && log.lastMs >= span.lastMs
    async function* lines(): AsyncGenerator<PodLine> {
      const copy = (await archive.list()).find(isCopy)
      yield* copy === undefined ? currentLines(reading, record, logPath) : archivedLines(reading, copy)
    }
    if (!archived.some(isCopy)) sources.push({ ...span, lines })
  }
  return sources.filter(({ lastMs }) => lastMs >= reading.sinceMs)
}

/** Reads the log twice, so that a long tail takes no memory. */
async function* tailOf(source: Source, tailLines: number): AsyncGenerator<PodLine> {
  let remaining = 0
  for await (const _ of source.lines()) remaining++
  for await (const line of source.lines()) {
    if (remaining === 0) return
    if (remaining <= tailLines) yield line
    remaining--
  }
}

/** Begins with a placeholder, which keeps the log closed until the merge has reached its time. */
async function* whenDue(reading: Reading, source: Source): AsyncGenerator<PodLine | Pick<LogLine, 'time'>> {
  yield { time: logTime(source.firstMs) }
  try {
    yield* reading.tailLines === undefined ? source.lines() : tailOf(source, reading.tailLines)
  } catch (error) {
    const cause = failureCode(error) ?? messageOf(error)
    // Retention may have removed the file since it was listed.
    if (cause !== 'ENOENT') reading.failures.add(cause)
  }
}

async function* entries(reading: Reading): AsyncGenerator<KubeletEntry> {
  const { restriction } = await reading.keeper.limits()
  if (restriction !== undefined) yield { warning: restriction }
  const sources = await findSources(reading)
  for await (const line of mergedByTime(sources.map((source) => whenDue(reading, source)))) {
    if (reading.signal.aborted || line.time >= reading.until) break
    if ('text' in line) yield line
  }
  for (const failure of reading.failures) yield { warning: `a log file cannot be read: ${failure}` }
}

/** The body of the response. Throws kubeletRefused if the query is invalid. */
export function readHistory(keeper: LogKeeper, query: URLSearchParams, signal: AbortSignal): AsyncIterable<Uint8Array> {
  const parsed = parseHistoryQuery(query)
  if (!parsed.ok) throw kubeletRefused.make({ httpStatus: 400, reason: parsed.message })
  const scope = {
    namespace: query.get('namespace') ?? '',
    namespaceUids: query.getAll('namespaceUid'),
    pod: query.get('pod') ?? allPods,
  }
  return encodeEntries(entries({ ...parsed.value, ...scope, keeper, signal, failures: new Set() }))
}
