// The API server of a peer, put together: storage, handler, filters and sockets, and the doors for what runs inside the
// daemon. Every peer runs one; they share nothing but the agreed state. Starting opens the port, stopping closes everything.
import type { Random } from '../../protocol/base/random.ts'
import type { Transaction, TransactionResult } from '../../protocol/message/transaction.ts'
import type { AgreedState } from '../base/agreed-state.ts'
import type { Clock } from '../base/clock.ts'
import { earlierNetwork, type ObjectRanges } from '../base/cluster-network.ts'
import type { Startable } from '../base/lifecycle.ts'
import type { Logger } from '../base/logger.ts'
import { lookedUp } from '../base/metrics.ts'
import type { Metrics } from '../base/metrics.ts'
import type { Release } from '../base/releases.ts'
import { shortageOf } from '../base/shortage.ts'
import type { Transport } from '../client/types.ts'
import type { KeyedCertificate, TokenVerifier } from '../identity/ca.ts'
import { outdated } from '../identity/authentication.ts'
import type { ClientCertificate, IsMember, JudgePerson } from '../identity/authentication.ts'
import type { PeerCredentials } from '../identity/credentials.ts'
import { readableNamespaces } from '../identity/readable-namespaces.ts'
import { Tokens } from '../identity/tokens.ts'
import type { User } from '../identity/users.ts'
import { objectsIn, stringIn } from '../objects/access.ts'
import type { JsonObject } from '../objects/json.ts'
import type { ResourceDefinition } from '../resources/types.ts'
import type { StateReader } from '../store/types.ts'
import type { AdmissionOptions } from './admission/types.ts'
import { Auditing } from './audit/auditing.ts'
import type { AuditPlace } from './audit/desk.ts'
import type { Call, Fence } from './call.ts'
import type { RunCommand } from './commands/gate.ts'
import { Aggregation } from './aggregation.ts'
import type { ApiFeatures } from './features.ts'
import { Cohorts } from './flow/cohorts.ts'
import { FlowControl } from './flow/flow-control.ts'
import { InformerPace } from './flow/informer-pace.ts'
import { Room } from './flow/room.ts'
import { WatchPace } from './flow/watch-pace.ts'
import { Handler, type ImageUploads } from './handler.ts'
import { Connections } from './http/connections.ts'
import { Front } from './http/front.ts'
import { Listener } from './http/listener.ts'
import type { ServingCertificate } from './http/listener.ts'
import { answerTeamPath } from './http/team-paths.ts'
import { inProcessTransport } from './in-process.ts'
import type { ClientRecorder, InProcessDeps } from './in-process.ts'
import { healthChecks } from './documents/health.ts'
import { issuerAnswer } from './documents/issuer.ts'
import { ServedKinds } from './kinds.ts'
import type { KubeletConnections } from './kubelets/kubelet-connection.ts'
import { informerShortageShare, shortageShare } from './limits.ts'
import { clientRequests, clientSeconds, unavailableServices } from './metrics.ts'
import type { OpenApi } from './openapi/documents.ts'
import { storedRbac } from './access/rbac-source.ts'
import { allObjects, findObject } from './rest.ts'
import type { Ids, IsGuest, Rest } from './rest.ts'
import { ServerPaths } from './documents/server-paths.ts'
import { Storage } from './storage.ts'
import type { CatchUp } from './team/revocation-check.ts'
import { Authenticator } from './team/authenticator.ts'
import type { CredentialRecords } from './team/credential-records.ts'
import { lastUseRecorder } from './team/last-use.ts'
import { OpenStreams } from './team/open-streams.ts'
import { KubeletUsage } from './usage/kubelet-usage.ts'
import type { UnstoredDeps } from './unstored/types.ts'
import { Upgrades } from './streams/upgrades.ts'

