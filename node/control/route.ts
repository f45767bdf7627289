// How a control route is declared, and how its declaration makes requests and reads them. The routes are in routes.ts.
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import type { Readable } from 'node:stream'
import { fieldOf, type RouteAccess } from '../base/control.ts'
import type { ControlCall } from './control-server.ts'
import { type Fields, type Omissible, readFields, type ReceivedValues, type SentValues, writeFields } from './fields.ts'

/** What a route answers. */
export interface AnswerForm<Answer> {
  readonly isStream: boolean
  /** Carries the type, and is never set. */
  readonly type?: Answer
}

/** An answer in JSON, or in plain text if it is a string. */
export const value = <Answer>(): AnswerForm<Answer> => ({ isStream: false })

/** An answer of any length, as its bytes come. */
export const bytes: AnswerForm<IncomingMessage> = { isStream: true }

/** A request that is ready to be sent. */
export interface ControlRequest<Answer = unknown> {
  readonly method?: 'GET' | 'POST' | 'PUT' | 'DELETE'
  readonly path: string
  readonly body?: unknown
  readonly headers?: { readonly [name: string]: string }
  /** Sent as it is instead of a JSON body. Nothing of it is read until a daemon has taken the connection. */
  readonly stream?: Readable
  /** The same, opened for each daemon that is asked: what one has begun to read is no use to the next. */
  readonly openStream?: () => Promise<Readable>
  /** Answers a Readable with the bytes as they come, unless the request is refused. */
  readonly takesStream?: boolean
  readonly timeoutMs?: number
  /** The length of the stream that is sent, for the progress. */
  readonly sizeBytes?: number
  /** Is told of the request's connection, which no other request shares. */
  readonly onSocket?: (socket: Socket) => void
  readonly answer?: AnswerForm<Answer>
}

type Method = NonNullable<ControlRequest['method']>
type NoFields = Record<never, never>

/** A request as its handler gets it. */
export interface Received<Query extends Fields, Headers extends Fields, Body extends Fields> extends Pick<
  ControlCall,
  'argument' | 'caller' | 'stream'
> {
  readonly query: ReceivedValues<Query>
  readonly headers: ReceivedValues<Headers>
  readonly body: ReceivedValues<Body>
}

/** Who may call a route, and what is at stake. */
interface Protection<Input> extends Omit<RouteAccess, 'name'> {
  /** A route about the `node` that is asked is never answered for a follower. */
  readonly scope: 'node' | 'cluster'
  /** What in this request needs the access `owner`, if anything does. */
  readonly needsOwner?: (request: Input) => string | undefined
  /** What it can delete, overwrite or invalidate. */
  readonly destroys?: string
  /** The credentials or data that it gives out. */
  readonly reveals?: string
}

interface Declaration<Query extends Fields, Headers extends Fields, Body extends Fields, Answer> extends Protection<
  NoInfer<Received<Query, Headers, Body>>
> {
  readonly query?: Query
  readonly headers?: Headers
  /** In JSON. Without it, the handler may read the body as a stream. */
  readonly body?: Body
  readonly answer?: AnswerForm<Answer>
}

type Part<Declared extends Fields> = keyof Declared extends never ? undefined : SentValues<Declared>

/** What a caller has to give. `argument` stands for the `*` of the path. */
type Sent<Path, Query extends Fields, Headers extends Fields, Body extends Fields> = Omissible<{
  readonly argument: Path extends `${string}*` ? string : undefined
  readonly query: Part<Query>
  readonly headers: Part<Headers>
  readonly body: Part<Body>
}>

type Transfer = Pick<ControlRequest, 'stream' | 'openStream' | 'sizeBytes' | 'timeoutMs'>

/** TypeScript rejects unknown properties only in literals. This also rejects them in variables and spreads. */
type NothingElse<Actual, Allowed> = {
  readonly [Name in keyof Actual]: Name extends keyof Allowed
    ? Name extends 'query' | 'headers' | 'body'
      ? NothingElse<Actual[Name], NonNullable<Allowed[Name]>>
      : unknown
    : never
}

type RequestArguments<Given, Actual> = NoFields extends Given ? [given?: Actual] : [given: Actual]

/** A declared route. */
export interface Route<Given, Input, Answer> extends Protection<Input>, RouteAccess {
  readonly method: Method
  readonly path: string
  /** For callers. */
  request<const Actual extends Given & Transfer>(
    ...given: RequestArguments<Given, Actual & NoInfer<NothingElse<Actual, Given & Transfer>>>
  ): ControlRequest<Answer>
  /** For the daemon. Throws RangeError and SyntaxError for a bad body. */
  read(call: ControlCall): Promise<Input>
}

/** Declares a route. */
export function route<
  Path extends string,
  Query extends Fields = NoFields,
  Headers extends Fields = NoFields,
  Body extends Fields = NoFields,
  Answer = void,
>(
  method: Method,
  path: Path,
  declaration: Declaration<Query, Headers, Body, Answer>,
): Route<Sent<Path, Query, Headers, Body>, Received<Query, Headers, Body>, Answer>
export function route<Query extends Fields, Headers extends Fields, Body extends Fields>(
  method: Method,
  path: string,
  declaration: Declaration<Query, Headers, Body, unknown>,
): object {
  const request = ({
    argument = '',
    query,
    headers,
    ...rest
  }: Partial<Sent<'*', Fields, Fields, Fields>> = {}): ControlRequest => {
    const target = path.replace('*', encodeURIComponent(argument))
    const search = String(new URLSearchParams(writeFields(declaration.query, query)))
    return {
      ...rest,
      method,
      path: search === '' ? target : `${target}?${search}`,
      headers: writeFields(declaration.headers, headers),
      takesStream: declaration.answer?.isStream === true,
    }
  }
  const read = async (call: ControlCall): Promise<Received<Query, Headers, Body>> => {
    const body = declaration.body === undefined ? undefined : await call.body()
    return {
      ...call,
      query: readFields(declaration.query, (name) => call.query.get(name) ?? undefined),
      headers: readFields(declaration.headers, (name) => call.headers?.[name]),
      body: readFields(declaration.body, (name) => fieldOf(body, name)),
    }
  }
  return { ...declaration, name: `${method} ${path}`, method, path, request, read }
}
