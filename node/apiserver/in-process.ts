// The API for what runs inside the daemon: the same handler without HTTP, bytes and parsing. Objects that come out are shared
// by all readers and frozen. A fence binds every write to a work that this peer holds.
import { addAbortListener } from 'node:events'
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import type { Clock } from '../base/clock.ts'
import { messageOf } from '../base/errors.ts'
import { ApiError } from '../client/errors.ts'
import type { ApiObject, ApiRequest, ApiWatchEvent, Transport } from '../client/types.ts'
import type { User } from '../identity/users.ts'
import { numberIn, stringIn } from '../objects/access.ts'
import { isObject, metadataOf } from '../objects/encoding.ts'
import type { JsonObject } from '../objects/json.ts'
import { afterLongTurn } from '../platform/turn.ts'
import type { Auditing } from './audit/auditing.ts'
import type { Answer, Call, Fence, WatchFrame } from './call.ts'
import type { InformerPace } from './flow/informer-pace.ts'
import type { Handler } from './handler.ts'
import { answeredObject } from './repeating.ts'
import { badRequest, failure, internalError, noSuchResource } from './status.ts'
import { apiVersionOf } from './storage.ts'
import type { Storage } from './storage.ts'

/** Told of each request with the code that a client would have got. */
export type ClientRecorder = (method: string, code: number, tookMs: number) => void

export interface InProcessDeps {
  readonly handler: Handler
  readonly storage: Storage
  readonly clock: Pick<Clock, 'bootMs'>
  readonly record: ClientRecorder
  readonly pace?: InformerPace
  readonly auditing?: Pick<Auditing, 'auditor'>
}

/** A transport for `user`; `fence` is asked at each write. */
export function inProcessTransport({ handler, storage, clock, record, pace, auditing }: InProcessDeps, user: User, fence?: () => Fence | undefined): Transport {
  const callOf = (request: ApiRequest, signal: AbortSignal): Call => {
    const value = bodyValue(request.body)
    return {
      method: request.method, path: request.path, query: new URLSearchParams(request.query ?? {}), user, signal: () => signal, isInProcess: true,
      userAgent: user.name, wasStored: request.wasStored, fence: request.method === 'GET' ? undefined : fence?.(),
      body: { contentType: request.contentType ?? (request.body === undefined ? '' : 'application/json'), value, bytes: () => Promise.resolve(new Uint8Array()) },
    }
  }
  const answerTo = async (request: ApiRequest, signal: AbortSignal): Promise<Answer> => {
    const call = callOf(request, signal)
    const info = handler.requestInfo(call.method, call.path, call.query)
    const startMs = clock.bootMs()
    const answered = (code: number): void => record(call.method, code, clock.bootMs() - startMs)
    const work = (): Promise<Answer> => {
      handler.authorize(call, info)
      return handler.handle(call, info)
    }
    try {
      const auditor = auditing?.auditor()
      const answer = await (auditor === undefined ? work() : (await auditor).inProcess(call, info, work))
      answered('code' in answer ? answer.code : 200)
      return answer
    } catch (error) {
      if (signal.aborted) throw error
      const refusal = error instanceof ApiError ? error : internalError(messageOf(error))
      answered(refusal.code)
      throw refusal
    } finally {
      await pace?.beforeAnswer()
    }
  }
  return {
    send: async (request, signal = new AbortController().signal) => {
      const answer = await answerTo(request, signal)
      if (answer.kind === 'list') await afterLongTurn()
      return isOfApi(answer) ? answeredObject(answer) : show(storage, answer)
    },
    watch: async function* (request, signal) {
      const query = { ...request.query, watch: 'true' }
      const ended = new AbortController()
      using _listening = addAbortListener(signal, () => ended.abort())
      try {
        const answer = await answerTo({ ...request, query }, ended.signal)
        if (isOfApi(answer)) {
          yield* answeredEvents(answer)
          return
        }
        if (answer.kind === 'text' && answer.code === 404) throw noSuchResource()
        if (answer.kind !== 'watch') throw badRequest('the request is not a watch')
        for await (const frame of answer.frames) {
          const gathering = pace?.beforeChange()
          if (gathering !== undefined) await gathering
          yield eventOf(storage, answer.definition, frame)
        }
      } finally {
        ended.abort()
      }
    },
  }
}

