// Who makes a request, by all ways that the cluster knows: a certificate, a token that the cluster has signed, the
// token of a personal kubeconfig, or one of an OpenID provider. It also says when such a credential counts no more.
// What the user may do is not asked here.
import { type Clock, timestamp } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import type { Metrics } from '../../base/metrics.ts'
import { ApiError } from '../../client/errors.ts'
import { authenticate, type ClientCertificate, type Credentials } from '../../identity/authentication.ts'
import { credentialOf } from '../../identity/credentials.ts'
import { tokenIssuer, type Tokens } from '../../identity/tokens.ts'
import { anonymousUser, authenticated, issuerFact, type User } from '../../identity/users.ts'
import { authenticationSetting, kubeconfigFact } from '../../objects/team/settings.ts'
import { serviceUnavailable, unauthorized } from '../status.ts'
import type { Storage } from '../storage.ts'
import { CredentialRecords, revocationOf } from './credential-records.ts'
import { isPersonalToken, Kubeconfigs, personOf } from './kubeconfigs.ts'
import { RevocationCheck, type RevocationCheckDeps } from './revocation-check.ts'
import type { SignIn } from './sign-in-setting.ts'
import { StoredSetting, type StoredSettingDeps } from './stored-setting.ts'

export interface AuthenticatorDeps extends StoredSettingDeps, Pick<RevocationCheckDeps, 'isSetBack' | 'catchUp'> {
  readonly tokens: Pick<Tokens, 'verify'>
  readonly storage: Pick<Storage, 'store' | 'commit' | 'fresh' | 'isCurrent'>
  /** Why a certificate that is valid counts no more; undefined if it does. */
  readonly outdated: (certificate: ClientCertificate | undefined) => Promise<string | undefined>
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
}

/** Whom a token stands for. */
export interface Bearer {
  readonly user: User
  readonly expiresMs: number
  readonly audiences: readonly string[]
  /** Whether the cluster has signed it: that of a service account or of a session. */
  readonly isOwn: boolean
  /** The OpenID provider that has signed it. */
  readonly issuer?: string
}

const askForAnother = 'ask an administrator for a new one (`shoal user add`)'
const takenBack = `this kubeconfig was taken back, or has expired; ${askForAnother}`
const getCertificate = 'for a new admin kubeconfig, run `shoal add HOST` again, or `shoal kubeconfig` as root on a node'
const cutOff = 'this node reaches no quorum, so it cannot know whether the kubeconfig still counts; ask another node'

/** Whether {@link Authenticator.lapse} can ever say something of this user. */
export const mayLapse = (user: User): boolean =>
  credentialOf(user) !== undefined || user.extra?.[issuerFact] !== undefined

/** The user for a session that is made of such a token. It ends if the cluster stops believing the token's provider. */
export const sessionUserOf = ({ user, issuer }: Bearer): User =>
  issuer === undefined ? user : { ...user, extra: { ...user.extra, [issuerFact]: [issuer] } }

export class Authenticator {
  readonly kubeconfigs: Kubeconfigs
  readonly records: CredentialRecords
  readonly revocations: RevocationCheck
  readonly #deps: AuthenticatorDeps
  readonly #setting: StoredSetting<SignIn>
  #last: SignIn | undefined