export interface ApiServerDeps {
  readonly store: StateReader
  readonly agreed: AgreedState<Transaction, TransactionResult>
  readonly resources: readonly ResourceDefinition[]
  readonly features: ApiFeatures
  readonly clock: Clock
  readonly random: Random
  readonly ids: Ids
  readonly logger: Logger
  readonly metrics: Metrics
  readonly kubelets: KubeletConnections
  /** What service account tokens are verified by, as the agreed state has it now; new ones are for the first. */
  readonly tokenKeys: () => readonly TokenVerifier[]
  /** Has a token signed, see Tokens. */
  readonly signToken: (keyId: string, input: string) => Promise<string | undefined>
  /** By what servers that answer groups of the API for this one know it. */
  readonly proxyCertificate: () => Promise<KeyedCertificate>
  /** By the agreed table of machines, as this peer has it now. */
  readonly isMember: IsMember
  /** By the same table. */
  readonly isGuest: IsGuest
  readonly isFollower?: Rest['isFollower']
  /** Which certificates of people count, of those that an authority has signed. */
  readonly judgePerson: JudgePerson
  /** Whether this peer knows that it was set back to a snapshot, and has not caught up. */
  readonly isSetBack: () => boolean
  /** Whom this peer then waits for. */
  readonly catchUp?: () => CatchUp
  /** Without it only personal kubeconfigs are listed and revoked. */
  readonly peerCredentials: PeerCredentials | undefined
  /** How long the main thread has waited for a processor in all its life. Without it processors never count as short. */
  readonly mainWaitedMs?: () => number
  /** The release of Kubernetes that the cluster speaks now. */
  readonly release: () => Release
  readonly featureLevel: Rest['featureLevel']
  /** Whether a living peer runs the controllers, or the scheduler. */
  readonly isWorking: UnstoredDeps['isWorking']
  /** Where this peer keeps its audit log. Without it nothing is audited. */
  readonly audit: AuditPlace | undefined
  /** Without it no image can be uploaded. */
  readonly images?: ImageUploads
  /** Runs the routes of the control socket. Without it they are not served. */
  readonly commands?: RunCommand
  /** What paths of our own, such as `/shoal/peers`, answer to those who may read them. */
  readonly views?: { readonly [path: string]: () => Promise<JsonObject> }
}

export interface ApiServerOptions extends AdmissionOptions {
  /** Addresses to listen on. */
  readonly addresses: readonly string[]
  /** 0 takes any free port. */
  readonly port: number
  readonly serving: ServingCertificate
  /** Host and port that discovery tells clients. */
  readonly serverAddress: string
  /** The daemon's options by their flags, for `/flagz`. */
  readonly flags?: { readonly [flag: string]: string }
  /** The cluster's; `earlierNetwork` when absent. */
  readonly ranges?: ObjectRanges | undefined
}

export class ApiServer implements Startable {
  readonly storage: Storage
  readonly tokens: Tokens
  readonly credentials: CredentialRecords
  /** People's kubeconfigs and certificates that are valid now. */
  readonly validCredentials: () => Promise<readonly JsonObject[]>
  readonly usage: KubeletUsage
  readonly #options: ApiServerOptions
  readonly #inProcess: InProcessDeps
  readonly #listeners: readonly Listener[]
  readonly #logger: Logger
  readonly #upgrades: Upgrades
  readonly #auditing: Auditing
  readonly #isMember: IsMember
  readonly #judge: JudgePerson
  readonly #revocations: Authenticator['revocations']
  #port = 0

