// Logs, followed: of one container, or of all Pods of a workload together. They stay at their end while the reader is there, are kept to
// their last lines, and can be searched and saved. What a program prints is text here, whatever it is.
import { h } from 'preact'
import type { ComponentChild, JSX } from 'preact'
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { ask } from '../api.ts'
import { runsIn } from '../colours.ts'
import type { Run } from '../colours.ts'
import { followLog, logPath } from '../log-lines.ts'
import type { Line, Source } from '../log-lines.ts'
import type { Pod } from '../objects.ts'
import { attempt } from '../parts/asking.ts'
import { sharedNetworkAnnotation } from '../shared.ts'

const tailLines = 1_000
/** Longer logs lose their beginning in the page. */
const mostLines = 10_000
const drawEveryMs = 100
/** Each is a connection of its own. */
export const mostSources = 12

interface Shown extends Line {
  readonly from: string
  readonly runs: readonly Run[]
}

/** A line with its colours taken out of its text. */
export function shownOf({ time, text }: Line, from: string): Shown {
  const runs = runsIn(text)
  return { time, from, runs, text: runs.map((run) => run.text).join('') }
}

/** Plain runs that follow each other become one text, so a log without colours is a single node. */
function drawn(runs: readonly Run[]): readonly ComponentChild[] {
  const nodes: ComponentChild[] = []
  let plain = ''
  for (const { text, style } of runs) {
    if (style === '') plain += text
    else {
      nodes.push(plain, h('span', { class: style }, text))
      plain = ''
    }
  }
  return [...nodes, plain]
}

interface Followed {
  readonly lines: readonly Shown[]
  /** By source, what there is to say of it. */
  readonly states: readonly string[]
}

const nothing: Followed = { lines: [], states: [] }

/** The log of containers as it was before their last restart: read once. */
async function readPrevious(source: Source, signal: AbortSignal): Promise<readonly Shown[]> {
  const text = await (await ask(logPath(source, { previous: 'true', tailLines: String(tailLines), timestamps: 'false' }), { signal })).text()
  return text.replace(/\n$/, '').split('\n').map((line) => shownOf({ time: '', text: line }, source.pod))
}

/** `title` stands before its lines in place of the Pod's name. */
type TitledSource = Source & { readonly title?: string }

function useLogs(sources: readonly TitledSource[], isPrevious: boolean): Followed {
  const [shown, show] = useState<Followed>(nothing)
  const key = JSON.stringify([sources, isPrevious])
  useEffect(() => {
    const stop = new AbortController()
    let lines: Shown[] = []
    const states = new Map<string, string>()
    let timer: number | undefined
    const draw = (): void => {
      timer ??= setTimeout(() => {
        timer = undefined
        show({ lines: [...lines], states: [...new Set([...states.values()].filter((state) => state !== ''))] })
      }, drawEveryMs)
    }
    show(nothing)
    for (const source of sources) {
      const from = source.title ?? source.pod
      const tell = (state: string): void => {
        states.set(from, state)
        draw()
      }
      const add = (more: readonly Shown[]): void => {
        lines.push(...more)
        // Several logs arrive in turn, and belong together by their times.
        if (sources.length > 1) lines.sort((a, b) => (a.time < b.time ? -1 : a.time > b.time ? 1 : 0))
        if (lines.length > mostLines) lines = lines.slice(-mostLines)
        draw()
      }
      if (isPrevious) readPrevious(source, stop.signal).then(add, (error: unknown) => { if (!stop.signal.aborted) tell(error instanceof Error ? error.message : String(error)) })
      else {
        const take = (more: readonly Line[]): void => add(more.map((line) => shownOf(line, from)))
        void followLog(source, tailLines, stop.signal, { tell, take })
      }
    }
    return () => {
      stop.abort()
      clearTimeout(timer)
    }
  }, [key])
  return shown
}

/** The end of a container's log: of the run that crashed, if there was one. Nothing where it has none. */
export function LastLines({ namespace, pod, container }: Source): JSX.Element | null {
  const [text, show] = useState('')
  useEffect(() => {
    const stop = new AbortController()
    const read = async (more: { readonly [name: string]: string }): Promise<string> => (await ask(logPath({ namespace, pod, container }, { tailLines: '5', timestamps: 'false', ...more }), { signal: stop.signal })).text()
    // A container that never ran has no log.
    read({ previous: 'true' }).catch(() => read({})).then(show, () => undefined)
    return () => stop.abort()
  }, [namespace, pod, container])
  return text === '' ? null : h('pre', { class: 'value log', tabIndex: 0, 'aria-label': 'The end of its log' }, drawn(runsIn(text.trimEnd())))
}

