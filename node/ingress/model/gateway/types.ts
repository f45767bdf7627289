// The kinds of Gateway API that Shoal serves, with the fields that it reads. Their schemas are in the definitions of
// the cluster, which may be Shoal's own or those of the project; objects have their defaults by then, but code must not
// rely on it.
// Source: Gateway API reference, gateway.networking.k8s.io/v1.
import type { Condition, LabelSelector, ObjectMeta } from '../../../objects/generated/meta-v1.ts'

interface GatewayObject {
  readonly apiVersion?: string | undefined
  readonly kind?: string | undefined
  readonly metadata: ObjectMeta
}

interface Words {
  readonly [name: string]: string
}

/** Names an object of a kind, by default in the namespace of whoever names it. */
export interface ObjectReference {
  readonly group?: string | undefined
  readonly kind?: string | undefined
  readonly namespace?: string | undefined
  readonly name: string
}

export interface GatewayClass extends GatewayObject {
  readonly spec: { readonly controllerName: string; readonly parametersRef?: ObjectReference | undefined }
  readonly status?:
    | {
        readonly conditions?: readonly Condition[] | undefined
        readonly supportedFeatures?: readonly { readonly name: string }[] | undefined
      }
    | undefined
}

export interface Gateway extends GatewayObject {
  readonly spec: GatewaySpec
  readonly status?: GatewayStatus | undefined
}

export interface GatewaySpec {
  readonly gatewayClassName: string
  readonly listeners: readonly Listener[]
  readonly addresses?: readonly GatewayAddress[] | undefined
  readonly infrastructure?:
    | {
        readonly parametersRef?: ObjectReference | undefined
        readonly labels?: Words | undefined
        readonly annotations?: Words | undefined
      }
    | undefined
  readonly allowedListeners?: { readonly namespaces?: NamespaceChoice | undefined } | undefined
  readonly tls?:
    | {
        readonly backend?: { readonly clientCertificateRef?: ObjectReference | undefined } | undefined
        readonly frontend?:
          | {
              readonly default?: FrontendTls | undefined
              readonly perPort?:
                | readonly { readonly port: number; readonly tls?: FrontendTls | undefined }[]
                | undefined
            }
          | undefined
      }
    | undefined
}

interface FrontendTls {
  readonly validation?: ClientValidation | undefined
}

/** Which certificates clients must show. */
export interface ClientValidation {
  readonly caCertificateRefs?: readonly ObjectReference[] | undefined
  readonly mode?: string | undefined
}

export interface GatewayAddress {
  readonly type?: string | undefined
  readonly value?: string | undefined
}

export interface Listener {
  readonly name: string
  readonly port: number
  readonly protocol: string
  readonly hostname?: string | undefined
  readonly tls?:
    | {
        readonly mode?: string | undefined
        readonly certificateRefs?: readonly ObjectReference[] | undefined
        readonly options?: Words | undefined
      }
    | undefined
  readonly allowedRoutes?:
    | {
        readonly kinds?: readonly RouteKind[] | undefined
        readonly namespaces?: NamespaceChoice | undefined
      }
    | undefined
}

/** The namespaces whose objects may attach. */
export interface NamespaceChoice {
  readonly from?: string | undefined
  readonly selector?: LabelSelector | undefined
}

/** Further listeners of a Gateway, which others may add. */
export interface ListenerSet extends GatewayObject {
  readonly spec: { readonly parentRef: ObjectReference; readonly listeners: readonly Listener[] }
  readonly status?: Pick<GatewayStatus, 'conditions' | 'listeners'> | undefined
}

export interface RouteKind {
  readonly group?: string | undefined
  readonly kind: string
}

export interface ListenerStatus {
  readonly name: string
  readonly supportedKinds: readonly RouteKind[]
  readonly attachedRoutes: number
  readonly conditions: readonly Condition[]
}

export interface GatewayStatus {
  readonly addresses?: readonly GatewayAddress[] | undefined
  readonly conditions?: readonly Condition[] | undefined
  readonly listeners?: readonly ListenerStatus[] | undefined
  readonly attachedListenerSets?: number | undefined
}

interface RouteOf<Rule> extends GatewayObject {
  readonly spec: {
    readonly parentRefs?: readonly ParentReference[] | undefined
    readonly hostnames?: readonly string[] | undefined
    readonly rules?: readonly Rule[] | undefined
  }
  readonly status?: { readonly parents?: readonly ParentStatus[] | undefined } | undefined
}

export type HttpRoute = RouteOf<HttpRule>

export interface GrpcRoute extends RouteOf<GrpcRule> {
  readonly kind: 'GRPCRoute'
}

/** A route whose bytes the proxy does not read. */
export interface TransportRoute extends RouteOf<Pick<HttpRule, 'backendRefs'>> {
  readonly kind: 'TLSRoute' | 'TCPRoute' | 'UDPRoute'
}

/** A route of any kind; one that names no kind is an HTTPRoute. */
export type AnyRoute = HttpRoute | GrpcRoute | TransportRoute

