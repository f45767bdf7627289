// Finds keys that a JSON text gives twice in one object. JSON.parse keeps the last one silently; the reference server
// reports them in strict mode, so the text itself is scanned. The text must have been parsed before: it is valid JSON here.
import { isObject } from './encoding.ts'
import type { Json } from './json.ts'

interface Frame {
  readonly keys: Set<string> | undefined
  path: string
  index: number
  expectsKey: boolean
}

export interface Key {
  readonly path: string
  /** Its object had the key before. */
  readonly isRepeated: boolean
}

/** Paths of the duplicate fields of valid JSON text, in order; at most `most`. */
export function duplicateFields(text: string, most: number): readonly string[] {
  const found: string[] = []
  for (const { path, isRepeated } of keysOf(text)) if (isRepeated && found.push(path) === most) break
  return found
}

/** False if the text of this value surely repeats no key, as nearly none does: it has no more ends of keys than the value has keys. */
export function mayRepeatKeys(text: string, value: Json): boolean {
  // A quote within a text may look like one, too.
  return (text.match(/"\s*:/g)?.length ?? 0) > keyCount(value)
}

function keyCount(value: Json | undefined): number {
  let count = 0
  if (isObject(value)) for (const name in value) count += 1 + keyCount(value[name])
  else if (Array.isArray(value)) for (const item of value) count += keyCount(item)
  return count
}

/** All keys of valid JSON text, in order. */
export function* keysOf(text: string): Iterable<Key> {
  const stack: Frame[] = []
  for (const match of text.matchAll(/"(?:[^"\\]|\\.)*"|[{}[\],:]/gs)) {
    const token = match[0]
    const frame = stack[stack.length - 1]
    if (token === '{' || token === '[') stack.push(open(token, frame))
    else if (token === '}' || token === ']') stack.pop()
    else if (token === ',' && frame !== undefined) advance(frame)
    else if (token === ':' && frame !== undefined) frame.expectsKey = false
    else if (frame?.keys !== undefined && frame.expectsKey) {
      const key = String(JSON.parse(token))
      const parent = stack[stack.length - 2]
      frame.path = join(parent === undefined ? '' : position(parent), key)
      yield { path: frame.path, isRepeated: frame.keys.has(key) }
      frame.keys.add(key)
    }
  }
}

const join = (path: string, key: string): string => (path === '' ? key : `${path}.${key}`)

function open(token: string, parent: Frame | undefined): Frame {
  const isMap = token === '{'
  return { keys: isMap ? new Set() : undefined, path: parent === undefined ? '' : position(parent), index: 0, expectsKey: isMap }
}

function advance(frame: Frame): void {
  if (frame.keys === undefined) frame.index += 1
  else frame.expectsKey = true
}

/** Where the frame's current value stands. */
const position = (frame: Frame): string => (frame.keys === undefined ? `${frame.path}[${frame.index}]` : frame.path)
