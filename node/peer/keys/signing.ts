// Signing for the cluster: certificates of members and of an administrator, and service account tokens. A peer that can open
// the cluster's keys signs itself; any other asks one that can, over a stream between the two. The one that signs first makes
// sure that it knows the newest state, and looks there what the asker may have (signing-rules.ts).
import { required } from '../../../protocol/base/assert.ts'
import type { PeerId } from '../../../protocol/base/ids.ts'
import { timeLevel } from '../../../protocol/base/levels.ts'
import type { Transaction, TransactionResult } from '../../../protocol/message/transaction.ts'
import type { Clock } from '../../base/clock.ts'
import type { Logger } from '../../base/logger.ts'
import type { KeyedCertificate } from '../../identity/ca.ts'
import { issueClient, issueFrontProxy, issueNode, type NodeRequest } from '../../identity/certificates.ts'
import { rootCommandId } from '../../identity/credentials.ts'
import { readUnsigned, signToken } from '../../identity/tokens.ts'
import { issueUser, requestedUser } from '../../identity/user-certificates.ts'
import { adminUser } from '../../identity/users.ts'
import { apiAddressOf } from '../../objects/services/fixed-addresses.ts'
import type { Refusals } from '../wire/refusals.ts'
import type { Reply } from '../writes/asking.ts'
import { agreedLevel } from '../writes/feature-levels.ts'
import type { ClusterKeys } from './cluster-keys.ts'
import { noAgreement, noSigner } from '../errors.ts'
import { issuedTransaction } from './issued.ts'
import { signWaitMs } from '../limits.ts'
import { isObject, parseObject, peerKeyOf, peerRecord, readClusterNetwork, readPeers, strings, type Json } from '../records.ts'
import { approvedSeconds, namesOf, refusalOf, type RuleDeps, type SignQuestion } from './signing-rules.ts'

/** Signatures by name: certificates as PEM (`node`, `serving`, `certificate`) or a token's `signature`, base64url. */
type Signed = { readonly [part: string]: string }

/** What came of a question: undefined when this peer cannot open the key. */
type Outcome = { readonly signed: Signed } | { readonly refused: string } | undefined

export interface SigningDeps extends RuleDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly refusals: Refusals
  readonly keys: ClusterKeys
  readonly ask: (to: PeerId, frame: Uint8Array) => Promise<Reply>
  /** Whether a peer seems to be there. */
  readonly alive: (peer: PeerId) => boolean
  readonly commit: (transaction: Transaction, timeoutMs: number) => Promise<TransactionResult>
  /** Resolves when this peer's state has everything that was agreed before the call. Rejects with SHOAL_NO_AGREEMENT. */
  readonly barrier: (timeoutMs: number) => Promise<unknown>
}

export class Signing {
  readonly #deps: SigningDeps
  readonly #self: PeerId

  constructor(deps: SigningDeps, self: PeerId) {
    this.#deps = deps
    this.#self = self
  }

  /**
   * Certificates of this member, or of one that it lets in, with `proof`. The agreed table says which addresses they name.
   * Throws SHOAL_NO_SIGNER, SHOAL_CERTIFICATE_REFUSED.
   */
  async node(request: NodeRequest, proof?: Json): Promise<{ readonly node: string; readonly serving: string }> {
    const [node, serving] = await this.#must({ what: 'node', index: this.#deps.store.appliedIndex(), ...request, proof }, ['node', 'serving'])
    return { node: required(node, 'a certificate'), serving: required(serving, 'a certificate') }
  }

  /** A certificate of the group that may do everything, which names `id` unless an older peer signs it. Throws SHOAL_NO_SIGNER. */
  async administrator(csr: string, id?: string): Promise<string> {
    const [certificate] = await this.#must({ what: 'administrator', csr, id }, ['certificate'])
    return required(certificate, 'a certificate')
  }

  /** A certificate with which an API server passes requests on. Throws SHOAL_NO_SIGNER. */
  async frontProxy(csr: string): Promise<string> {
    const [certificate] = await this.#must({ what: 'front-proxy', csr }, ['certificate'])
    return required(certificate, 'a certificate')
  }