/** Saves the whole log, which may be longer than what the page keeps. */
async function save(readAll: LogTextProps['readAll'], name: string): Promise<string> {
  const texts = await readAll()
  const address = URL.createObjectURL(new Blob(texts, { type: 'text/plain' }))
  const way = document.createElement('a')
  way.href = address
  way.download = `${name}.log`
  way.click()
  setTimeout(() => URL.revokeObjectURL(address), 10_000)
  return `${name}.log is saved`
}

interface LinesProps {
  readonly sources: readonly Source[]
  readonly name: string
  readonly isPrevious: boolean
}

function Lines({ sources, name, isPrevious }: LinesProps): JSX.Element {
  const readAll = (): Promise<string[]> => Promise.all(sources.map(async (source) => (await ask(logPath(source, {}))).text()))
  return h(LogText, { ...useLogs(sources, isPrevious), name, hasOrigins: sources.length > 1, readAll })
}

interface LogTextProps extends Followed {
  readonly name: string
  /** Whether each line begins with its Pod. */
  readonly hasOrigins: boolean
  readonly readAll: () => Promise<string[]>
}

/** Lines that can be searched and saved. */
export function LogText({ lines, states, name, hasOrigins, readAll }: LogTextProps): JSX.Element {
  const [search, setSearch] = useState('')
  const [hasTimes, setTimes] = useState(false)
  const box = useRef<HTMLPreElement>(null)
  const atEnd = useRef(true)
  const wanted = search.toLowerCase()
  const found = wanted === '' ? lines : lines.filter(({ text }) => text.toLowerCase().includes(wanted))
  const text = useMemo(() => drawn(found.flatMap(({ time, from, runs }, at) => {
    const before = `${at === 0 ? '' : '\n'}${hasTimes && time !== '' ? `${time} ` : ''}${hasOrigins ? `${from}  ` : ''}`
    return [{ text: before, style: '' }, ...runs]
  })), [lines, wanted, hasTimes])
  useLayoutEffect(() => {
    if (box.current !== null && atEnd.current) box.current.scrollTop = box.current.scrollHeight
  }, [text, states])
  const scrolled = (): void => {
    if (box.current !== null) atEnd.current = box.current.scrollHeight - box.current.scrollTop - box.current.clientHeight < 40
  }
  return h('div', { class: 'page full' },
    h('div', { class: 'bar-line' },
      h('input', { type: 'search', placeholder: 'Find lines', 'aria-label': 'Find lines', value: search, onInput: (event: Event) => { if (event.target instanceof HTMLInputElement) setSearch(event.target.value) } }),
      wanted === '' ? undefined : h('span', { class: 'quiet', role: 'status' }, `${found.length} of ${lines.length} lines`),
      h('label', null, h('input', { type: 'checkbox', checked: hasTimes, onChange: () => setTimes(!hasTimes) }), ' times'),
      h('button', { class: 'small', onClick: () => attempt(() => save(readAll, name)) }, 'Save')),
    h('pre', { class: 'text log', ref: box, onScroll: scrolled, tabIndex: 0, role: 'log', 'aria-label': `Log of ${name}` }, text, states.length === 0 ? undefined : h('span', { class: 'quiet' }, `\n${states.join('\n')}`)))
}

export function Log({ pod }: { readonly pod: Pod }): JSX.Element {
  const containers = [...pod.spec?.containers ?? [], ...pod.spec?.initContainers ?? []]
  const [container, choose] = useState(containers[0]?.name ?? '')
  const [isPrevious, setPrevious] = useState(false)
  const { namespace = '', name } = pod.metadata
  return h('div', { class: 'page full' },
    h('div', { class: 'bar-line' },
      h('label', null, 'Container ', h('select', { value: container, onChange: (event: Event) => { if (event.target instanceof HTMLSelectElement) choose(event.target.value) } }, containers.map((one) => h('option', { key: one.name, value: one.name }, one.name)))),
      h('label', null, h('input', { type: 'checkbox', checked: isPrevious, onChange: () => setPrevious(!isPrevious) }), ' before the last restart')),
    h(Lines, { sources: [{ namespace, pod: name, container }], name: containers.length > 1 ? `${name}-${container}` : name, isPrevious }))
}

/** The logs of several Pods in one, each line with the Pod that wrote it. */
export function LogTogether({ pods, name }: { readonly pods: readonly Pod[]; readonly name: string }): JSX.Element {
  const all = pods.flatMap(({ metadata: { namespace = '', name: pod, annotations }, spec }) => {
    const names = spec?.containers.map((container) => container.name) ?? []
    if (annotations?.[sharedNetworkAnnotation] === undefined) return [{ namespace, pod, container: names[0] ?? '' }]
    return names.map((container) => ({ namespace, pod, container, title: container }))
  })
  const sources = all.slice(0, mostSources)
  return h('div', { class: 'page full' },
    all.length > mostSources ? h('p', { class: 'quiet' }, `The first ${mostSources} of ${all.length} Pods.`) : null,
    h(Lines, { sources, name, isPrevious: false }))
}
