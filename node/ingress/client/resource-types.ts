// The resources of Gateway API, for the typed client and informers.
import { resourceType } from '../../client/resource-types.ts'
import { gatewayGroup as group } from '../model/gateway/names.ts'
import type {
  BackendTlsPolicy,
  Gateway,
  GatewayClass,
  GrpcRoute,
  HttpRoute,
  ListenerSet,
  ReferenceGrant,
  TransportRoute,
} from '../model/gateway/types.ts'

export const gatewayClasses = resourceType<GatewayClass>(group, 'v1', 'gatewayclasses', 'GatewayClass', false)
export const gateways = resourceType<Gateway>(group, 'v1', 'gateways', 'Gateway', true)
export const httpRoutes = resourceType<HttpRoute>(group, 'v1', 'httproutes', 'HTTPRoute', true)
export const grpcRoutes = resourceType<GrpcRoute>(group, 'v1', 'grpcroutes', 'GRPCRoute', true)
export const tlsRoutes = resourceType<TransportRoute>(group, 'v1', 'tlsroutes', 'TLSRoute', true)
export const tcpRoutes = resourceType<TransportRoute>(group, 'v1', 'tcproutes', 'TCPRoute', true)
export const udpRoutes = resourceType<TransportRoute>(group, 'v1', 'udproutes', 'UDPRoute', true)
export const listenerSets = resourceType<ListenerSet>(group, 'v1', 'listenersets', 'ListenerSet', true)
export const backendTlsPolicies = resourceType<BackendTlsPolicy>(
  group,
  'v1',
  'backendtlspolicies',
  'BackendTLSPolicy',
  true,
)
/** In the version that all releases of Gateway API have. */
export const referenceGrants = resourceType<ReferenceGrant>(group, 'v1beta1', 'referencegrants', 'ReferenceGrant', true)
