// What the proxy's main thread and its worker threads say to each other.
import type { Socket } from 'node:net'
import type { AccessEntry, SiteCounts } from '../../model/traffic/types.ts'
import type { ClientLimits } from '../annotated/counting.ts'
import type { PasswordQuestion } from '../annotated/password-worker.ts'
import type { PasswordVerdict } from '../annotated/passwords.ts'
import type { DoorName, IngressPorts } from '../doors.ts'
import type { EndpointNews } from '../endpoints.ts'
import type { TableNews } from '../routing.ts'

/** What a worker is started with. */
export interface WorkerSettings {
  readonly ports: IngressPorts
  readonly directory: string | undefined
  readonly ticketSecret: Uint8Array
  /** One shared number: the connections that were sent to it and have not closed. */
  readonly connections: Int32Array
}

/** The main thread's answer to a question of a worker. */
export type Verdict = 'admitted' | 'refused' | PasswordVerdict

/** From the main thread. */
export type WorkerOrder =
  | { readonly kind: 'table'; readonly table: TableNews }
  | { readonly kind: 'endpoints'; readonly news: EndpointNews }
  | { readonly kind: 'connection'; readonly socket: Socket; readonly door: DoorName }
  | { readonly kind: 'verdict'; readonly id: number; readonly verdict: Verdict }
  | { readonly kind: 'tickets'; readonly secret: Uint8Array }
  | { readonly kind: 'shed'; readonly count: number }
  | { readonly kind: 'ping' | 'collect' | 'drain' }

/** From a worker. */
export type WorkerReport =
  | { readonly kind: 'pong' | 'drained'; readonly traffic: readonly SiteCounts[] }
  | { readonly kind: 'admit'; readonly id: number; readonly client: string; readonly limits: ClientLimits }
  | { readonly kind: 'release'; readonly id: number }
  | { readonly kind: 'password'; readonly id: number; readonly question: PasswordQuestion; readonly address: string }
  | { readonly kind: 'log'; readonly entry: AccessEntry }
  | { readonly kind: 'exception'; readonly error: unknown }
