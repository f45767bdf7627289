// The audit events of one request. Whoever serves the request tells the trail what happens; the policy decides, once
// the user is known, which events are written and what is in them.
// Source: Kubernetes API reference, audit.k8s.io/v1 Event.
import type { IncomingHttpHeaders } from 'node:http'
import { isIP } from 'node:net'
import { type Clock, microTimestamp } from '../../base/clock.ts'
import type { StatusBody } from '../../client/types.ts'
import type { User } from '../../identity/users.ts'
import { objectIn, stringIn } from '../../objects/access.ts'
import type { Json, JsonObject } from '../../objects/json.ts'
import {
  type Asked,
  type AuditPolicy,
  type AuditStage,
  auditVerdict,
  type AuditVerdict,
} from '../../objects/team/audit-policy.ts'
import { attributesOf } from '../access/authorizing.ts'
import type { Answer, Body } from '../call.ts'
import type { RequestInfo } from '../request-info.ts'
import type { Storage } from '../storage.ts'
import { type Annotated, type AnnotationLevel, decisionAnnotation, withAnnotations } from './annotations.ts'
import { truncated } from './event-line.ts'
import { answeredValue, isTooLong, sentValue, withoutManagedFields } from './objects.ts'
import { annotationsWithoutSecrets, isAboutSecrets, statusWithoutSecrets, withoutSecrets } from './secrecy.ts'

export interface TrailDeps {
  readonly policy: AuditPolicy
  readonly clock: Clock
  readonly storage: Pick<Storage, 'decodeOnce'>
  readonly uid: () => string
  readonly write: (event: JsonObject) => void
}

/** A request as it has arrived. */
export interface Arrival {
  readonly method: string
  /** Path and query. */
  readonly target: string
  readonly query: URLSearchParams
  readonly info: RequestInfo
  readonly headers: IncomingHttpHeaders
  /** The address of the connection's other end; empty within the daemon. */
  readonly address: string
  /** A watch or a stream. */
  readonly isLong: boolean
  /** Whether the body is an object of a kind that this server has, and not something that it passes on. */
  readonly hasObjects: boolean
}

const nobody: User = { name: '', groups: [] }

function userInfo({ name, uid, groups, extra }: User): JsonObject {
  return { username: name || undefined, uid, groups: groups.length === 0 ? undefined : groups, extra }
}

/** What proxies say comes first. Only the last address is more than a claim. */
function sourcesOf({ headers, address }: Arrival): readonly string[] | undefined {
  const claimed = [headers['x-forwarded-for'] ?? [], headers['x-real-ip'] ?? []]
    .flat()
    .flatMap((header) => header.split(','))
  const sources = [...new Set(claimed.map((one) => one.trim()))].filter((one) => isIP(one) !== 0)
  if (address !== '' && sources.at(-1) !== address) sources.push(address)
  return sources.length === 0 ? undefined : sources
}

export class AuditTrail implements Annotated {
  /** The client's own Audit-ID, if it has sent one. */
  readonly id: string
  readonly #deps: TrailDeps
  readonly #arrival: Arrival
  readonly #asked: Asked
  readonly #receivedMs: number
  readonly #annotations: { [key: string]: string } = {}
  /** Undefined until it is known who asks. */
  #verdict: AuditVerdict | undefined
  #isSecret: boolean
  #people: JsonObject = { user: {} }
  #sentMetadata: JsonObject = {}
  #status: JsonObject | undefined
  #request: Json | undefined
  #response: Json | undefined

  constructor(deps: TrailDeps, arrival: Arrival) {
    const {
      info,
      query,
      method,
      headers: { 'audit-id': given },
    } = arrival
    this.#deps = deps
    this.#arrival = arrival
    this.#asked =
      info.kind === 'path'
        ? { ...info, verb: method.toLowerCase() }
        : attributesOf(info, query.get('fieldSelector') ?? '')
    this.#isSecret = isAboutSecrets(this.#asked)
    this.#receivedMs = deps.clock.wallMs()
    this.id = typeof given === 'string' && /^[\w.:-]{1,128}$/.test(given) ? given : deps.uid()
  }

  /** The request comes from this user. */
  authenticated(user: User): void {
    this.#verdict = this.#verdictFor(user)
    this.#people = { user: userInfo(user) }
    this.#write('RequestReceived')
  }

  /** The user acts as another; `constraint` is the verb that has allowed it, if that is a constrained one. */
  impersonated(user: User, constraint: string | undefined): void {
    const authenticationMetadata = constraint === undefined ? undefined : { impersonationConstraint: constraint }
    this.#people = { ...this.#people, impersonatedUser: userInfo(user), authenticationMetadata }
  }

