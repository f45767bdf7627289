// How acme-client speaks HTTP for Shoal. The library has one axios for the whole process, sleeps through Retry-After in
// memory, and keeps only the text of a refusal. Here each call gets its own trust and signal, nothing sleeps, and a
// refusal keeps its type and its time.
import { AsyncLocalStorage } from 'node:async_hooks'
import { messageOf } from '../base/errors.ts'
import { objectsIn, stringIn } from '../objects/access.ts'
import type { JsonObject } from '../objects/json.ts'
import { type Route, routeTo } from '../platform/outside/requests.ts'
import { type AuthorityFault, authorityFailed } from './errors.ts'
import { answerMostBytes, requestTimeoutMs } from './limits.ts'

/** One call of the library, which may make several requests. */
interface Call {
  /** PEM; empty for the authorities that the machine trusts. */
  readonly ca: string
  readonly signal: AbortSignal
  /** Of its last request. */
  route?: Route
  /** Of its last answer. */
  retryAfter?: string | undefined
}

const calls = new AsyncLocalStorage<Call>()

/** The last word of a problem's type. */
const typeOf = (problem: JsonObject | undefined): string => stringIn(problem, 'type').split(':').at(-1) ?? ''

function faultOf(status: number, problem: JsonObject, retryAfter: string | undefined): AuthorityFault {
  const type = typeOf(problem)
  const subproblems = objectsIn(problem, 'subproblems').map((one) => ({
    host: stringIn(one, 'identifier', 'value'),
    detail: stringIn(one, 'detail'),
  }))
  const detail = stringIn(problem, 'detail') || `it answered with status ${status}`
  return { type, detail, isOutage: status >= 500 || type === 'orderNotReady', retryAfter, subproblems }
}

/** What acme-client exports. */
export type Library = Omit<typeof import('acme-client'), 'default'>

function takeOver({ defaults, interceptors }: Library['axios']): void {
  Object.assign(defaults, {
    timeout: requestTimeoutMs,
    maxContentLength: answerMostBytes,
    maxRedirects: 0,
    proxy: false,
  })
  defaults.headers.common['User-Agent'] = `shoal ${String(defaults.headers.common['User-Agent'])}`
  // The library's own interceptors are those that repeat requests and sleep.
  interceptors.request.clear()
  interceptors.response.clear()
  interceptors.request.use(async (config) => {
    const call = calls.getStore()
    const route = await routeTo(new URL(config.url ?? ''), call?.ca)
    Object.assign(call ?? {}, { route })
    // axios would take the proxy out of an agent, or choose one by rules of its own.
    return Object.assign(config, { transport: route, signal: call?.signal, validateStatus: null })
  })
  interceptors.response.use((answer) => {
    const header: unknown = answer.headers['retry-after']
    const retryAfter = typeof header === 'string' ? header : undefined
    Object.assign(calls.getStore() ?? {}, { retryAfter })
    // The library answers a refused nonce itself, with the fresh one that came along.
    if (answer.status < 300 || typeOf(answer.data) === 'badNonce') return answer
    throw authorityFailed.make(faultOf(answer.status, answer.data, retryAfter))
  })
}

async function load(): Promise<Library> {
  await import('reflect-metadata')
  const { default: loaded } = await import('acme-client')
  takeOver(loaded.axios)
  return loaded
}

let loading: Promise<Library> | undefined

/**
 * The library. Packages are imported late, since only so they stay out of the linked script that every daemon holds in
 * memory.
 */
export const library = (): Promise<Library> => (loading ??= load())

/** What a call gave, and the Retry-After of its last answer. */
export interface Answered<T> {
  readonly value: T
  readonly retryAfter: string | undefined
}

/** Runs a call of the library. Rejects with `authorityFailed`, unless the signal has ended it. */
export async function asking<T>(ca: string, signal: AbortSignal, work: () => Promise<T>): Promise<Answered<T>> {
  const call: Call = { ca, signal }
  try {
    const value = await calls.run(call, work)
    return { value, retryAfter: call.retryAfter }
  } catch (error) {
    signal.throwIfAborted()
    if (authorityFailed.is(error)) throw error
    // axios wraps what the connection failed with.
    const cause = error instanceof Error ? (error.cause ?? error) : error
    throw authorityFailed.make(
      { type: '', detail: messageOf(call.route?.explain(cause) ?? cause), isOutage: true },
      error,
    )
  }
}
