// Connects a monitor to a full peer: its state, its view of the others, its questions and its control routes. The
// explanations are loaded only by the peer that reports, and the code that sends with the first message.
import { lookup } from 'node:dns/promises'
import type { PeerId } from '../../protocol/base/ids.ts'
import type { PeerRecord } from '../../protocol/engine/types.ts'
import { rehearsalIn } from '../backup/state/objects.ts'
import type { Finding } from '../base/findings/finding.ts'
import type { Startable } from '../base/lifecycle.ts'
import type { Logger } from '../base/logger.ts'
import type { ControlRoutes } from '../control/control-server.ts'
import { handling } from '../control/handlers.ts'
import type { Secret } from '../objects/generated/core-v1.ts'
import type { JsonObject } from '../objects/json.ts'
import { DataDirectory } from '../peer/data-directory.ts'
import { secretsPrefix } from '../peer/keys/secrets-at-rest.ts'
import type { Peer } from '../peer/peer.ts'
import { agreedLevel } from '../peer/writes/feature-levels.ts'
import { rebootFindings } from '../upgrade/reboots/findings.ts'
import { readReboots } from '../upgrade/reboots/records.ts'
import { historyChecks } from './history-checks.ts'
import { historyFile, jsonIn } from './history-file.ts'
import type { KnownAddresses } from './known-addresses.ts'
import { machineChecks } from './machine-checks.ts'
import { type Receiver, receiverNamespace, receiverPrefix, receiversIn } from './model/receivers.ts'
import { Monitor } from './monitor.ts'
import type { SiteCheckParts } from './site-checks.ts'
import type { SurveyDeps } from './survey.ts'
import type { ClusterView, MonitorDeps } from './types.ts'

type Findings = readonly Finding[]

/** The parts of a full peer that its monitor uses. */
export interface PeerParts extends SurveyDeps {
  readonly peer: Peer
  readonly logger: Logger
  readonly dataDirectory: string
  readonly location: { examine(): Promise<{ readonly findings: Findings }> }
  readonly network: { examine(isExamined: (node: string) => boolean): Promise<Findings> }
  /** Without them, this peer starts no site checks. */
  readonly sites?: SiteCheckParts
}

/** A monitor as the daemon sees it. */
export interface PeerMonitor extends Startable, Pick<Monitor, 'deliveries'> {
  readonly routes: ControlRoutes
  /** Answers another machine's question; undefined if it is about something else, or not from a full peer. */
  answer(from: PeerId, frame: Uint8Array): Promise<Uint8Array | undefined>
}

const topic = 'problems'
const silentInRehearsal = 'this cluster is a rehearsal, and sends nothing until `shoal promote`'

const fullPeers = (peer: Peer): readonly PeerRecord[] => peer.peers().filter(({ role }) => role === 'peer')
const namesOf = (records: readonly PeerRecord[]): readonly string[] => records.map(({ name }) => name).sort()

function viewOf(peer: Peer): ClusterView {
  // A removed peer has not lost its quorum: it has nothing to report any more.
  if (peer.removed()) return { hasQuorum: true, runsControllers: false, peers: [], missing: [] }
  const gone = peer.members.members().filter(({ state }) => state === 'dead' || state === 'left')
  const goneIds = new Set(gone.map(({ peerId }) => peerId))
  const others = peer.peers().filter((record) => record.peer !== peer.peerId)
  return {
    hasQuorum: peer.agreed.quorum(),
    runsControllers: peer.works.epoch('controllers') !== undefined,
    peers: namesOf(others.filter((record) => record.role === 'peer' && !goneIds.has(record.peer))),
    missing: namesOf(others.filter((record) => goneIds.has(record.peer))),
    unhealthy: peer.health.unhealthy(),
  }
}

function storedReceivers({ store }: PeerParts): readonly Receiver[] {
  // A ping from a rehearsal would hide an outage of the original.
  if (rehearsalIn(store) !== undefined) return []
  const { items } = store.range(`${secretsPrefix}${receiverNamespace}/${receiverPrefix}`)
  return receiversIn(items.map(({ value }): Secret => JSON.parse(Buffer.from(value).toString())))
}

