// What the proxy's table holds of the Services and Secrets that Ingresses and Gateways name. Pure.
import type { Secret, Service, ServicePort } from '../../objects/generated/core-v1.ts'
import { type ServingInput, servingBackends } from '../../network/proxy/model.ts'
import type { ServedCertificate } from './routing.ts'
import type { Target } from './types.ts'

/** Kubernetes documentation, Service, "Application protocol": HTTP/2 over cleartext with prior knowledge. */
const http2Protocol = 'kubernetes.io/h2c'

/** A Service's port as it is asked. */
export function targetOf(service: Service, port: ServicePort, input: ServingInput): Target {
  const { namespace = '', name = '' } = service.metadata
  return {
    service: `${namespace}/${name}`,
    portName: port.name ?? '',
    isHttp2: port.appProtocol === http2Protocol,
    backends: servingBackends(service, port, input),
  }
}

type Pair = Pick<ServedCertificate, 'certificate' | 'key'>

/** The same texts for the same Secret: they are long, and are compared with those of the last table. */
const pairs = new WeakMap<Secret, Pair>()

/** The certificate and the key in a Secret; what it lacks is empty. */
export function pairOf(secret: Secret | undefined): Pair {
  if (secret === undefined) return { certificate: '', key: '' }
  const decoded = (name: string): string => Buffer.from(secret.data?.[name] ?? '', 'base64').toString()
  return pairs.getOrInsertComputed(secret, () => ({ certificate: decoded('tls.crt'), key: decoded('tls.key') }))
}