  constructor(deps: ApiServerDeps, options: ApiServerOptions) {
    this.#options = options
    this.#isMember = deps.isMember
    this.#judge = deps.judgePerson
    this.#logger = deps.logger.child('apiserver')
    this.storage = new Storage(deps)
    const rest = restOf(deps, this.storage, options)
    this.tokens = new Tokens({ clock: deps.clock, keys: deps.tokenKeys, sign: deps.signToken, random: deps.ids, uidOf: (kind, namespace, name) => uidOf(rest, kind, namespace, name) })
    const common = { storage: this.storage, release: deps.release, clock: deps.clock, logger: this.#logger, metrics: deps.metrics }
    const authenticator = new Authenticator({
      ...common,
      tokens: this.tokens,
      outdated: (certificate) => this.#outdated(certificate),
      isSetBack: deps.isSetBack,
      catchUp: deps.catchUp,
    })
    this.#revocations = authenticator.revocations
    const auditing = this.#auditing = new Auditing({ ...common, place: deps.audit, uid: () => deps.ids.uid() })
    const { peerCredentials } = deps
    this.credentials = authenticator.records
    this.validCredentials = async () => {
      const { listCredentials } = await import('./team/revocation.ts')
      return Object.values(listCredentials({ rest, authenticator, peerCredentials })).flat()
    }
    const team = {
      authenticator, auditing,
      noteUse: lastUseRecorder({ ...common, authenticator, peerCredentials }),
      openStreams: new OpenStreams({ ...common, authenticator, hasQuorum: () => deps.agreed.quorum() }),
      teamPaths: (call: Call) => answerTeamPath({ rest, authenticator, auditing, peerCredentials }, call),
      commands: async (call: Call, certificate: ClientCertificate | undefined) =>
        (await import('./commands/gate.ts')).answerCommand({ rest, routes: deps.features.commandRoutes, run: deps.commands }, call, certificate),
    }
    const bearers = { verify: (token: string, audiences: readonly string[]) => authenticator.review(token, audiences) }
    const aggregation = new Aggregation({ rest, clock: deps.clock, certificate: deps.proxyCertificate })
    let documents: Promise<OpenApi> | undefined
    // Nothing in the daemon reads them, and they bring all texts of `kubectl explain` with them.
    const openApi = (): Promise<OpenApi> => documents ??= import('./openapi/documents.ts').then(({ OpenApi }) => new OpenApi(rest))
    const paths = new ServerPaths({
      health: healthChecks({ hasTokenKeys: () => deps.tokenKeys().length > 0, namespaces: () => namespaceNames(rest) }),
      issuer: (path) => issuerAnswer(path, deps.tokenKeys(), options.serverAddress),
      metricsText: () => deps.metrics.text(),
      openApi: async (call, accept) => await aggregation.openApi(call) ?? (await openApi()).answer(call.path, accept, () => aggregation.openApiPaths()),
      views: deps.views,
      release: deps.release,
      nowMs: () => deps.clock.wallMs(),
      flags: options.flags ?? {},
    })
    this.usage = new KubeletUsage({ kubelets: deps.kubelets, clock: deps.clock, logger: this.#logger })
    const handler = new Handler({ rest, features: deps.features, isWorking: deps.isWorking, aggregation, images: deps.images, tokens: this.tokens, bearers, kubelets: deps.kubelets, paths, serverAddress: options.serverAddress, usage: this.usage })
    const renderer = { storage: this.storage, nowMs: () => deps.clock.wallMs() }
    const room = new Room(deps.metrics, deps.clock)
    const connections = new Connections(room, deps.clock, deps.metrics)
    const { mainWaitedMs = () => 0 } = deps
    const areProcessorsShort = shortageOf(deps.clock, mainWaitedMs, shortageShare)
    const flows = new FlowControl(rest, deps.clock)
    deps.metrics.lookUp(() => [flows.nominalSeats()])
    const front = new Front({ handler, loadRollback: deps.features.loadRollback, pace: new WatchPace(deps.clock, areProcessorsShort), flows, room, connections, tokens: this.tokens, ...team, storage: this.storage, readableNamespaces: (user) => readableNamespaces(user, namespaceNames(rest), rest.rbac), renderer, clock: deps.clock, logger: this.#logger, metrics: deps.metrics })
    this.#upgrades = new Upgrades({ front, handler, aggregation, rest, renderer, kubelets: deps.kubelets, logger: this.#logger })
    const pace = new InformerPace(deps.clock, shortageOf(deps.clock, mainWaitedMs, informerShortageShare))
    this.#inProcess = { handler, pace, auditing, storage: this.storage, clock: deps.clock, record: clientRecorder(deps.metrics) }
    deps.metrics.lookUp(() => [lookedUp(unavailableServices, [...allObjects(rest, 'apiregistration.k8s.io', 'apiservices')].map((service) => [{ name: stringIn(service, 'metadata', 'name') }, isAway(service) ? 1 : 0]))])
    const cohorts = new Cohorts(deps.clock, areProcessorsShort, () => room.taken('reads') + room.taken('writes'))
    this.#listeners = options.addresses.map(() => new Listener(options.serving, {
      serve: (exchange) => cohorts.join().then(() => front.serve(exchange)),
      accepted: () => cohorts.accepted(),
      nowMs: () => deps.clock.wallMs(),
      upgrade: (request, socket, head) => void this.#upgrades.handle(request, socket, head),
    }, connections))
  }

  /** The port that is listened on; all addresses have the same. */
  get port(): number {
    return this.#port
  }

  async start(): Promise<void> {
    this.#port = this.#options.port
    for (const [at, address] of this.#options.addresses.entries()) {
      const listener = this.#listeners[at]
      if (listener !== undefined) this.#port = await listener.listen(address, this.#port)
    }
    this.#logger.info('serving the API', { addresses: this.#options.addresses, port: this.#port })
  }

  async stop(): Promise<void> {
    this.#upgrades.close()
    this.#revocations.stop()
    await Promise.all(this.#listeners.map((listener) => listener.close()))
    await this.#auditing.flush()
  }

  /** Who has just joined through another peer is no stranger: before that is said, this peer's copy is brought up to date. */
  async #outdated(certificate: ClientCertificate | undefined): Promise<string | undefined> {
    if (outdated(certificate, this.#isMember, this.#judge) === undefined) return undefined
    await this.storage.fresh()
    return outdated(certificate, this.#isMember, this.#judge)
  }

  /** Ends what machines that were removed still have open here, and what those have of which `isChanged` says that they have other rights by now. */
  dropStrangers(isChanged: IsMember = () => false): void {
    for (const listener of this.#listeners) {
      listener.drop((certificate) => outdated(certificate, this.#isMember, this.#judge) !== undefined
        || (certificate !== undefined && isChanged({ commonName: certificate.commonName, alternativeNames: certificate.alternativeNames })))
    }
  }

  /** The Pods that are bound to a node, as this peer has them now. */
  podsOn(node: string): Iterable<JsonObject> {
    return this.#inProcess.handler.podsOn(node)
  }

  /** New connections get this certificate. */
  renew(serving: ServingCertificate): void {
    for (const listener of this.#listeners) listener.renew(serving)
  }

  /** The API without HTTP, for a user inside the daemon; a fence binds writes to a work. */
  transport(user: User, fence?: () => Fence | undefined): Transport {
    return inProcessTransport(this.#inProcess, user, fence)
  }
}

/** Builds the server of a peer; `start` opens its port. */
export function createApiServer(deps: ApiServerDeps, options: ApiServerOptions): ApiServer {
  return new ApiServer(deps, options)
}

/** Counts what the daemon's own parts ask. */
function clientRecorder(metrics: Metrics): ClientRecorder {
  const [requests, seconds, host] = [metrics.counter(clientRequests), metrics.histogram(clientSeconds), 'in-process']
  return (method, code, tookMs) => {
    requests.add({ method, code: String(code), host })
    seconds.observe({ verb: method, host }, tookMs / 1000)
  }
}

/** Whether nobody answers for an API service. */
const isAway = (service: JsonObject): boolean => objectsIn(service, 'status', 'conditions').some((one) => stringIn(one, 'type') === 'Available' && stringIn(one, 'status') === 'False')

function restOf(deps: ApiServerDeps, storage: Storage, options: ApiServerOptions): Rest {
  const kinds = new ServedKinds(deps.resources, storage, deps.release)
  const rbac = storedRbac({ storage, kinds })
  return {
    storage, kinds, rbac, clock: deps.clock, random: deps.random, ids: deps.ids, isGuest: deps.isGuest, isFollower: deps.isFollower, release: deps.release,
    featureLevel: deps.featureLevel,
    ranges: options.ranges ?? earlierNetwork,
    admissionFeatures: deps.features.admission,
    admission: { defaultTolerationSeconds: options.defaultTolerationSeconds },
  }
}

const namespaceNames = (rest: Rest): readonly string[] => [...allObjects(rest, '', 'namespaces')].map((namespace) => stringIn(namespace, 'metadata', 'name'))

function uidOf(rest: Rest, kind: 'ServiceAccount' | 'Pod' | 'Secret' | 'Node', namespace: string, name: string): string | undefined {
  const found = findObject(rest, '', `${kind.toLowerCase()}s`, namespace, name)
  return found === undefined ? undefined : stringIn(found, 'metadata', 'uid')
}
