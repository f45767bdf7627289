// What it is to ask a backend, whatever protocol it speaks: who asks is told of an answer, or why there is none.
import type { Writable } from 'node:stream'
import type { Backend } from '../proxy/model.ts'
import type { Fields } from './exchange.ts'
import type { HeaderEdits } from './forwarding.ts'

/** How a backend is asked. */
export interface Manner {
  /** It speaks HTTP/2 without TLS. */
  readonly isHttp2: boolean
  /** If it says nothing for so long, it is given up. */
  readonly answerMs?: number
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
  /** Passes the body on as fast as it is taken; `whole` is told its trailers. This or `drop` must be called at once. */
  passTo(answer: Writable, whole: (trailers: Fields) => void): void
  /** Reads the body for nobody. */
  drop(): void
}

/** Who waits for an answer. After `answered`, `failed` means that the body broke off. */
export interface Asker {
  answered(answer: BackendAnswer): void
  failed(failure: BackendFailure): void
}

/** Takes a request back. */
export type Cancel = () => void
