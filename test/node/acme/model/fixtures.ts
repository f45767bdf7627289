// Ingresses and Gateways that want certificates.
import type { Gateway, Listener } from '../../../../node/ingress/model/gateway/types.ts'
import type { ObjectMeta } from '../../../../node/objects/generated/meta-v1.ts'
import type { Ingress, IngressTLS } from '../../../../node/objects/generated/networking-v1.ts'

/** An Ingress of Shoal's class that serves all of each host. */
export function ingressOf(
  name: string,
  hosts: readonly string[],
  tls?: readonly IngressTLS[],
  metadata: ObjectMeta = {},
): Ingress {
  const paths = [{ path: '/', pathType: 'Prefix', backend: { service: { name: 'web', port: { number: 80 } } } }]
  return {
    metadata: { namespace: 'default', name, ...metadata },
    spec: { ingressClassName: 'shoal', tls, rules: hosts.map((host) => ({ host, http: { paths } })) },
  }
}

/** A Gateway of Shoal's class with one HTTPS listener, whose Secret has the Gateway's name. */
export function gatewayOf(
  name: string,
  hostname: string | undefined,
  listener: Partial<Listener> = {},
  metadata: ObjectMeta = {},
): Gateway {
  const listeners = [
    { name: 'https', port: 443, protocol: 'HTTPS', hostname, tls: { certificateRefs: [{ name }] }, ...listener },
  ]
  return { metadata: { namespace: 'default', name, ...metadata }, spec: { gatewayClassName: 'shoal', listeners } }
}