/** The checks of `shoal doctor` that `shoal why` lacks, without the one that starts a probe on every machine. */
async function examine(parts: PeerParts): Promise<Findings> {
  const { peer, store, clock, location, network } = parts
  const reboots = rebootFindings(readReboots(store), peer.peers(), clock.wallMs())
  // A cluster without receivers does not pay for the traffic.
  if (storedReceivers(parts).length === 0 || peer.removed()) return reboots
  const asked = namesOf(peer.survivors.examined().asked)
  const [ofPeers, ofTunnel, ofNetwork] = await Promise.all([
    peer.survivors.examine(),
    location.examine(),
    network.examine((node) => asked.includes(node)),
  ])
  return [...reboots, ...ofPeers.findings, ...ofTunnel.findings, ...ofNetwork]
}

function senderOf(parts: PeerParts): Pick<MonitorDeps, 'send' | 'refreshAddresses'> {
  let known: Promise<KnownAddresses> | undefined
  async function open(): Promise<KnownAddresses> {
    const module = await import('./known-addresses.ts')
    const file = new DataDirectory(parts.dataDirectory).receiverAddresses
    return new module.KnownAddresses({
      file,
      clock: parts.clock,
      logger: parts.logger,
      resolve: (host) => lookup(host, { all: true }),
    })
  }
  return {
    send: async (...what) => (await import('./sending.ts')).send(...what, (await (known ??= open())).lookup),
    refreshAddresses: async () => {
      const receivers = storedReceivers(parts)
      if (receivers.length > 0 || known !== undefined) await (await (known ??= open())).refresh(receivers)
    },
  }
}

function monitorDeps(parts: PeerParts): MonitorDeps {
  const { peer, clock, logger, dataDirectory, sites } = parts
  const common = { self: peer.identity.file.name, clock, view: () => viewOf(peer) }
  let survey: MonitorDeps['survey'] | undefined
  let checkSites: (() => void) | undefined
  const ofMachine = machineChecks({ ...common, dataDirectory, examine: () => examine(parts) })
  const ofHistory = historyChecks({ survivors: peer.survivors, peers: () => peer.peers(), clock })
  const deps: MonitorDeps = {
    ...common,
    logger,
    storage: historyFile(new DataDirectory(dataDirectory).problems),
    ownProblems: async () => [...(await ofHistory.problems()), ...(await ofMachine())],
    lostQuorum: ofHistory.lostQuorum,
    receivers: () => storedReceivers(parts),
    ...senderOf(parts),
    survey: async () => {
      const { hasSites, surveyor } = await import('./survey.ts')
      if (checkSites === undefined && sites !== undefined && hasSites(parts))
        checkSites = (await import('./site-checks.ts')).siteChecks({ ...parts, ...sites, ...deps })
      checkSites?.()
      survey ??= surveyor(parts)
      return survey()
    },
    ask: async (name, question) => {
      const to = fullPeers(peer).find((record) => record.name === name)
      const reply = to && (await peer.ask(to.peer, Buffer.from(JSON.stringify({ what: topic, ...question }))))
      return reply !== undefined && 'frame' in reply ? jsonIn(reply.frame) : undefined
    },
  }
  return deps
}

/** Makes the monitor of a full peer. */
export function monitorOf(parts: PeerParts): PeerMonitor {
  const { peer, store } = parts
  const monitor = new Monitor(monitorDeps(parts))
  let unsubscribe: (() => void) | undefined
  let answerVisit: ((question: JsonObject) => Promise<object>) | undefined
  async function answer(asker: string, question: JsonObject): Promise<object> {
    if (!('visit' in question)) return monitor.answer(asker, question)
    const { visitAnswerer } = await import('../sites/remote-visits.ts')
    answerVisit ??= visitAnswerer(parts.clock)
    return answerVisit(question)
  }
  return {
    start: () => {
      unsubscribe = peer.health.onChange(() => monitor.hurry())
      return monitor.start()
    },
    stop: () => {
      unsubscribe?.()
      return Promise.resolve(monitor.stop())
    },
    deliveries: () => monitor.deliveries(),
    answer: async (from, frame) => {
      const question = jsonIn(frame)
      const asker = question['what'] === topic ? fullPeers(peer).find((record) => record.peer === from) : undefined
      return asker && Buffer.from(JSON.stringify(await answer(asker.name, question)))
    },
    routes: handling({
      problems: async () => ({ ...(await monitor.history()), featureLevel: agreedLevel(store) }),
      testReceiver: async ({ body }) => ({
        sender: peer.identity.file.name,
        failure: rehearsalIn(store) === undefined ? await monitor.test(body.name) : silentInRehearsal,
      }),
    }),
  }
}
