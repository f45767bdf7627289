// What the annotations of an Ingress ask for, as plain data. annotations.ts reads them, and the proxy of every peer
// acts on them. Texts that are called templates may hold the variables of variables.ts.
import type { AddressRange } from '../../../objects/address-ranges.ts'

/** Users and passwords from a Secret of the Ingress' namespace. */
export interface BasicAuth {
  readonly secret: string
  /** Its keys are the users. Otherwise its key `auth` is an htpasswd file. */
  readonly isMap: boolean
  readonly realm: string
}

/** A server that is asked about each request. */
export interface ExternalAuth {
  readonly isEncrypted: boolean
  /** Undefined: the host of the rule. */
  readonly host: string | undefined
  readonly port: number
  /** Template of path and query. */
  readonly target: string
  readonly method: string
  /** Template of the URL to which those are sent whom it answers 401. */
  readonly signIn: string | undefined
  /** Template of the header X-Auth-Request-Redirect. */
  readonly requestRedirect: string
  /** Headers of its answer that the backend gets, in lower case. */
  readonly responseHeaders: readonly string[]
  /** Its cookies reach the client with errors too. */
  readonly alwaysSetsCookie: boolean
}

/** So many requests of one address in a period, and a burst of so many more. */
export interface Rate {
  readonly requests: number
  readonly periodMs: number
  readonly burst: number
}

/** What one address may ask of one peer. */
export interface RateLimits {
  readonly rates: readonly Rate[]
  /** Requests that are under way at a time. */
  readonly concurrent: number | undefined
  readonly exempt: readonly AddressRange[]
}

/** Which pages of other origins may ask. The lists are the values of their headers. */
export interface Cors {
  /** In lower case; `*` alone is every origin, and within one it is one label. */
  readonly origins: readonly string[]
  readonly methods: string
  readonly headers: string
  readonly exposed: string | undefined
  readonly withCredentials: boolean
  readonly maxAgeSeconds: number
}

/** A cookie keeps a client with its endpoint. */
export interface Affinity {
  readonly cookie: string
  /** No client moves to an endpoint that is new. */
  readonly isPersistent: boolean
  /** A client stays with the endpoint that answered in place of its own. */
  readonly changesOnFailure: boolean
  /** Undefined: the path of the rule. */
  readonly path: string | undefined
  readonly domain: string | undefined
  readonly sameSite: string | undefined
  readonly maxAgeSeconds: number | undefined
  readonly isSecure: boolean
}

/** Which requests for the same host and path of another Ingress go to this one's Service. */
export interface Canary {
  /** In lower case. */
  readonly header: string | undefined
  readonly headerValue: string | undefined
  readonly headerPattern: string | undefined
  readonly cookie: string | undefined
  /** Of the requests that neither header nor cookie decide, from 0 to 1. */
  readonly part: number
  /** With affinity, a client that came to it stays. */
  readonly isSticky: boolean
}

/** TLS to the backends. */
export interface BackendEncryption {
  /** Has the authorities, and may have a certificate to show. */
  readonly secret: string | undefined
  readonly verifies: boolean
  /** Undefined: the name of the Service in DNS. */
  readonly name: string | undefined
  readonly sendsName: boolean
}

/** Every match of an RE2 expression is replaced. The replacement may have `$1`, `${1}` and `${name}`, as in Go. */
export interface Replacement {
  readonly regex: string
  readonly replacement: string
}

/** A request is redirected if the replacement changes its URL. */
export interface Redirect extends Replacement {
  readonly permanent: boolean
}

/** Changes the path for the backend: removes the first of the prefixes that it has, or replaces in it. */
export type PathChange = { readonly strip: readonly string[] } | Replacement

/** Values by the names of headers. An empty one removes the header. */
export type HeaderValues = Readonly<Record<string, string>>

/** The value of the annotation of middlewares.ts. */
export interface Middlewares {
  /** Paths of the type ImplementationSpecific match all that begins with their text. */
  readonly textPrefixes?: boolean | undefined
  /** The paths answer 404, so that a shorter prefix does not serve them. */
  readonly notFound?: boolean | undefined
  /** Further lists of addresses, with commas. A client must be in each, and in the allowlist of the Ingress. */
  readonly allowlists?: readonly string[] | undefined
  /** The backend gets the header Authorization of basic authentication. */
  readonly keepsAuthorization?: boolean | undefined
  /** The header in which the backend gets the user of basic authentication. */
  readonly userHeader?: string | undefined
  /** The client gets a refusal of the external server as it is, such as a redirect to a sign-in page. */
  readonly relaysRefusals?: boolean | undefined
  readonly redirects?: readonly Redirect[] | undefined
  readonly paths?: readonly PathChange[] | undefined
  readonly requestHeaders?: HeaderValues | undefined
  readonly responseHeaders?: HeaderValues | undefined
}

/** What holds for a request before a backend is asked, and for its answer. */
export interface RequestSettings {
  readonly allowed?: readonly AddressRange[] | undefined
  /** Further lists, in each of which a client must be. */
  readonly alsoAllowed?: readonly (readonly AddressRange[])[] | undefined
  readonly denied?: readonly AddressRange[] | undefined
  /** One of address, password and external server is enough. */
  readonly satisfiesAny?: boolean | undefined
  readonly limits?: RateLimits | undefined
  readonly bodyBytes?: number | undefined
  /** The backend is asked only once the whole body has come. */
  readonly buffersBody?: boolean | undefined
  /** Every request is sent to this template. */
  readonly redirect?: { readonly status: number; readonly to: string } | undefined
  /** Template of the path that the backend is asked for. */
  readonly rewrite?: string | undefined
  /** Template of the header Host for the backend. */
  readonly upstreamHost?: string | undefined
  /** Template of the header X-Forwarded-Prefix. */
  readonly forwardedPrefix?: string | undefined
  readonly cors?: Cors | undefined
  readonly affinity?: Affinity | undefined
  readonly middlewares?: Middlewares | undefined
}

/** All that the annotations of an Ingress say. */
export interface IngressSettings {
  readonly request: RequestSettings
  readonly basicAuth?: BasicAuth | undefined
  readonly externalAuth?: ExternalAuth | undefined
  /** When HTTP is sent to HTTPS; `withTls` is for the hosts of `spec.tls`. Undefined: no annotation says. */
  readonly toHttps?: 'always' | 'never' | 'withTls' | undefined
  /** Template of the path to which `/` is sent. */
  readonly appRoot?: string | undefined
  /** The host with `www.` is sent to the one without, or the other way round. */
  readonly redirectsWww?: boolean | undefined
  /**
   * A path of the type ImplementationSpecific is for all that begins with its text, as it was for the proxy that had
   * the Ingress.
   */
  readonly hasTextPrefixes?: boolean | undefined
  readonly usesPatterns?: boolean | undefined
  readonly isPassthrough?: boolean | undefined
  /** It asks for no TLS to its backends, whatever their Services say. */
  readonly isPlain?: boolean | undefined
  readonly isGrpc?: boolean | undefined
  readonly encryption?: BackendEncryption | undefined
  readonly connectMs?: number | undefined
  readonly sendMs?: number | undefined
  readonly canary?: Canary | undefined
}

/** An annotation that is not honoured. */
export interface Objection {
  /** The whole key. */
  readonly annotation: string
  /** Goes on from the key: `is no list of addresses`. */
  readonly why: string
  /** What answers 503 for it: nothing, the paths of the Ingress, or all that its namespace serves of its hosts. */
  readonly closes: 'hosts' | 'nothing' | 'paths'
}
