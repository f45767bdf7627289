// How a Gateway speaks to the backends of its routes: in which version of HTTP, and by TLS where a BackendTLSPolicy
// says so. A backend whose TLS cannot be had is not spoken to at all. Pure. Source: Gateway API reference,
// BackendTLSPolicy, GatewayBackendTLS, GRPCRoute.
import { policyFor, type PolicyIndex, type PolicyView } from '../../model/gateway/backend-tls.ts'
import { type CertificateWorld, clientCertificateOf } from '../../model/gateway/certificates.ts'
import { fullName } from '../../model/gateway/names.ts'
import type { BackendView } from '../../model/gateway/routes.ts'
import type { Gateway } from '../../model/gateway/types.ts'
import type { ServingInput } from '../../../network/proxy/model.ts'
import { pairOf, targetOf } from '../named.ts'
import type { BackendTls, SubjectName, Target } from '../types.ts'

/** Who is asked for a backend of a rule, or why nobody is. */
export type Reach = (backend: BackendView) => { readonly target?: Target; readonly fault?: string }

function tlsOf({ policy, authorities }: PolicyView): BackendTls {
  const { hostname, subjectAltNames = [] } = policy.spec.validation
  const stated = subjectAltNames.map(({ type, uri = '', hostname: value = '' }): SubjectName =>
    type === 'URI' ? { kind: 'uri', value: uri } : { kind: 'dns', value },
  )
  const names: readonly SubjectName[] = stated.length === 0 ? [{ kind: 'dns', value: hostname }] : stated
  return { serverName: hostname, trust: { names, ...(authorities === undefined ? {} : { authorities }) } }
}

/** See the head of this file. */
export class Targets {
  readonly #input: ServingInput & CertificateWorld
  readonly #policies: PolicyIndex

  constructor(input: ServingInput & CertificateWorld, policies: PolicyIndex) {
    this.#input = input
    this.#policies = policies
  }

  /** For bytes that are passed on as they are: no policy concerns them. */
  readonly plain: Reach = ({ service, port, fault }) => {
    if (service === undefined || port === undefined) return { fault: fault?.message ?? '' }
    return { target: targetOf(service, port, this.#input) }
  }

  /** For the routes of a kind at a Gateway that speaks to backends itself. */
  of(gateway: Gateway, kind: string): Reach {
    return (backend) => {
      const { service, port } = backend
      const plain = this.plain(backend)
      if (plain.target === undefined || service === undefined || port === undefined) return plain
      const target = kind === 'GRPCRoute' ? { ...plain.target, isHttp2: true } : plain.target
      const policy = policyFor(this.#policies, service, port)
      return policy === undefined ? { target } : this.#encrypted(target, policy, gateway)
    }
  }

  #encrypted(target: Target, policy: PolicyView, gateway: Gateway): ReturnType<Reach> {
    if (policy.refused !== undefined)
      return { fault: `The BackendTLSPolicy ${fullName(policy.policy)} is not accepted. Its status says why.` }
    const own = clientCertificateOf(gateway, this.#input)
    if (own?.fault !== undefined)
      return { fault: `The Gateway ${fullName(gateway)} lacks its certificate for backends. Its status says why.` }
    const client = own === undefined ? {} : { client: pairOf(this.#input.secret(own.found)) }
    return { target: { ...target, tls: { ...tlsOf(policy), ...client } } }
  }
}
