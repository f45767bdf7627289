// What Gateways and their routes ask of the proxy, as plain data that travels between threads. gateway-model.ts makes
// it, and gateway-rules.ts finds in it what a request is answered by.
import type { HeaderEdits } from './forwarding.ts'
import type { Target } from './types.ts'
import type { SiteOptions } from '../model/ingress/site-options.ts'

/** A name and what its value must be. */
export interface ValueMatch {
  /** Headers in lower case. */
  readonly name: string
  readonly value: string
  readonly isPattern: boolean
}

/** The calls of gRPC that a rule is for; what is undefined may be anything. */
export interface CallMatch {
  readonly service: string | undefined
  readonly method: string | undefined
  readonly isPattern: boolean
}

export interface RuleMatch {
  readonly path: string
  readonly kind: 'exact' | 'pattern' | 'prefix'
  readonly method: string | undefined
  readonly headers: readonly ValueMatch[]
  readonly parameters: readonly ValueMatch[]
  /** It is for gRPC only. */
  readonly call?: CallMatch
}

/** What a path becomes: another one, or another beginning instead of the prefix that the rule has matched. */
export interface PathEdit {
  readonly kind: 'whole' | 'prefix'
  readonly to: string
}

export interface Redirect {
  readonly scheme: string | undefined
  readonly host: string | undefined
  readonly port: number | undefined
  readonly path: PathEdit | undefined
  readonly status: number
}

/** What pages of other origins may do. */
export interface CrossOrigin {
  readonly origins: readonly string[]
  readonly withCredentials: boolean
  readonly methods: readonly string[]
  readonly headers: readonly string[]
  readonly exposed: readonly string[]
  readonly maxAgeSeconds: number
}

/** Who gets a copy of some of the requests. */
export interface Mirror {
  /** From 0 up to 1: how many. */
  readonly part: number
  readonly target: Target
}

/** One of a rule's destinations, which gets a share of the requests. */
export interface Share {
  readonly weight: number
  readonly redirect?: Redirect
  /** Changes of the headers of a redirect; a target has its own. */
  readonly answerEdits?: readonly HeaderEdits[]
  readonly crossOrigin?: CrossOrigin
  /** Why requests are answered 500. */
  readonly fault?: string
  readonly path?: PathEdit
  readonly target?: Target
  readonly mirrors?: readonly Mirror[]
}

export interface GatewayRule {
  readonly matches: readonly RuleMatch[]
  readonly shares: readonly Share[]
}

/** A port on which a Gateway listens, and for which hosts: one, `.example.test` for all below, empty for every host. */
export interface GatewayListener {
  readonly port: number
  readonly isEncrypted: boolean
  readonly host: string
  /** The Gateway, `namespace/name`. */
  readonly gateway: string
  /** PEM of those who must have signed the certificate of a client. */
  readonly clientAuthorities?: string
  /** Why it is not served. */
  readonly fault?: string
}

/** A port for UDP, and who gets what comes there. */
export interface DatagramRoute {
  /** That of a dedicated Gateway; undefined for all of the node. */
  readonly address?: string
  readonly port: number
  readonly shares: readonly Pick<Share, 'weight' | 'target'>[]
}

/** The rules of one HTTPRoute or GRPCRoute and where they hold. */
export interface GatewayRoute {
  /** Its requests are counted and logged under this namespace. */
  readonly namespace?: string | undefined
  readonly options?: SiteOptions | undefined
  readonly at: readonly {
    readonly gateway: string
    readonly port: number
    readonly listener: string
    readonly hosts: readonly string[]
  }[]
  readonly rules: readonly GatewayRule[]
}

export interface GatewayTable {
  readonly listeners: readonly GatewayListener[]
  /**
   * Listeners that lack their certificates: no port is opened for them, and what is meant for them goes to nobody else.
   */
  readonly unserved?: readonly GatewayListener[]
  readonly datagrams?: readonly DatagramRoute[]
  /** The oldest first. */
  readonly routes: readonly GatewayRoute[]
}