  /** Runs what may add annotations. */
  during<T>(work: () => T): T {
    return withAnnotations(this.#level === 'None' ? undefined : this, work)
  }

  annotate(key: string, value: string, level: AnnotationLevel): void {
    if (level === 'Metadata' || this.#level !== 'Metadata') this.#annotations[key] = value
  }

  /** The request was allowed, and its body has arrived. */
  async sent(body: Body): Promise<void> {
    const { verb } = this.#asked
    // The name of a new object is in the body alone.
    const isWhole = verb === 'create' || verb === 'update'
    if (!this.#arrival.hasObjects || this.#level === 'None' || (this.#level === 'Metadata' && !isWhole)) return
    const value = await sentValue(body)
    if (value === undefined) return
    if (isWhole) this.#sentMetadata = objectIn(value, 'metadata')
    const recorded = this.#recorded(value)
    if (this.#level !== 'Metadata') this.#request = recorded
  }

  /** The handler has answered. */
  answered(answer: Answer): void {
    if (!this.#arrival.hasObjects) return
    if (answer.kind === 'value' && answer.value['kind'] === 'Status') return this.#tookStatus(answer.value)
    if (this.#level !== 'RequestResponse') return
    if (isTooLong(answer)) return void Object.assign(this.#annotations, truncated)
    const value = answeredValue(this.#deps.storage, answer)
    this.#response = value === undefined ? undefined : this.#recorded(value)
  }

  /** The request is refused. */
  refused(status: StatusBody): void {
    const refusal: JsonObject = JSON.parse(JSON.stringify(status))
    this.#tookStatus(refusal)
  }

  /** The head of the answer is sent. */
  started(code: number): void {
    this.#status = { metadata: {}, ...this.#status, code }
    if (this.#arrival.isLong && this.#verdict !== undefined) this.#write('ResponseStarted')
  }

  /** The request is over. `code` counts if no answer has begun. */
  ended(code: number): void {
    this.#status ??= { metadata: {}, code }
    if (this.#verdict !== undefined) return this.#write('ResponseComplete')
    // Of a request that was not authenticated Kubernetes writes this one event.
    this.#verdict = this.#verdictFor(nobody)
    this.#write('ResponseStarted')
  }

  get #level(): AuditVerdict['level'] {
    return this.#verdict?.level ?? 'None'
  }

  #verdictFor(user: User): AuditVerdict {
    const verdict = auditVerdict(this.#deps.policy, user, this.#asked)
    return this.#isSecret && verdict.level !== 'None' ? { ...verdict, level: 'Metadata' } : verdict
  }

  #recorded(value: Json): Json {
    const safe = withoutSecrets(value)
    this.#isSecret ||= safe !== value
    return this.#verdict?.omitManagedFields === true ? withoutManagedFields(safe) : safe
  }

  #tookStatus(answer: JsonObject): void {
    const { status, message, reason, details, code } = answer
    this.#status = { metadata: {}, status, message, reason, details, code }
    if (this.#level === 'RequestResponse' && !this.#isSecret) this.#response = answer
  }

  #objectRef(): JsonObject | undefined {
    const [asked, { info }] = [this.#asked, this.#arrival]
    if (asked.kind === 'path' || info.kind === 'path') return undefined
    const sent = (field: string): string | undefined => stringIn(this.#sentMetadata, field) || undefined
    return {
      resource: asked.resource,
      namespace: asked.namespace || sent('namespace'),
      name: asked.name || sent('name'),
      uid: sent('uid'),
      apiGroup: asked.group || undefined,
      apiVersion: info.version,
      resourceVersion: sent('resourceVersion'),
      subresource: asked.subresource || undefined,
    }
  }

  /** A read, and a request that was not allowed, have got nowhere near the data. */
  #shownStatus(): JsonObject | undefined {
    const wasAllowed = this.#annotations[decisionAnnotation] === 'allow'
    const mayQuote =
      this.#isSecret && wasAllowed && this.#arrival.method !== 'GET' && this.#status?.['status'] === 'Failure'
    return mayQuote ? statusWithoutSecrets(this.#status ?? {}) : this.#status
  }

  #write(stage: AuditStage): void {
    if (this.#level === 'None' || this.#verdict?.omitStages.includes(stage) === true) return
    const { target, headers } = this.#arrival
    const annotations = this.#isSecret ? annotationsWithoutSecrets(this.#annotations) : this.#annotations
    this.#deps.write({
      kind: 'Event',
      apiVersion: 'audit.k8s.io/v1',
      level: this.#level,
      auditID: this.id,
      stage,
      requestURI: target,
      verb: this.#asked.verb,
      ...this.#people,
      sourceIPs: sourcesOf(this.#arrival),
      userAgent: headers['user-agent']?.slice(0, 1024),
      objectRef: this.#objectRef(),
      responseStatus: this.#shownStatus(),
      requestObject: this.#request,
      responseObject: this.#response,
      requestReceivedTimestamp: microTimestamp(this.#receivedMs),
      stageTimestamp: microTimestamp(this.#deps.clock.wallMs()),
      annotations: Object.keys(annotations).length === 0 ? undefined : annotations,
    })
  }
}
