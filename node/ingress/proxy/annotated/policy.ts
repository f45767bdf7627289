// What the annotations of its Ingress add to a route, as plain data that travels between processes, with Secrets and
// Services looked up.
import type { Canary, ExternalAuth, RequestSettings } from '../../model/ingress/settings.ts'
import type { Target } from '../types.ts'

/** The addresses that may ask, and those that may not. */
export type AddressLists = Pick<RequestSettings, 'allowed' | 'alsoAllowed' | 'denied'>

/** Users and passwords. */
export interface Realm {
  readonly name: string
  /** The hash of each user's password. */
  readonly users: ReadonlyMap<string, string>
}

/** The server that is asked about each request. */
export interface AuthServer extends ExternalAuth {
  readonly host: string
  /** Its Service leads to its Pods on every port, and does not list this one. */
  readonly isUnlistedPort?: boolean | undefined
}

/** See the head of this file. */
export interface Policy extends RequestSettings {
  /** `namespace/name`: rates are counted for each Ingress. */
  readonly ingress: string
  /** Something that protects it is not honoured. */
  readonly isClosed?: boolean | undefined
  readonly toHttps?: boolean | undefined
  readonly realm?: Realm | undefined
  /** `target` is the Service that the server's name means; without one it is asked for in DNS. */
  readonly external?: { readonly server: AuthServer; readonly target: Target | undefined } | undefined
  readonly canary?: { readonly rule: Canary; readonly target: Target } | undefined
}