  /** A certificate for the user that a request names, for so many seconds. Throws SHOAL_NO_SIGNER, SHOAL_CERTIFICATE_REFUSED. */
  async user(csr: string, seconds: number | undefined): Promise<string> {
    // Whoever signs elsewhere answers nothing for a bad request, like one who cannot sign.
    await requestedUser(csr)
    const [certificate] = await this.#must({ what: 'user', csr, seconds }, ['certificate'])
    return required(certificate, 'a certificate')
  }

  /** The signature of a token, base64url; undefined when nobody who holds the key can be reached, or signs it. */
  async token(keyId: string, input: string): Promise<string | undefined> {
    const answer = await this.#signed({ what: 'token', keyId, input }, ['signature'])
    return 'refused' in answer ? undefined : answer.parts[0]
  }

  /** The authorities that the cluster has now, PEM, as somebody says who can sign; undefined when nobody can be reached. */
  async authorities(): Promise<string | undefined> {
    const answer = await this.#signed({ what: 'authorities' }, ['authorities'])
    return 'refused' in answer ? undefined : answer.parts[0]
  }

  /** The answer to another peer's question; undefined when it is about something else. */
  async answer(from: PeerId, frame: Uint8Array): Promise<Uint8Array | undefined> {
    const question = readQuestion(parseObject(frame))
    if (question === undefined) return undefined
    const outcome = await this.#answer(from, question)
    const { store, logger, refusals } = this.#deps
    const about = { peer: from, name: peerRecord(parseObject(store.get(peerKeyOf(from))?.value))?.name, what: question.what, ...aboutToken(question) }
    if (outcome !== undefined && 'refused' in outcome) refusals.refused('signature', from, { ...about, reason: outcome.refused })
    // Each Pod has tokens; whoever else was let in by another peer's word should be found later.
    else if (outcome !== undefined && question.what !== 'authorities') logger[question.what === 'token' && 'account' in about ? 'debug' : 'info']('signed for another peer', about)
    return Buffer.from(JSON.stringify(outcome === undefined ? {} : 'signed' in outcome ? outcome.signed : outcome))
  }

  /** Whoever was removed a moment ago gets nothing, so this peer must know the newest state. */
  async #answer(from: PeerId, question: SignQuestion): Promise<Outcome> {
    if (!this.#opens(question)) return undefined
    try {
      await this.#deps.barrier(signWaitMs)
    } catch (error) {
      if (!noAgreement.is(error)) throw error
      return { refused: `who is a member cannot be known now: ${error.message}` }
    }
    return this.#sign(question, from)
  }

  async #must(question: SignQuestion, parts: readonly string[]): Promise<readonly string[]> {
    const answer = await this.#signed(question, parts)
    if ('refused' in answer) throw noSigner.make({ asked: this.#signers().length, why: answer.refused })
    return answer.parts
  }

  async #signed(question: SignQuestion, parts: readonly string[]): Promise<{ readonly parts: readonly string[] } | { readonly refused: string }> {
    const { alive, ask } = this.#deps
    const own = await this.#sign(question, this.#self)
    if (own !== undefined) return 'refused' in own ? own : { parts: parts.map((part) => required(own.signed[part], part)) }
    const others = this.#signers().filter((peer) => peer !== this.#self)
    const frame = Buffer.from(JSON.stringify(question))
    let refused = ''
    for (const peer of [...others.filter(alive), ...others.filter((other) => !alive(other))]) {
      const reply = await ask(peer, frame)
      const answer = 'frame' in reply ? parseObject(reply.frame) : undefined
      const found = strings(parts.map((part) => answer?.[part]))
      if (found.length === parts.length) return { parts: found }
      if (typeof answer?.['refused'] === 'string') refused = answer['refused']
    }
    return { refused }
  }

