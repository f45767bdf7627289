// All objects of one path, live: a list, then a watch from its version on, and again from the list when the watch is lost. Who
// shows it subscribes; the watch ends some seconds after the last has left. Changes are told in bundles, a few times a second.
// They come whole, or as the rows that the server makes for kubectl, which it does for every kind.
import { useLayoutEffect, useReducer } from 'preact/hooks'
import { BackOff } from './shared.ts'
import { ask, read, Refused } from './api.ts'
import type { Item } from './objects.ts'

/** Changes within this time are shown together. */
const bundleMs = 150
/** Pages look through a whole collection when they are drawn, so a large one waits longer: 30,000 objects 3 s. */
const bundleMsEach = 0.1
/** A collection nobody shows stays live this long, since people go back and forth. */
const lingerMs = 10_000
const retryLimits = { firstMs: 500, maxMs: 8_000 }

interface List {
  readonly metadata: { readonly resourceVersion: string }
  readonly items?: readonly Item[]
}

interface WatchEvent {
  readonly type: 'ADDED' | 'MODIFIED' | 'DELETED' | 'BOOKMARK' | 'ERROR'
  readonly object: Item
}

export interface TableColumn {
  readonly name: string
  readonly type: string
  readonly description?: string
  /** 0 is always shown, others where there is room. */
  readonly priority: number
}

/** One object as the server's table has it. */
export interface TableRow extends Item {
  readonly cells: readonly unknown[]
  readonly columns: readonly TableColumn[]
}

interface TableAnswer {
  readonly columnDefinitions?: readonly TableColumn[] | null
  readonly rows?: readonly { readonly cells: readonly unknown[]; readonly object: Item }[] | null
}

/** How objects are asked for, and found in an answer. */
interface Form {
  readonly accept: string
  readonly itemsOf: (answer: unknown) => readonly Item[]
}

const wholeForm = (): Form => ({ accept: 'application/json', itemsOf: (answer) => (answer as List).items ?? [answer as Item] })

/** Columns come with the list, and not with each change. */
function tableForm(): Form {
  let columns: readonly TableColumn[] = []
  return {
    accept: 'application/json;as=Table;v=v1;g=meta.k8s.io',
    itemsOf: (answer) => {
      const { columnDefinitions, rows } = answer as TableAnswer
      if (columnDefinitions != null && columnDefinitions.length > 0) columns = columnDefinitions
      return (rows ?? []).map(({ cells, object }): TableRow => ({ ...object, cells, columns }))
    },
  }
}

export class Collection<T extends Item> {
  readonly #path: string
  readonly #form: Form
  readonly #items = new Map<string, T>()
  readonly #listeners = new Set<() => void>()
  #sorted: readonly T[] | undefined
  #stop: AbortController | undefined
  #bundle: number | undefined
  #linger: number | undefined
  /** The first list has come. */
  loaded = false
  /** Why it is not live, in the server's words; empty while it is. */
  trouble = ''
  /** The server does not know this kind, or the user may not read it. */
  refused: Refused | undefined

  constructor(path: string, form: Form) {
    this.#path = path
    this.#form = form
  }

  /** By namespace and name; the same array until something changes. */
  get items(): readonly T[] {
    return this.#sorted ??= [...this.#items.values()].sort((a, b) => order(a, b))
  }

