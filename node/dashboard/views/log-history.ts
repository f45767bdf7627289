// The log history of a workload or a Pod, one page at a time from a chosen moment on. It includes Pods that are gone.
import { h, type JSX } from 'preact'
import { useEffect, useMemo, useState } from 'preact/hooks'
import type { HistoryEntry, HistoryLine } from '../../objects/logs/history.ts'
import { ask, clusterNow } from '../api.ts'
import { kinds, pathOf } from '../objects.ts'
import { LogText, shownOf } from './log.ts'

/** Whose history is shown. */
export interface LogHistoryProps {
  readonly namespace: string
  readonly name: string
  /** The parameters that select the Pods of a workload. Without them, `name` is that of a Pod. */
  readonly selection?: { readonly [parameter: string]: string }
}

interface Page {
  readonly lines: readonly HistoryLine[]
  readonly states: readonly string[]
  /** The time at which the next page begins. */
  readonly next?: string
}

const pageLines = 10_000
const defaultAgeMs = 12 * 3_600_000

const originOf = ({ pod, service = pod, node, guest }: HistoryLine): string =>
  guest === true ? `${service} (guest ${node})` : service

async function readPage(path: string, maxLines: number, signal: AbortSignal | null): Promise<Page> {
  const reader = (await ask(path, { signal })).body?.pipeThrough(new TextDecoderStream()).getReader()
  const lines: HistoryLine[] = []
  const states: string[] = []
  let rest = ''
  for (let part = await reader?.read(); part?.done === false; part = await reader?.read()) {
    const texts = (rest + part.value).split('\n')
    rest = texts.pop() ?? ''
    for (const entry of texts.map((text): HistoryEntry => JSON.parse(text))) {
      if ('warning' in entry) states.push(`Warning: ${entry.warning}`)
      else lines.push(entry)
    }
    const next = lines[maxLines]?.time
    if (next !== undefined) {
      await reader?.cancel()
      return { lines: lines.slice(0, maxLines), states, next }
    }
  }
  return { lines, states: lines.length > 0 ? states : ['There are no lines since then.', ...states] }
}

/** A time as the input field takes it: in the browser's time zone. */
function localTime(time: string): string {
  const date = new Date(time)
  return new Date(date.getTime() - date.getTimezoneOffset() * 60_000).toISOString().slice(0, 16)
}

/** Begins with the last 12 hours. */
export function LogHistory({ namespace, name, selection }: LogHistoryProps): JSX.Element {
  const [sinceTime, setSince] = useState(new Date(clusterNow() - defaultAgeMs).toISOString())
  const [{ lines, states, next }, show] = useState<Page>({ lines: [], states: [] })
  const query = new URLSearchParams({ ...selection, history: 'true', sinceTime })
  const path = `${pathOf(kinds.pods, namespace, selection === undefined ? name : '-', 'log')}?${query.toString()}`
  useEffect(() => {
    const stop = new AbortController()
    show({ lines: [], states: ['Loading …'] })
    readPage(path, pageLines, stop.signal).then(show, (error: unknown) => {
      if (!stop.signal.aborted) show({ lines: [], states: [error instanceof Error ? error.message : String(error)] })
    })
    return () => stop.abort()
  }, [path])

  const onChange = ({ target }: Event): void => {
    const ms = target instanceof HTMLInputElement ? Date.parse(target.value) : Number.NaN
    if (ms > 0) setSince(new Date(ms).toISOString())
  }
  const readAll = async (): Promise<string[]> => {
    const all = await readPage(path, Infinity, null)
    return all.lines.map((line) => `${line.time} ${originOf(line)} ${line.text}\n`)
  }
  const since = h(
    'label',
    null,
    'Since ',
    h('input', { type: 'datetime-local', value: localTime(sinceTime), onChange }),
  )
  const later = next && h('button', { class: 'small', onClick: () => setSince(next) }, 'Later lines')
  const shown = useMemo(() => lines.map((line) => shownOf(line, originOf(line))), [lines])
  return h(
    'div',
    { class: 'page full' },
    h('div', { class: 'bar-line' }, since, later),
    h(LogText, { name, lines: shown, states, hasOrigins: true, readAll }),
  )
}
