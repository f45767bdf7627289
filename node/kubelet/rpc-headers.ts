// Keeps gRPC error messages that begin or end with a space. Go servers send them as they are, for example a failed
// mount's "…Output: ", and Node drops such a header (RFC 9113, section 8.2.1), which leaves the error without a reason.
import http2 from 'node:http2'

/** The authority that grpc-js uses for every Unix socket. */
const socketAuthority = 'http://localhost'

/** Relaxes the check for Unix sockets only. It wraps `http2.connect` because grpc-js passes no options on to it. */
export function acceptPaddedHeaders(): void {
  http2.connect = new Proxy(http2.connect, {
    apply: (connect, _, [authority, options, listener]: Parameters<typeof http2.connect>) => {
      const isRpc = authority === socketAuthority && options?.createConnection !== undefined
      return connect(authority, isRpc ? { ...options, strictFieldWhitespaceValidation: false } : options, listener)
    },
  })
}
