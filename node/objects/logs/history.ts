// The format in which kubelets and the API server send log history: one JSON object on each line, in the order of time.
// docs/logs.md describes the request.
import { objectIn, stringIn } from '../access.ts'
import type { Json, JsonObject } from '../json.ts'
import { isObject } from '../encoding.ts'
import { kindOf } from '../returning/as-new.ts'
import { type LogLine, textLines } from './lines.ts'

/** Stands for all Pods of a namespace in the path of `pods/log`. No Pod can have this name. */
export const allPods = '-'

/** Older servers ignore the parameter `history`, and answer with plain text. */
export const historyContentType = 'application/x-ndjson'

/** On a namespace that `shoal undo` has recreated: the UIDs that it had before, separated by commas. */
const formerUidsAnnotation = 'shoal.dev/former-uids'
/** Of more former UIDs only the newest count. */
const maxFormerUids = 10

/** The UIDs in that annotation, newest first. */
export function formerUidsOf(namespace: JsonObject): readonly string[] {
  const uids = stringIn(namespace, 'metadata', 'annotations', formerUidsAnnotation).match(/[\w-]{1,64}/g) ?? []
  return uids.slice(0, maxFormerUids)
}

/** Adds a UID to that annotation. Objects of other kinds are returned unchanged. */
export function withFormerUid(object: JsonObject, uid: string): JsonObject {
  if (kindOf(object) !== '/Namespace') return object
  const metadata = objectIn(object, 'metadata')
  const uids = [uid, ...formerUidsOf(object)].join(',')
  const annotations = { ...objectIn(metadata, 'annotations'), [formerUidsAnnotation]: uids }
  return { ...object, metadata: { ...metadata, annotations } }
}

/** Enough for the longest text that a kubelet sends, even if every character is escaped. */
const maxEntryLength = 4 * 1024 * 1024
const chunkLength = 64 * 1024

/** A line as a kubelet sends it. */
export interface PodLine extends LogLine {
  readonly pod: string
  readonly uid: string
  /** Only in a Pod that several services share: the one that wrote it. */
  readonly service?: string
}

/** A line as the API server sends it. The server adds the origin itself, so a node cannot forge it. */
export interface HistoryLine extends PodLine {
  readonly node: string
  readonly guest?: true
}

/** Says that lines of a node are missing. */
export interface HistoryWarning {
  readonly node: string
  /** Warnings with `Unsupported` come before the first line. */
  readonly reason: 'Unreachable' | 'Unsupported' | 'Incomplete'
  readonly warning: string
}

/** What the API server sends. */
export type HistoryEntry = HistoryLine | HistoryWarning

/** What a kubelet sends. */
export type KubeletEntry = PodLine | Pick<HistoryWarning, 'warning'>

/** The JSON texts of the entries in a response. */
export async function* entryTexts(body: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  for await (const lines of textLines(body, maxEntryLength)) yield* lines
}

/** The object in a text; undefined if it is not one. */
export function parseObject(text: string): JsonObject | undefined {
  try {
    const value: Json = JSON.parse(text)
    return isObject(value) ? value : undefined
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error
    return undefined
  }
}

/** The body of a response. Lines are gathered into chunks, and warnings are sent at once. */
export async function* encodeEntries(entries: AsyncIterable<KubeletEntry>): AsyncGenerator<Uint8Array> {
  const encoder = new TextEncoder()
  let chunk = ''
  for await (const entry of entries) {
    chunk += `${JSON.stringify(entry)}\n`
    if (chunk.length < chunkLength && !('warning' in entry)) continue
    yield encoder.encode(chunk)
    chunk = ''
  }
  if (chunk !== '') yield encoder.encode(chunk)
}
