// A machine without the state follows Nodes, Services and endpoints of the whole cluster, and needs only a part of
// each: its outline (node/apiserver/outlines). It asks for that by a parameter of lists and watches. A server of an
// earlier version ignores the parameter and gives whole objects, which do as well.
import type { ApiRequest, Transport } from '../types.ts'

/** With the value `true`, a list or watch of a kind that has outlines gives those. */
export const outlinesParameter = 'shoalOutlines'

const inOutline = (request: ApiRequest): ApiRequest =>
  request.method === 'GET' ? { ...request, query: { ...request.query, [outlinesParameter]: 'true' } } : request

/** The transport for informers that are content with outlines. What is read through it must not be written back. */
export const withOutlines = (transport: Transport): Transport => ({
  send: (request, signal) => transport.send(inOutline(request), signal),
  watch: (request, signal) => transport.watch(inOutline(request), signal),
})