  /** Who may be able to sign. A witness does not see to whom the keys are sealed, and asks all. */
  #signers(): readonly PeerId[] {
    const { keys, store } = this.#deps
    const known = keys.signers()
    return known.length > 0 ? known : readPeers(store).filter(({ role }) => role === 'peer').map(({ peer }) => peer)
  }

  #opens(question: SignQuestion): boolean {
    const { keys } = this.#deps
    return (question.what === 'token' ? keys.tokenPrivateKey(question.keyId) : keys.authority()) !== undefined
  }

  async #sign(question: SignQuestion, from: PeerId): Promise<Outcome> {
    const { keys, clock, store } = this.#deps
    const nowMs = clock.wallMs()
    const refused = this.#opens(question) ? refusalOf(question, from, this.#deps, nowMs) : undefined
    if (refused !== undefined) return { refused }
    if (question.what === 'token') {
      const key = keys.tokenPrivateKey(question.keyId)
      return key === undefined ? undefined : { signed: { signature: signToken(key, question.input) } }
    }
    const issuer = keys.authority()
    if (issuer === undefined) return undefined
    const timeless = { ...issuer, omitsStart: agreedLevel(store) >= timeLevel }
    switch (question.what) {
      case 'authorities': return { signed: { authorities: required(keys.authorities(), 'the authorities') } }
      case 'administrator': {
        const certificate = await issueClient(timeless, adminUser, question.csr, nowMs, from, question.id)
        // What is not listed must not outlive a rotation.
        return { signed: { certificate: question.id === rootCommandId ? certificate : await this.#noted(certificate, issuer, from) } }
      }
      case 'front-proxy': return { signed: { certificate: await issueFrontProxy(timeless, question.csr, nowMs, from) } }
      case 'user': {
        const certificate = await issueUser(issuer, question.csr, approvedSeconds(store, question.csr) || undefined, nowMs)
        return { signed: { certificate: await this.#noted(certificate, issuer, from) } }
      }
      case 'node': {
        const { hosts, guests, servesApi } = namesOf(store, question.peer)
        const apiAddress = apiAddressOf(readClusterNetwork(store).services)
        const { node, serving } = await issueNode(timeless, { ...question, hosts: [...hosts, ...guests], apiAddress }, nowMs, servesApi)
        // Servers show beside their certificate how clients of an earlier authority get to the present one.
        return { signed: { node, serving: [serving, ...keys.chain()].join('') } }
      }
    }
  }

  /** A person's certificate, which holds after a rotation of the keys if that was agreed. Without a majority it only holds until then. */
  async #noted(certificate: string, issuer: KeyedCertificate, askedBy: PeerId): Promise<string> {
    const { store, clock, commit, logger } = this.#deps
    try {
      await commit(issuedTransaction(store, certificate, issuer.certificate, askedBy, clock.wallMs()), signWaitMs)
    } catch (error) {
      if (!noAgreement.is(error)) throw error
      logger.warn('a certificate for a person could not be noted; it ends with the next rotation of the keys', { reason: error.details.reason })
    }
    return certificate
  }
}

/** Whose token it is, for the log. */
function aboutToken(question: SignQuestion): { readonly account?: string; readonly user?: string; readonly token?: string } {
  const token = question.what === 'token' ? readUnsigned(question.input) : undefined
  if (token === undefined) return {}
  const { subject, id } = token
  return { ...('groups' in subject ? { user: subject.name } : { account: `${subject.namespace}/${subject.name}` }), token: id }
}

function readQuestion(value: Json | undefined): SignQuestion | undefined {
  const { what, index, peer, name, nodeCsr, servingCsr, csr, keyId, input, id } = value ?? {}
  if (what === 'authorities') return { what }
  if (what === 'token') return typeof keyId === 'string' && typeof input === 'string' ? { what, keyId, input } : undefined
  if (what === 'administrator' || what === 'front-proxy') return typeof csr === 'string' ? { what, csr, id: typeof id === 'string' ? id : undefined } : undefined
  if (what === 'user') return typeof csr === 'string' ? { what, csr, seconds: typeof value?.['seconds'] === 'number' ? value['seconds'] : undefined } : undefined
  if (what !== 'node' || typeof index !== 'number' || typeof peer !== 'string' || typeof name !== 'string') return undefined
  if (typeof nodeCsr !== 'string' || typeof servingCsr !== 'string') return undefined
  const proof = value?.['proof']
  return { what, index, peer, name, hosts: [], nodeCsr, servingCsr, proof: isObject(proof) ? proof : undefined }
}
