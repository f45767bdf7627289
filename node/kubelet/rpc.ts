// Calls by gRPC to other programs on this machine, over their Unix sockets: the container runtime, and plugins. Each
// call has a deadline, and what it fails by is told in the same words whoever was asked. What the calls mean is their
// callers' affair.
import { readFileSync } from 'node:fs'
import { Client, connectivityState, Metadata, credentials, status as codes } from '@grpc/grpc-js'
import type { MethodDefinition, ServiceError } from '@grpc/grpc-js'
import protobuf from 'protobufjs'
import { required } from '../../protocol/base/assert.ts'
import { rpcMessageBytes } from './limits.ts'
import { acceptPaddedHeaders } from './rpc-headers.ts'

acceptPaddedHeaders()

export interface CallFailure {
  readonly call: string
  /** As gRPC numbers it. */
  readonly code: number
  readonly reason: string
  /** What the call named does not exist (any more). */
  readonly notFound: boolean
  /** The program refused because the time that it was given is over. */
  readonly isLate: boolean
  /** The program does not know the call. */
  readonly isUnknownCall: boolean
  /** The program has not answered at all, so that nothing is known of what the call was to do. */
  readonly isSilent: boolean
}

/**
 * Asks for one method of a service. The type parameter names the answer's message, whose fields the decoder has
 * checked.
 */
export type Call = <Answer>(
  method: string,
  request: object,
  timeoutMs?: number,
  signal?: AbortSignal,
) => Promise<Answer>

/** Told of each call by its name. */
export type CallRecorder = (call: string, tookMs: number, hasFailed: boolean) => void

export interface RpcOptions {
  /** For calls that name no time of their own. */
  readonly timeoutMs: number
  /** Makes the error that a call rejects with. */
  readonly failed: (failure: CallFailure, cause: ServiceError) => Error
  readonly headers?: { readonly [name: string]: string }
}

/** How messages look: fields in camel case, none missing, numbers and names instead of longs and numbers of enums. */
export const messageShape = { longs: Number, enums: String, defaults: true, arrays: true, objects: true } as const

/** Otherwise one label or message that is not UTF-8 would fail a whole list of containers. */
function acceptAnyText(definition: protobuf.ReflectionObject): void {
  if (definition instanceof protobuf.Type) definition.setOption('features.utf8_validation', 'NONE')
  else if (definition instanceof protobuf.Namespace) definition.nestedArray.forEach(acceptAnyText)
}

/** What a file of messages says, with each type's encoder and decoder made when it is first used. */
export function readDefinitions(file: URL): protobuf.Namespace {
  const { root } = protobuf.parse(readFileSync(file, 'utf8'))
  acceptAnyText(root)
  return root.resolveAll()
}

/** How a method's messages are written and read. */
export function methodDefinition(method: protobuf.Method): MethodDefinition<object, object> {
  const asked = required(method.resolvedRequestType, 'a type')
  const answered = required(method.resolvedResponseType, 'a type')
  const written =
    (type: protobuf.Type) =>
    (message: object): Buffer =>
      Buffer.from(type.encode(type.fromObject(message)).finish())
  const read =
    (type: protobuf.Type) =>
    (bytes: Buffer): object =>
      type.toObject(type.decode(bytes), messageShape)
  return {
    path: `/${required(method.parent, 'a service').fullName.slice(1)}/${method.name}`,
    requestStream: method.requestStream === true,
    responseStream: method.responseStream === true,
    requestSerialize: written(asked),
    requestDeserialize: read(asked),
    responseSerialize: written(answered),
    responseDeserialize: read(answered),
  }
}

/**
 * What gRPC says of a call that was not answered has times and addresses in it, and would be another text, and another
 * event, each time.
 */
function failureOf(call: string, error: ServiceError, isOver: boolean, timeoutMs: number): CallFailure {
  const isLate = error.code === codes.DEADLINE_EXCEEDED
  const isSilent = error.code === codes.UNAVAILABLE || (isLate && isOver)
  const reason = isLate && isOver ? `no answer within ${timeoutMs / 1000} s` : error.details || error.message
  return {
    call,
    code: error.code,
    notFound: error.code === codes.NOT_FOUND,
    reason,
    isLate: isLate && !isOver,
    isSilent,
    isUnknownCall: error.code === codes.UNIMPLEMENTED,
  }
}

