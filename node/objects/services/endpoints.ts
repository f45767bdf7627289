// What an EndpointSlice says of itself: the Service that it belongs to, and its endpoints.
import type { Service } from '../generated/core-v1.ts'
import type { Endpoint, EndpointSlice } from '../generated/discovery-v1.ts'

/** The endpoints as a list: the API writes null where there are none. */
export function endpointsIn(slice: EndpointSlice): readonly Endpoint[] {
  return slice.endpoints ?? []
}

/** Names the Service of an EndpointSlice. */
export const serviceNameLabel = 'kubernetes.io/service-name'

/** The key of the Service, `namespace/name`, as an index wants it: none for a slice that names no Service. */
export function serviceKeys({ metadata }: EndpointSlice): readonly string[] {
  const name = metadata.labels?.[serviceNameLabel]
  return name === undefined ? [] : [`${metadata.namespace ?? ''}/${name}`]
}

/** Marks the endpoints of a headless Service. DNS and Ingress use them, and the Service proxy does not. */
export const headlessLabel = 'service.kubernetes.io/headless'

/** Names the proxy of a Service that the built-in one is to ignore. */
export const proxyNameLabel = 'service.kubernetes.io/service-proxy-name'

/** Whether another Service proxy is responsible for the Service and its endpoints. */
export const hasOtherProxy = ({ metadata }: Service): boolean => metadata.labels?.[proxyNameLabel] !== undefined

/** Names the writer of an EndpointSlice. */
export const managedByLabel = 'endpointslice.kubernetes.io/managed-by'

/** Its value on the slices that are derived from a Service's selector. */
export const managedBy = 'endpointslice-controller.k8s.io'
