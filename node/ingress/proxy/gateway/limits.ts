// Limits of what Gateways have and Ingress has not, each with what happens when it is reached.

/**
 * Clients of one UDP port whose answers find their way back; with one more, the one that was silent longest is
 * forgotten.
 */
export const datagramFlows = 4_096
/**
 * A client is forgotten when nothing has passed for so long in either direction. RFC 4787, REQ-5, asks for two minutes.
 */
export const datagramIdleMs = 120_000
/** Bytes that wait to be sent from one socket; further datagrams are dropped. */
export const datagramQueueBytes = 262_144

/** How often a node checks whether a dedicated Gateway's address has come to it, to bind its UDP ports. */
export const datagramRebindMs = 1_000