export interface ParentReference extends ObjectReference {
  readonly sectionName?: string | undefined
  readonly port?: number | undefined
}

export interface ParentStatus {
  readonly parentRef: ParentReference
  readonly controllerName: string
  readonly conditions: readonly Condition[]
}

export interface HttpRule {
  readonly matches?: readonly HttpMatch[] | undefined
  readonly filters?: readonly HttpFilter[] | undefined
  readonly backendRefs?: readonly HttpBackend[] | undefined
  readonly timeouts?:
    | { readonly request?: string | undefined; readonly backendRequest?: string | undefined }
    | undefined
  /** These two come with definitions of the experimental channel. */
  readonly retry?: object | undefined
  readonly sessionPersistence?: object | undefined
}

export interface HttpMatch {
  readonly path?: { readonly type?: string | undefined; readonly value?: string | undefined } | undefined
  readonly method?: string | undefined
  readonly headers?: readonly NamedMatch[] | undefined
  readonly queryParams?: readonly NamedMatch[] | undefined
  /** No field of the API: the match is one of a GRPCRoute, and for such calls only. */
  readonly call?: GrpcMethod | undefined
}

export interface GrpcRule extends Pick<HttpRule, 'filters' | 'backendRefs' | 'sessionPersistence'> {
  readonly matches?: readonly GrpcMatch[] | undefined
}

export interface GrpcMatch {
  readonly method?: GrpcMethod | undefined
  readonly headers?: readonly NamedMatch[] | undefined
}

export interface GrpcMethod {
  readonly type?: string | undefined
  readonly service?: string | undefined
  readonly method?: string | undefined
}

export interface NamedMatch {
  readonly type?: string | undefined
  readonly name: string
  readonly value: string
}

export interface HttpBackend extends ObjectReference {
  readonly port?: number | undefined
  readonly weight?: number | undefined
  readonly filters?: readonly HttpFilter[] | undefined
}

export interface HttpFilter {
  readonly type: string
  readonly requestHeaderModifier?: HeaderModifier | undefined
  readonly responseHeaderModifier?: HeaderModifier | undefined
  readonly requestRedirect?: RequestRedirect | undefined
  readonly cors?: CorsFilter | undefined
  readonly requestMirror?:
    | {
        readonly backendRef: HttpBackend
        readonly percent?: number | undefined
        readonly fraction?: { readonly numerator: number; readonly denominator?: number | undefined } | undefined
      }
    | undefined
  readonly urlRewrite?: { readonly hostname?: string | undefined; readonly path?: PathModifier | undefined } | undefined
}

export interface CorsFilter {
  readonly allowOrigins?: readonly string[] | undefined
  readonly allowCredentials?: boolean | undefined
  readonly allowMethods?: readonly string[] | undefined
  readonly allowHeaders?: readonly string[] | undefined
  readonly exposeHeaders?: readonly string[] | undefined
  readonly maxAge?: number | undefined
}

export interface HeaderModifier {
  readonly set?: readonly NamedValue[] | undefined
  readonly add?: readonly NamedValue[] | undefined
  readonly remove?: readonly string[] | undefined
}

export interface NamedValue {
  readonly name: string
  readonly value: string
}

export interface PathModifier {
  readonly type: string
  readonly replaceFullPath?: string | undefined
  readonly replacePrefixMatch?: string | undefined
}

export interface RequestRedirect {
  readonly scheme?: string | undefined
  readonly hostname?: string | undefined
  readonly port?: number | undefined
  readonly path?: PathModifier | undefined
  readonly statusCode?: number | undefined
}

export interface ReferenceGrant extends GatewayObject {
  readonly spec: {
    readonly from: readonly { readonly group: string; readonly kind: string; readonly namespace: string }[]
    readonly to: readonly { readonly group: string; readonly kind: string; readonly name?: string | undefined }[]
  }
}

/** Says that a Service is spoken to by TLS, and how it proves who it is. */
export interface BackendTlsPolicy extends GatewayObject {
  readonly spec: {
    readonly targetRefs: readonly PolicyTarget[]
    readonly validation: {
      readonly hostname: string
      readonly caCertificateRefs?: readonly ObjectReference[] | undefined
      readonly wellKnownCACertificates?: string | undefined
      readonly subjectAltNames?: readonly SubjectAltName[] | undefined
    }
    readonly options?: Words | undefined
  }
  readonly status?: { readonly ancestors?: readonly AncestorStatus[] | undefined } | undefined
}

export interface PolicyTarget extends Omit<ObjectReference, 'namespace'> {
  /** The name of a port of the Service. */
  readonly sectionName?: string | undefined
}

export interface SubjectAltName {
  readonly type: string
  readonly hostname?: string | undefined
  readonly uri?: string | undefined
}

export interface AncestorStatus {
  readonly ancestorRef: ParentReference
  readonly controllerName: string
  readonly conditions: readonly Condition[]
}

/** What is wrong, in the words of the API and in those of people. */
export interface Fault {
  readonly reason: string
  readonly message: string
}