  subscribe(listener: () => void): () => void {
    this.#listeners.add(listener)
    clearTimeout(this.#linger)
    if (this.#stop === undefined) void this.#run(this.#stop = new AbortController())
    return () => {
      this.#listeners.delete(listener)
      if (this.#listeners.size === 0) this.#linger = setTimeout(() => this.close(), lingerMs)
    }
  }

  close(): void {
    this.#stop?.abort()
    this.#stop = undefined
  }

  /** Reads everything anew, over a new connection. */
  reopen(): void {
    if (this.#stop === undefined) return
    this.#stop.abort()
    void this.#run(this.#stop = new AbortController())
  }

  async #run({ signal }: AbortController): Promise<void> {
    const backOff = new BackOff({ jitter: Math.random }, retryLimits)
    while (!signal.aborted) {
      try {
        const version = await this.#list(signal)
        await this.#watch(version, signal, () => backOff.reset())
      } catch (error) {
        if (signal.aborted) return
        if (error instanceof Refused && [401, 403, 404].includes(error.code)) {
          this.refused = error
          this.loaded = true
          this.#stop = undefined
          this.#tell()
          return
        }
        this.trouble = error instanceof Refused ? error.message : 'no node answers at this address'
        this.#tell()
        await new Promise((resolve) => setTimeout(resolve, backOff.nextMs(error)))
      }
    }
  }

  async #list(signal: AbortSignal): Promise<string> {
    const list = await read<List>(this.#path, signal, this.#form.accept)
    this.#items.clear()
    for (const item of this.#form.itemsOf(list)) this.#items.set(item.metadata.uid, item as T)
    this.loaded = true
    this.trouble = ''
    this.refused = undefined
    this.#tell()
    return list.metadata.resourceVersion
  }

  /** Ends when the server ends the watch. */
  async #watch(version: string, signal: AbortSignal, accepted: () => void): Promise<void> {
    const mark = this.#path.includes('?') ? '&' : '?'
    const answer = await ask(`${this.#path}${mark}watch=true&allowWatchBookmarks=true&resourceVersion=${version}`, { signal, headers: { accept: this.#form.accept } })
    accepted()
    if (answer.body === null) return
    const reader = answer.body.pipeThrough(new TextDecoderStream()).getReader()
    let rest = ''
    for (let part = await reader.read(); !part.done; part = await reader.read()) {
      const lines = (rest + part.value).split('\n')
      rest = lines.pop() ?? ''
      for (const line of lines) if (line !== '' && !this.#take(JSON.parse(line) as WatchEvent)) return
    }
  }

  /** False when the watch must begin anew. */
  #take({ type, object }: WatchEvent): boolean {
    if (type === 'ERROR') return false
    if (type === 'BOOKMARK') return true
    for (const item of this.#form.itemsOf(object)) {
      if (type === 'DELETED') this.#items.delete(item.metadata.uid)
      else this.#items.set(item.metadata.uid, item as T)
    }
    this.#tell(Math.max(bundleMs, this.#items.size * bundleMsEach))
    return true
  }

  #tell(waitMs = bundleMs): void {
    this.#sorted = undefined
    this.#bundle ??= setTimeout(() => {
      this.#bundle = undefined
      for (const listener of [...this.#listeners]) listener()
    }, waitMs)
  }
}

function order(a: Item, b: Item): number {
  const [first, second] = [a.metadata.namespace ?? '', b.metadata.namespace ?? '']
  if (first !== second) return first < second ? -1 : 1
  return a.metadata.name < b.metadata.name ? -1 : a.metadata.name > b.metadata.name ? 1 : 0
}

const known = new Map<string, Collection<Item>>()

/** The collection of a path, made when first asked for. */
function collection<T extends Item>(path: string, asTable: boolean): Collection<T> {
  const key = asTable ? `table ${path}` : path
  const found = known.get(key) ?? new Collection<Item>(path, asTable ? tableForm() : wholeForm())
  known.set(key, found)
  return found as Collection<T>
}

/** The same for who is no component, and subscribes by itself. */
export const wholeCollection = <T extends Item>(path: string): Collection<T> => collection<T>(path, false)

/** Forgets everything, for another user. */
export function closeCollections(): void {
  for (const one of known.values()) one.close()
  known.clear()
}

/** For when the peer was silent: watches over connections from before may never hear of it. */
export function reopenCollections(): void {
  for (const one of known.values()) one.reopen()
}

function useLive<T extends Item>(path: string, asTable: boolean): Collection<T> {
  const [, redraw] = useReducer((count: number) => count + 1, 0)
  const found = collection<T>(path, asTable)
  useLayoutEffect(() => found.subscribe(() => redraw(undefined)), [found])
  return found
}

/** The live collection of a path; the component is drawn again when it changes. */
export const useCollection = <T extends Item>(path: string): Collection<T> => useLive<T>(path, false)

/** The same as the rows of the server's table. */
export const useTable = (path: string): Collection<TableRow> => useLive<TableRow>(path, true)
