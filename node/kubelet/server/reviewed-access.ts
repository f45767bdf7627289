// Asks the API who the callers of the kubelet's server are (TokenReview) and what they may do (SubjectAccessReview),
// and remembers the answers as long as Kubernetes' kubelet does, except for credentials that can be revoked. For other
// machines nobody is asked, so that logs and streams do not wait for it: which of them belong to the cluster is known
// here, and looked up for each request. Callers without a name are refused.
import { createHash } from 'node:crypto'
import type { Clock } from '../../base/clock.ts'
import type { Client } from '../../client/client.ts'
import { subjectAccessReviews, tokenReviews } from '../../client/resource-types.ts'
import { certificateFacts, credentialOf } from '../../identity/credentials.ts'
import type { UserInfo } from '../../objects/generated/authentication-v1.ts'
import { kubeconfigFact } from '../../objects/team/settings.ts'
import { accessAllowedMs, accessAnswers, accessRefusedMs, tokenKnownMs } from '../limits.ts'
import { attributesOf, isAllowed, isMachine, valuesOf } from './access.ts'
import type { Access, AccessQuestion, AccessRefusal, CertificateSubject, MachineRefusal } from './access.ts'

export interface ReviewedAccessDeps {
  /** As the node, which may ask for reviews. */
  readonly client: Client
  readonly clock: Pick<Clock, 'bootMs'>
  /** Without it no other machine may ask for anything. */
  readonly machineRefusal?: MachineRefusal | undefined
}

interface Answer<T> {
  readonly value: T
  readonly untilMs: number
}

export class ReviewedAccess implements Access {
  readonly #deps: ReviewedAccessDeps
  readonly #nodeName: string
  /** By the digest of their tokens. */
  readonly #users = new Map<string, Answer<UserInfo>>()
  /** By user and right. */
  readonly #decisions = new Map<string, Answer<boolean>>()

  constructor(deps: ReviewedAccessDeps, nodeName: string) {
    this.#deps = deps
    this.#nodeName = nodeName
  }

  async refusal({
    subject,
    alternativeNames,
    fingerprint = '',
    authorization,
    method,
    kind,
    image,
  }: AccessQuestion): Promise<AccessRefusal | undefined> {
    if (isMachine(subject)) {
      const [commonName = ''] = valuesOf(subject?.CN)
      const { machineRefusal = () => 'no other machine is known here' } = this.#deps
      const reason = machineRefusal({ commonName, alternativeNames }, kind, image)
      return reason === undefined ? undefined : { httpStatus: 403, reason: `Forbidden (${reason})` }
    }
    const extra = certificateFacts(fingerprint, alternativeNames)
    const isRoot = isAllowed(subject) && credentialOf({ extra }) === undefined
    if (isRoot) return undefined
    const user = userOf(subject, extra) ?? (await this.#holderOf(authorization))
    if (user === undefined) return { httpStatus: 401, reason: 'Unauthorized' }
    const { verb, subresources } = attributesOf(method, kind)
    for (const subresource of subresources) if (await this.#isGranted(user, verb, subresource)) return undefined
    return {
      httpStatus: 403,
      reason: `Forbidden (user=${user.username}, verb=${verb}, resource=nodes, subresource(s)=[${subresources.join(' ')}])`,
    }
  }

  async #holderOf(authorization: string | undefined): Promise<UserInfo | undefined> {
    const token = /^Bearer +([^ ]+)$/i.exec(authorization?.trim() ?? '')?.[1]
    if (token === undefined) return undefined
    const digest = createHash('sha256').update(token).digest('base64')
    const known = this.#known(this.#users, digest)
    if (known !== undefined) return known
    const { status } = await this.#deps.client.resource(tokenReviews).create({ metadata: {}, spec: { token } })
    // A refusal is not remembered: the token may be newer than this peer's copy of the state.
    if (status?.authenticated !== true || status.user === undefined) return undefined
    // A personal kubeconfig ends at once when it is taken back.
    const isPersonal = status.user.extra?.[kubeconfigFact] !== undefined
    return isPersonal ? status.user : this.#remember(this.#users, digest, status.user, tokenKnownMs)
  }

  async #isGranted({ username, uid, groups, extra }: UserInfo, verb: string, subresource: string): Promise<boolean> {
    const spec = {
      user: username,
      uid,
      groups,
      extra,
      resourceAttributes: { verb, version: 'v1', resource: 'nodes', subresource, name: this.#nodeName },
    }
    const question = JSON.stringify(spec)
    const known = this.#known(this.#decisions, question)
    if (known !== undefined) return known
    const { status } = await this.#deps.client.resource(subjectAccessReviews).create({ metadata: {}, spec })
    const isNowGranted = status?.allowed === true
    if (credentialOf({ groups, extra }) !== undefined) return isNowGranted
    return this.#remember(this.#decisions, question, isNowGranted, isNowGranted ? accessAllowedMs : accessRefusedMs)
  }

  #known<T>(answers: ReadonlyMap<string, Answer<T>>, question: string): T | undefined {
    const answer = answers.get(question)
    return answer !== undefined && this.#deps.clock.bootMs() < answer.untilMs ? answer.value : undefined
  }

  #remember<T>(answers: Map<string, Answer<T>>, question: string, value: T, forMs: number): T {
    // Written anew, it is the youngest again.
    answers.delete(question)
    const [oldest] = answers.keys()
    if (answers.size >= accessAnswers && oldest !== undefined) answers.delete(oldest)
    answers.set(question, { value, untilMs: this.#deps.clock.bootMs() + forMs })
    return value
  }
}

/** Whom a certificate of the cluster's CA names. */
function userOf(subject: CertificateSubject | undefined, extra: UserInfo['extra']): UserInfo | undefined {
  const [username] = valuesOf(subject?.CN)
  return username === undefined
    ? undefined
    : { username, groups: [...valuesOf(subject?.O), 'system:authenticated'], extra }
}
