// How the proxy's own refusals are said to clients of gRPC, which read no body: as a call that ends with its headers.
// Pure.
// Sources: gRPC over HTTP/2, "Responses"; gRPC documentation, "HTTP to gRPC Status Code Mapping".
import { valuesOf } from '../forwarding.ts'
import type { OwnAnswer } from '../types.ts'

const [unknown, permissionDenied, unimplemented, internal, unavailable, unauthenticated] = [2, 7, 12, 13, 14, 16]

const codes: ReadonlyMap<number, number> = new Map([
  [400, internal],
  [401, unauthenticated],
  [403, permissionDenied],
  [404, unimplemented],
  [429, unavailable],
  [502, unavailable],
  [503, unavailable],
  [504, unavailable],
])

/** The answer as the client of a request with these headers can read it. */
export function forClient(answer: OwnAnswer, asked: readonly string[]): OwnAnswer {
  const { status, why, headers } = answer
  if (status < 400 || !/^application\/grpc(?:$|[+;])/i.test(valuesOf(asked, 'content-type')[0] ?? '')) return answer
  const message = why.toWellFormed().replace(/[^ -$&-~]+/g, encodeURIComponent)
  const ending = [
    'content-type',
    'application/grpc',
    'grpc-status',
    String(codes.get(status) ?? unknown),
    'grpc-message',
    message,
  ]
  // With any other status, clients show no message.
  return { status: 200, why: '', headers: [...headers, ...ending] }
}