/** Patches may be lists, everything else is an object. */
function bodyValue(body: unknown): JsonObject | undefined {
  if (body === undefined) return undefined
  // Callers hand in typed objects; what is no JSON in them (undefined fields) must not reach the decoder.
  const copy: JsonObject = JSON.parse(JSON.stringify(body))
  return copy
}

function show(storage: Storage, answer: Answer): unknown {
  switch (answer.kind) {
    case 'object': return storage.decode(answer.definition, { value: answer.bytes, revision: answer.revision }, answer.previous)
    case 'list': return {
      kind: `${answer.definition.kind}List`, apiVersion: apiVersionOf(answer.definition),
      metadata: { resourceVersion: String(answer.revision), ...(answer.continueToken === undefined ? {} : { continue: answer.continueToken }) },
      items: answer.items.map((stored) => storage.decode(answer.definition, stored)),
    }
    case 'value': return answer.value
    case 'text':
      // Of a custom resource without a definition the reference answers plain text.
      if (answer.code === 404) throw noSuchResource()
      return answer.text
    case 'stream': return answer.chunks
    case 'watch': throw badRequest('a watch needs the transport\'s watch method')
  }
}

function eventOf(storage: Storage, definition: Parameters<Storage['decode']>[0], frame: WatchFrame): ApiWatchEvent {
  if (frame.kind === 'error') throw new ApiError(frame.status)
  if (frame.kind === 'bookmark') {
    const annotations = frame.initialEnd ? { annotations: { 'k8s.io/initial-events-end': 'true' } } : {}
    return { type: 'BOOKMARK', object: { kind: definition.kind, apiVersion: apiVersionOf(definition), metadata: { resourceVersion: String(frame.revision), ...annotations } } }
  }
  const decoded = storage.decode(definition, { value: frame.bytes, revision: frame.revision }, frame.previous)
  const version = String(frame.revision)
  const object = metadataOf(decoded)['resourceVersion'] === version ? decoded : { ...decoded, metadata: { ...metadataOf(decoded), resourceVersion: version } }
  return { type: frame.type, object: asApiObject(object) }
}

/** Whether another server answered for this one, with objects or with a refusal of any form. */
const isOfApi = (answer: Answer): answer is Answer & { readonly kind: 'stream' } => answer.kind === 'stream' && (answer.code >= 300 || answer.contentType.startsWith('application/json'))

/** The events of another server's watch, a line each. */
async function* answeredEvents(answer: Answer & { readonly kind: 'stream' }): AsyncGenerator<ApiWatchEvent> {
  // Throws what the other server refuses with.
  if (answer.code >= 300) await answeredObject(answer)
  for await (const line of createInterface({ input: Readable.from(answer.chunks), crlfDelay: Number.POSITIVE_INFINITY })) {
    const { type, object }: { readonly type: ApiWatchEvent['type'] | 'ERROR'; readonly object: JsonObject } = JSON.parse(line)
    if (type === 'ERROR') throw failure(numberIn(object, 'code') ?? 500, stringIn(object, 'reason'), stringIn(object, 'message'))
    yield { type, object: asApiObject(object) }
  }
}

/** The same object for everybody who watches: informers keep it. */
function asApiObject(object: JsonObject): ApiObject {
  if (isApiObject(object)) return Object.freeze(object)
  throw internalError('a stored object has no type or no metadata')
}

const isApiObject = (object: JsonObject): object is JsonObject & ApiObject =>
  typeof object['apiVersion'] === 'string' && typeof object['kind'] === 'string' && isObject(object['metadata'])
