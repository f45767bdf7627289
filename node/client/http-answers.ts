// What the API says over HTTP, read: the events of a watch, a line each, and the Status of a refusal. It is given text
// and bytes; which connection they come from is its callers' matter.
import { ApiError, watchLineTooLong } from './errors.ts'
import { watchLineMostBytes } from './limits.ts'
import type { ApiWatchEvent, StatusBody } from './types.ts'

/** The events of a watch. Throws ApiError where the server says that it failed. */
export async function* eventsOf(body: AsyncIterable<Uint8Array>): AsyncGenerator<ApiWatchEvent> {
  for await (const line of linesOf(body)) {
    const event: unknown = JSON.parse(line)
    if (isErrorEvent(event)) throw new ApiError(event.object)
    // What else a watch sends is one of the four kinds of event.
    yield event as ApiWatchEvent
  }
}

/** The lines of a stream that are not empty. Throws watchLineTooLong. */
export async function* linesOf(body: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  const decoder = new TextDecoder()
  let rest = ''
  for await (const chunk of body) {
    rest += decoder.decode(chunk, { stream: true })
    if (rest.length > watchLineMostBytes) throw watchLineTooLong.make({ mostBytes: watchLineMostBytes })
    let end = rest.indexOf('\n')
    while (end >= 0) {
      const line = rest.slice(0, end).trim()
      rest = rest.slice(end + 1)
      if (line !== '') yield line
      end = rest.indexOf('\n')
    }
  }
}

function isErrorEvent(event: unknown): event is { readonly type: 'ERROR'; readonly object: StatusBody } {
  return typeof event === 'object' && event !== null && 'type' in event && event.type === 'ERROR' && 'object' in event
}

function isStatus(value: unknown): value is StatusBody {
  return typeof value === 'object' && value !== null && 'kind' in value && value.kind === 'Status' && 'code' in value
}

export async function textOf(body: AsyncIterable<Uint8Array>): Promise<string> {
  const decoder = new TextDecoder()
  let text = ''
  for await (const chunk of body) text += decoder.decode(chunk, { stream: true })
  return text
}

export const refusalOf = (code: number, text: string): ApiError => new ApiError(statusOf(code, text))

/** The value of a whole answer. Throws ApiError for a refusal. */
export function valueOf(code: number, text: string): unknown {
  if (code >= 400) throw refusalOf(code, text)
  return text === '' ? {} : parseBody(text)
}

/** Bodies that are no JSON (health, logs) are answered as text. */
function parseBody(text: string): unknown {
  try {
    return JSON.parse(text)
  } catch {
    return text
  }
}

function statusOf(code: number, text: string): StatusBody {
  const parsed = parseBody(text)
  if (isStatus(parsed)) return parsed
  return { kind: 'Status', apiVersion: 'v1', metadata: {}, status: 'Failure', message: text.slice(0, 1_000), code }
}
