// The limits and windows of HTTP/2 and TLS in the proxy. Node's defaults suit one client on a fast network; these are
// for visitors who are far away, slow or paused. docs/internals/outside.md says which defaults stay, and why.
import type { ServerOptions } from 'node:http2'
import { ingressHeaderBytes, ingressResetBurst, ingressResetsPerSecond, ingressStreams } from '../../network/limits.ts'

const kibibyte = 1_024
const mebibyte = 1_024 * kibibyte

/** What a stream may send ahead. It is renewed when half is used, so this allows 25 to 50 Mbit/s at 40 ms. */
export const smallWindowBytes = 256 * kibibyte
/** The same for an upload: 200 to 400 Mbit/s at 80 ms. */
export const largeWindowBytes = 4 * mebibyte
/** If a connection has more uploads at a time, all get the small window. */
export const maxLargeUploads = 6
/**
 * Git with libcurl 7.88, as in Debian 12, sometimes sends a block of a push twice if the window is larger than the
 * protocol's default. It does not name its libcurl, so the versions of that time keep the default.
 */
export const oldGit = { userAgent: /^git\/2\.(?:39|40)\./, windowBytes: 65_535 }
/** What all streams of a connection may have in transit. Data that waits in the proxy does not count. */
export const connectionWindowBytes = 2 * largeWindowBytes
/** More new streams in one turn of the event loop close the connection: only resets make room for that many. */
export const maxStreamsPerTurn = 3 * ingressStreams

/** Streams on one connection to a backend, unless it allows fewer. Further requests open another connection. */
export const maxBackendStreams = 100
/** Connections of one thread to one backend. Further requests go to another endpoint. */
export const maxBackendSessions = 256
/** A connection to a backend is replaced after so many requests, long before its stream IDs run out. */
export const maxBackendRequests = 1_000_000
/** And after so many cancellations: nghttp2 closes a connection after 1,000, with the calls of all other visitors. */
export const maxBackendResets = 500
/** How often a request is sent to a backend that turns it away unprocessed. Then it counts as refused. */
export const maxBackendAttempts = 5
/** How much of a request's body is kept for that. After more, the request fails instead. */
export const maxReplayBytes = 64 * kibibyte

/** What HTTP/2 may buffer in one thread, for visitors and again for backends. Beyond, the largest user is cut off. */
export const bufferBudgetBytes = (cores: number, memoryBytes: number): number =>
  Math.max(256 * mebibyte, memoryBytes / 4 / cores)
/** A response of up to this size leaves that budget when it is handed to the socket, which saves a frame. */
export const maxUncountedBytes = 32 * kibibyte
/** How often the buffers are added up. */
export const bufferCheckEveryMs = 250

/** For how long a TLS session can be resumed. */
export const ticketLifetimeSeconds = 2 * 3_600
/** Ticket keys are replaced this often. Node accepts one key at a time, so each visitor then makes a full handshake. */
export const ticketRotationMs = 6 * 3_600_000

/** Leaves room to answer too large headers with a status. Node resets the stream at this size. */
const maxHeaderListSize = 2 * ingressHeaderBytes

const bothSides = {
  // In megabytes. At this limit Node stalls the connection and resets new streams, so it lies above what the windows
  // admit: 63 MiB of uploads, and 128 KiB of each response.
  maxSessionMemory: 96,
  // Browsers send each cookie as a field, and the default is 128. A field counts 32 bytes (RFC 9113, section 6.5.2).
  maxHeaderListPairs: maxHeaderListSize / 32,
  // A larger block would close the whole connection.
  maxSendHeaderBlockLength: 4 * maxHeaderListSize,
  // What may be said twice in version 1.1 may be said twice here.
  strictSingleValueFields: false,
  // Values with blanks around them would be dropped without a word; `unpadded` repairs them.
  strictFieldWhitespaceValidation: false,
} satisfies ServerOptions

/** For the connections of visitors. */
export const visitorOptions = {
  ...bothSides,
  settings: { maxConcurrentStreams: ingressStreams, maxHeaderListSize, initialWindowSize: largeWindowBytes },
  streamResetBurst: ingressResetBurst,
  streamResetRate: ingressResetsPerSecond,
} satisfies ServerOptions

/** For the connections to backends. */
export const backendOptions = {
  ...bothSides,
  settings: { enablePush: false, maxHeaderListSize, initialWindowSize: smallWindowBytes },
}

/** Whether these names and values are more than the proxy accepts by HTTP/1.1. */
export const areTooLarge = (fields: readonly string[]): boolean =>
  fields.reduce((bytes, text) => bytes + text.length, 0) > ingressHeaderBytes