  constructor(deps: AuthenticatorDeps) {
    this.#deps = deps
    this.kubeconfigs = new Kubeconfigs(deps.storage)
    this.records = new CredentialRecords(deps.storage, deps.clock)
    this.revocations = new RevocationCheck(deps, this.records)
    this.#setting = new StoredSetting(deps, authenticationSetting.name, async (data) => {
      const { signInOf } = await import('./sign-in-setting.ts')
      return (this.#last = await signInOf(deps, data, this.#last))
    })
    deps.metrics.lookUp(async () => (await this.signIn())?.providers.families() ?? [])
  }

  /** How people sign in; undefined in a cluster that has no such setting. */
  signIn(): Promise<SignIn> | undefined {
    return this.#setting.current()
  }

  /** The user who asks for `path`. Throws 401, and 503 if this peer cannot tell. */
  async user(credentials: Credentials, path: string): Promise<User> {
    const outdated = await this.#deps.outdated(credentials.certificate)
    if (outdated !== undefined) throw unauthorized(outdated)
    const user = await authenticate(credentials, this)
    if (user === undefined) throw unauthorized(this.#expiry(credentials))
    // A connection may last longer than the certificate with which it began.
    const isPersonsCertificate = credentials.certificate?.isUnverified !== true && credentialOf(user) !== undefined
    const expiry = isPersonsCertificate ? this.#expiry(credentials) : undefined
    const refusal = (await this.revocations.refusalOf(user)) ?? expiry
    if (refusal !== undefined) throw unauthorized(refusal)
    const openPaths = user === anonymousUser ? (await this.signIn())?.anonymousPaths : undefined
    if (openPaths?.includes(path) === false) throw unauthorized()
    return user
  }

  /**
   * Whom a token stands for; undefined if nobody here knows it. Throws 401 where its bearer can be told why it is
   * refused, and 503.
   */
  async verify(token: string, audiences: readonly string[]): Promise<Bearer | undefined> {
    // The tokens of people are for the API alone.
    const isForApi = audiences.includes(tokenIssuer)
    if (isPersonalToken(token)) return isForApi ? this.#person(token) : undefined
    const verdict = isForApi ? await (await this.signIn())?.providers.judge(token) : undefined
    if (verdict === undefined) return this.#own(token, audiences)
    if ('refusal' in verdict) throw unauthorized(verdict.refusal)
    return { ...verdict, user: authenticated(verdict.user), audiences: [tokenIssuer], isOwn: false }
  }

  /** The same for who only wants to know whether it counts. */
  async review(token: string, audiences: readonly string[]): Promise<Bearer | undefined> {
    try {
      return await this.verify(token, audiences)
    } catch (error) {
      if (error instanceof ApiError && error.code === 401) return undefined
      throw error
    }
  }

  /** Why what a user came with counts no more, by this peer's copy of the state; undefined if it does. */
  async lapse(user: User): Promise<string | undefined> {
    const { extra } = user
    const [id] = extra?.[kubeconfigFact] ?? []
    const [issuer] = extra?.[issuerFact] ?? []
    if (id !== undefined && (this.kubeconfigs.byId(id)?.expiresMs ?? 0) <= this.#deps.clock.wallMs()) return takenBack
    const isBelieved = issuer === undefined || (await this.signIn())?.providers.find(issuer) !== undefined
    if (!isBelieved) return 'the cluster no longer believes the provider at which this session began'
    return revocationOf(this.#deps.storage.store, user)
  }

  #expiry({ certificate }: Credentials): string | undefined {
    const expiresMs = certificate?.expiresMs ?? Infinity
    const hasExpired = expiresMs < this.#deps.clock.wallMs()
    return hasExpired ? `the client certificate expired at ${timestamp(expiresMs)}; ${getCertificate}` : undefined
  }

  async #own(token: string, audiences: readonly string[]): Promise<Bearer | undefined> {
    const found = await this.#deps.tokens.verify(token, audiences)
    if (found === undefined) return undefined
    if (mayLapse(found.user)) {
      if (found.user.extra?.[kubeconfigFact] !== undefined) await this.#catchUp()
      const lapse = await this.lapse(found.user)
      if (lapse !== undefined) throw unauthorized(lapse)
    }
    return { ...found, isOwn: true }
  }

  async #person(token: string): Promise<Bearer> {
    await this.#catchUp()
    const record = this.kubeconfigs.byToken(token)
    if (record === undefined) throw unauthorized(takenBack)
    if (record.expiresMs <= this.#deps.clock.wallMs())
      throw unauthorized(`this kubeconfig expired at ${timestamp(record.expiresMs)}; ${askForAnother}`)
    return { user: personOf(record), expiresMs: record.expiresMs, audiences: [tokenIssuer], isOwn: false }
  }

  /** A kubeconfig may have been made or taken back through another peer a moment ago. */
  async #catchUp(): Promise<void> {
    if ((await this.#deps.storage.fresh()) !== undefined) throw serviceUnavailable(cutOff)
  }
}
