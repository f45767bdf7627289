// Who may ask the kubelet's server for what. Users are weighed in the terms in which Kubernetes' kubelet asks, so roles that people have for
// their monitoring hold here too; other machines by who belongs to the cluster now. The server knows only the interface; reviewed-access.ts
// stands behind it. Pure.
// Source: Kubernetes documentation, "Kubelet authentication/authorization".
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { KubeletRequest } from './requests.ts'

/** The subject of a certificate, as Node's TLS gives it: repeated fields are lists. */
export interface CertificateSubject {
  readonly CN?: string | readonly string[]
  readonly O?: string | readonly string[]
}

/** What a caller shows of itself, and what it asks for. */
export interface AccessQuestion {
  /** Of the caller's certificate; undefined unless the CA has signed it. */
  readonly subject: CertificateSubject | undefined
  /** The further names in the same certificate, as Node's TLS gives them: `URI:…, DNS:…`. */
  readonly alternativeNames?: string | undefined
  /** Its SHA-256. */
  readonly fingerprint?: string | undefined
  /** The `Authorization` header. */
  readonly authorization: string | undefined
  readonly method: string
  readonly kind: KubeletRequest['kind']
  /** The image that it asks for. */
  readonly image?: string | undefined
}

/** Why a request is refused: it is not known who asks (401), or he may not (403). */
export interface AccessRefusal {
  readonly httpStatus: 401 | 403
  readonly reason: string
}

export interface Access {
  /** Why the caller may not have what it asks for; undefined if it may. Rejects if nobody can tell at present. */
  refusal(question: AccessQuestion): Promise<AccessRefusal | undefined>
}

/** Why another machine may not have what it asks for now; undefined if it may. Its certificate is of the cluster's CA. */
export type MachineRefusal = (
  certificate: { readonly commonName: string; readonly alternativeNames: string | undefined }, kind: KubeletRequest['kind'], image: string | undefined,
) => string | undefined

/** Answers a request for the copies that a holder has. Which of them a guest may have is decided there: `machine` is the Node that asks, if one does. */
export type ServeCopies = (
  asked: { readonly machine: string | undefined; readonly holder: string; readonly path: string },
  exchange: { readonly request: IncomingMessage; readonly response: ServerResponse },
) => Promise<void>

/** Answers a command that a follower passes on; `target` is its path and query. */
export type ServeCommand = (target: string, exchange: Parameters<ServeCopies>[1]) => Promise<void>

/** The values of a field of a subject. */
export const valuesOf = (field: string | readonly string[] | undefined): readonly string[] => (typeof field === 'string' ? [field] : field ?? [])

/** Whether the holder of the certificate may make all requests, unless it is revoked: administrators only. */
export const isAllowed = (subject: CertificateSubject | undefined): boolean => valuesOf(subject?.O).includes('system:masters')

/** Whether the certificate is that of a machine. Users' certificates never have this group. */
export const isMachine = (subject: CertificateSubject | undefined): boolean => valuesOf(subject?.O).includes('system:nodes')

/** The Node whose certificate it is; undefined for a user's. */
export const machineOf = (subject: CertificateSubject | undefined): string | undefined =>
  (isMachine(subject) ? (valuesOf(subject?.CN)[0] ?? '').replace(/^system:node:/, '') : undefined)

/** A request in the terms of roles: whoever has the verb on one of these subresources of the Node may make it. */
export interface NodeAttributes {
  readonly verb: string
  readonly subresources: readonly string[]
}

const verbs: ReadonlyMap<string, string> = new Map([['GET', 'get'], ['POST', 'create'], ['PUT', 'update'], ['PATCH', 'patch'], ['DELETE', 'delete']])

/** `proxy` is the right to use a kubelet as an API server does. */
const subresources: { readonly [kind in KubeletRequest['kind']]: readonly string[] } = {
  metrics: ['metrics'], containerMetrics: ['metrics'], healthMetrics: ['metrics'], probeMetrics: ['metrics'], resourceMetrics: ['metrics'], statsSummary: ['stats'], statsPast: ['stats'], pods: ['pods', 'proxy'], healthz: ['healthz', 'proxy'],
  containerLogs: ['proxy'], exec: ['proxy'], attach: ['proxy'], portForward: ['proxy'], endpointOut: ['proxy'], loadImage: ['proxy'], sendImage: ['proxy'], sendPackage: ['proxy'], volumeContent: ['proxy'],
  sendImagePart: ['proxy'], heldImages: ['proxy'], keepImage: ['proxy'], volumeCopies: ['proxy'], command: ['proxy'],
  ingressTraffic: ['proxy'], dockerData: ['proxy'],
  runningPods: ['pods', 'proxy'], logHistory: ['proxy'],
}

/** They reach programs in containers, or the data of volumes. Such a request may be a GET, and who may read a node may not do that. */
const streams: readonly KubeletRequest['kind'][] = ['exec', 'attach', 'portForward', 'volumeContent', 'dockerData']

/** What somebody must be allowed to do for this request. */
export const attributesOf = (method: string, kind: KubeletRequest['kind']): NodeAttributes =>
  ({ verb: streams.includes(kind) ? 'create' : verbs.get(method) ?? '', subresources: subresources[kind] })