/** One program behind a socket. The connection is made when first used. */
export class RpcClient {
  readonly #client: Client
  readonly #options: RpcOptions
  readonly #underWay = new Set<{ cancel(): void }>()

  /** `endpoint` is a path or a `unix:` address. */
  constructor(endpoint: string, options: RpcOptions) {
    this.#options = options
    this.#client = new Client(
      endpoint.startsWith('unix:') ? endpoint : `unix://${endpoint}`,
      credentials.createInsecure(),
      {
        'grpc.default_authority': 'localhost',
        'grpc.max_receive_message_length': rpcMessageBytes,
        // Another program may have the same path by now: a connection to the one before is no good.
        'grpc.use_local_subchannel_pool': 1,
        // Statistics of each call that nobody reads.
        'grpc.enable_channelz': 0,
        'grpc.max_reconnect_backoff_ms': 1000,
        'grpc.initial_reconnect_backoff_ms': 100,
      },
    )
  }

  service(service: protobuf.Service, record: CallRecorder = () => undefined): Call {
    const { timeoutMs: usualMs, failed, headers = {} } = this.#options
    const metadata = new Metadata()
    for (const [name, value] of Object.entries(headers)) metadata.set(name, value)
    return <Answer>(name: string, request: object, timeoutMs = usualMs, signal?: AbortSignal) => {
      const { path, requestSerialize, responseDeserialize } = methodDefinition(
        required(service.methods[name], `method ${name}`),
      )
      // gRPC compares the deadline with Date.now() itself: a time by any other clock would be a wrong one.
      const deadline = Date.now() + timeoutMs
      const startMs = performance.now()
      return new Promise<Answer>((resolve, reject) => {
        const cancel = (): void => made.cancel()
        const done = (error: ServiceError | null, answer?: object): void => {
          this.#underWay.delete(made)
          signal?.removeEventListener('abort', cancel)
          record(name, performance.now() - startMs, error !== null)
          if (error !== null) {
            reject(failed(failureOf(name, error, Date.now() >= deadline, timeoutMs), error))
            return
          }
          // The decoder has checked the wire against the definitions; the type parameter names the message there.
          resolve(answer as Answer)
        }
        const made = this.#client.makeUnaryRequest(
          path,
          requestSerialize,
          responseDeserialize,
          request,
          metadata,
          { deadline },
          done,
        )
        this.#underWay.add(made)
        signal?.addEventListener('abort', cancel)
        // Given before the call: nobody tells of it any more.
        if (signal?.aborted === true) cancel()
      })
    }
  }

  /**
   * Asks once a connection: only another program, or the same after a restart, may answer otherwise. What failed is
   * asked again.
   */
  oncePerConnection<Answer>(ask: () => Promise<Answer>): () => Promise<Answer> {
    let known: Promise<Answer> | undefined
    return () => {
      if (known !== undefined) return known
      const asked = ask()
      const forget = (): void => {
        if (known === asked) known = undefined
      }
      known = asked
      asked.then(() => {
        const channel = this.#client.getChannel()
        if (channel.getConnectivityState(false) === connectivityState.READY)
          channel.watchConnectivityState(connectivityState.READY, Infinity, forget)
        else forget()
      }, forget)
      return asked
    }
  }

  /**
   * Asks for a method that answers again and again. Resolves when it has ended: with why, or with nothing if the
   * program ended it itself.
   */
  follow<Answer>(
    service: protobuf.Service,
    name: string,
    request: object,
    onAnswer: (answer: Answer) => void,
  ): Promise<string> {
    const { path, requestSerialize, responseDeserialize } = methodDefinition(
      required(service.methods[name], `method ${name}`),
    )
    return new Promise((resolve) => {
      const stream = this.#client.makeServerStreamRequest(path, requestSerialize, responseDeserialize, request)
      this.#underWay.add(stream)
      const ended = (reason: string): void => {
        this.#underWay.delete(stream)
        resolve(reason)
      }
      // As above: the definitions say what it is.
      stream.on('data', (answer) => onAnswer(answer as Answer))
      stream.on('error', (error: ServiceError) => ended(error.details || error.message))
      stream.on('end', () => ended(''))
    })
  }

  close(): void {
    // They would keep the connection, and with it the process: a hook may take a day.
    for (const call of this.#underWay) call.cancel()
    this.#client.close()
  }
}
