// What it is to ask a backend, whatever protocol it speaks: who asks is told of an answer, or why there is none.
import type { Writable } from 'node:stream'
import type { Backend } from '../../network/proxy/model.ts'
import type { Fields } from './exchange.ts'
import type { ClientFacts, HeaderEdits } from './forwarding.ts'

/** A subject alternative name of a certificate. */
export interface SubjectName {
  readonly kind: 'dns' | 'uri'
  readonly value: string
}

/** What the certificate of a backend must be. */
export interface BackendTrust {
  /** PEM of those who may have signed it; undefined: the well-known authorities. */
  readonly authorities?: string
  /** It must have one of these. */
  readonly names: readonly SubjectName[]
}

/** TLS between the proxy and a backend. */
export interface BackendTls {
  /** Sent by SNI. */
  readonly serverName?: string
  /** Undefined: any certificate will do. */
  readonly trust?: BackendTrust
  /** What the proxy shows if it is asked for a certificate, as PEM. */
  readonly client?: { readonly certificate: string; readonly key: string }
}

/** How a backend is asked. */
export interface Manner {
  /** It speaks HTTP/2: with prior knowledge, or over TLS. */
  readonly isHttp2: boolean
  readonly tls?: BackendTls
  /** It has so long to accept a connection, if not as long as all others. */
  readonly connectMs?: number
  /** If it says nothing for so long, it is given up. */
  readonly answerMs?: number
  /** The same while a request's body is on its way to it, if that is another time; 0 is for ever. */
  readonly sendMs?: number
  /** Its name or address is one outside the cluster, and so may lead back to the proxy. */
  readonly externalHost?: string
  /** Path and query for it, if they are not the client's. */
  readonly target?: string
  /** Changes of the request's headers on their way to it. */
  readonly edits?: readonly HeaderEdits[]
}

/** Who answers a request, and how it is asked. */
export interface Target extends Manner {
  /** `namespace/name` of the Service. */
  readonly service: string
  /** Of the Service's port, empty if it has no name; undefined if there is no such port. */
  readonly portName?: string
  /** Empty: nobody serves now. */
  readonly backends: readonly Backend[]
  /** It has no backends because it is not safe to ask the Service. */
  readonly isClosed?: boolean
  /** Changes of the answer's headers. */
  readonly answerEdits?: readonly HeaderEdits[]
  /** These get a copy of the request. */
  readonly copies?: readonly Target[]
  /** The client has its whole answer in this time, or none; undefined: it may take for ever. */
  readonly wholeMs?: number
}

/** Why a backend gave no answer: nothing was sent yet, it broke off, it said nothing, or the request cannot be sent to anybody. */
export type BackendFailure = 'refused' | 'broken' | 'silent' | 'unusable'

export interface BackendAnswer {
  readonly status: number
  readonly message: string
  readonly headers: Fields
  /** False when the headers end the answer, as gRPC ends calls that fail at once. */
  readonly hasBody: boolean
  /** All of the body, a character for each byte, if it came with the headers. Who takes this need call neither of the two below. */
  readonly whole?: string | undefined
  /** Passes the body on as fast as it is taken; `whole` is told its trailers. This or `drop` must be called at once. */
  passTo(answer: Writable, whole: (trailers: Fields) => void): void
  /** Reads the body for nobody. */
  drop(): void
}

/** Who waits for an answer. After `answered`, `failed` means that the body broke off. */
export interface Asker {
  /** The headers of 103 Early Hints. */
  hinted?(headers: Fields): void
  answered(answer: BackendAnswer): void
  failed(failure: BackendFailure): void
}

/** Takes a request back. */
export type Cancel = () => void

/** An answer of the proxy itself. */
export interface OwnAnswer {
  readonly status: number
  /** Its text, for people; empty if it has no body. */
  readonly why: string
  readonly headers: Fields
}

/** What becomes of a request: a Service answers it, or the proxy does. */
export type Way = { readonly kind: 'target'; readonly target: Target } | ({ readonly kind: 'answer' } & OwnAnswer)

/** A request as far as its way depends on it. */
export interface Question extends Pick<ClientFacts, 'port' | 'isEncrypted' | 'scheme' | 'serverName' | 'clientAuthorities'> {
  readonly method: string
  /** Path and query, as a backend may be asked for them. */
  readonly target: string
  /** The normal form of the path, which rules are compared with; that of the target if there is none. */
  readonly path?: string
  readonly headers: Fields
  /** Without port, in lower case. */
  readonly host: string
  /** Came by a port that Ingress has. */
  readonly isUsualPort: boolean
}
