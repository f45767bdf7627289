// What the control socket of a member answers: everything that the command asks. A fresh daemon's is in fresh-routes.ts.
import { createReadStream, createWriteStream, mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import type { Readable } from 'node:stream'
import type { ApiServer } from '../apiserver/api-server.ts'
import type { Clock } from '../base/clock.ts'
import type { ObjectRanges } from '../base/cluster-network.ts'
import type { DoctorReport, RemovalView } from '../base/control.ts'
import { messageOf } from '../base/errors.ts'
import type { Client } from '../client/client.ts'
import { mastersGroup } from '../identity/users.ts'
import { lastPeer } from '../peer/errors.ts'
import { readHeld } from '../peer/keys/issued.ts'
import type { OpenImages } from '../images/model/contents.ts'
import { unwrittenFindings } from '../health/node-checks.ts'
import type { Peer } from '../peer/peer.ts'
import { readPeers } from '../peer/records.ts'
import { isLastPeer, type RemovalDeps, removePeer } from '../peer/joining/removal.ts'
import { archiveNames } from '../kubelet/images/archive-names.ts'
import { lastCopiesAt } from '../copies/api.ts'
import type { Journal } from '../store/journal/journal.ts'
import type { StateStore } from '../store/types.ts'
import { withAvailability } from './availability.ts'
import type { SurveyFolder } from '../copies/api.ts'
import { reported, warning } from '../base/findings/finding.ts'
import type { Protection } from '../base/findings/protection.ts'
import { backupRoutes } from './backup-routes.ts'
import type { ClusterAccess } from './cluster-access.ts'
import { type ControlRoutes } from './control-server.ts'
import { dashboardToken } from './dashboard-access.ts'
import { exceptionFindings } from './exception-findings.ts'
import { alreadyMember, peerHoldsVolumes, peerLives, removesItself } from './errors.ts'
import { otherPeerFailed } from '../kubelet/remote/errors.ts'
import { handling, refusing } from './handlers.ts'
import { guardedInFork } from './history/fork-guard.ts'
import { withPrograms } from './program-findings.ts'
import { stateOf } from './fresh-routes.ts'
import { forgetNode, takeDrainStep, withDataSafe } from './leaving.ts'
import { dashboardTokenSeconds } from './limits.ts'
import { imageSendTimeoutMs } from '../kubelet/remote/limits.ts'
import type { Location } from '../tunnel/member/location.ts'
import { callKubelet } from '../kubelet/remote/other-kubelets.ts'
import type { LoadedImages } from './routes.ts'
import { statusOf } from './status.ts'
import { pressureFindings } from './pressure-findings.ts'
import { rebootFindings } from '../upgrade/reboots/findings.ts'
import { readReboots } from '../upgrade/reboots/records.ts'
import { rotationRoutes } from './rotation-routes.ts'
import type { PodNetworkChecker } from './pod-network/on-demand.ts'
import { type ExamineNetwork, survivorRoutes } from './survivor-routes.ts'
import { trustRoutes } from './trust-routes.ts'
import { volumeContentRoutes } from './volumes/volume-content-routes.ts'
import { claimsAt, volumeRoutes } from './volumes/volume-routes.ts'
import { dockerHandlers } from './volumes/docker-routes.ts'
import { copyRoutes } from './volumes/copy-routes.ts'
import { replacingRoutes } from './volumes/replacing-routes.ts'
import { deletedVolumeRoutes } from './volumes/deleted-routes.ts'
import { peerHoldsLastCopies } from './volumes/errors.ts'
import { readVolumes, storedVolumes, withVolumes } from './volumes/overview.ts'

/** The parts of a member that the routes use. */
export interface MemberParts {
  readonly store: StateStore
  readonly journal?: Pick<Journal, 'reach'>
  readonly peer: Peer
  readonly access: ClusterAccess
  readonly api: Pick<ApiServer, 'credentials' | 'transport'>
  readonly client: Client
  readonly clock: Clock
  readonly name: string
  /** The name or address under which people reach this machine now. */
  readonly host: () => string
  readonly ranges?: ObjectRanges
  readonly location?: Pick<Location, 'examine' | 'paths'>
  readonly apiPort: number
  /** On disk: archives of images on their way. */
  readonly archivesDirectory: string
  readonly manage: RemovalDeps
  /** So many machines hold the state. */
  readonly holders?: number
  /** Has other peers take the images that would be lost with this one. Throws SHOAL_PEER_HOLDS_IMAGES. */
  readonly handOverImages: () => Promise<void>
  /** The images that no registry has. */
  readonly images?: OpenImages | undefined
  readonly survey?: SurveyFolder
  /** What is wrong between Pods. */
  readonly examineNetwork?: ExamineNetwork
  readonly checker?: PodNetworkChecker
  readonly protection?: () => Promise<Protection>
  readonly awaitsEdge?: () => boolean
  /** Drains this peer and takes it out of the cluster, unless others did; the daemon forgets who it was, and ends soon after. */
  readonly leave: () => Promise<void>
}

/** A failure is a finding, so that the rest of the report is not lost. */
async function withAdvice(report: DoctorReport, { protection }: MemberParts): Promise<DoctorReport> {
  try {
    return { ...report, advice: (await protection?.())?.advice }
  } catch (error) {
    const failure = warning('check-failed', `cannot check what is unprotected: ${messageOf(error)}`)
    return { ...report, findings: [...report.findings, reported([], failure)] }
  }
}

/** Routes of a member. */
export function memberRoutes(parts: MemberParts): ControlRoutes {
  const { store, peer, clock, name, access } = parts
  const ofState = async (asker?: string): Promise<DoctorReport['findings']> => [
    ...await exceptionFindings(parts.client, clock.wallMs(), asker),
    ...pressureFindings(access.nodes()),
    ...rebootFindings(readReboots(store), peer.peers(), clock.wallMs()),
  ]
  const examine: ExamineNetwork = async (isExamined) =>
    [...await ofState(name), ...await parts.examineNetwork?.(isExamined) ?? []]
  const complete = async (report: DoctorReport): Promise<DoctorReport> => {
    const { accessFindings } = await import('./access-findings.ts')
    const withAccess = { ...report, findings: [...report.findings, ...accessFindings(store, clock.wallMs())] }
    const advised = await withAdvice(withAccess, parts)
    return withAvailability(await withVolumes(withPrograms(advised, access.nodes(), storedVolumes(store)), parts), parts)
  }
  const routes = {
    ...handling({
      state: () => Promise.resolve(stateOf(name, 'member', parts.awaitsEdge?.())),
      status: async () => ({ ...statusOf(parts), volumes: await readVolumes(parts) }),
      readyNodes: () => Promise.resolve({ ready: readyNodes(parts) }),
      kubeconfig: ({ query, caller }) => {
        const server = query.server ?? access.sharedApi() ?? `https://${parts.host()}:${parts.apiPort}`
        return access.adminKubeconfig(server, { ...query, through: caller?.credential, records: parts.api.credentials })
      },
      dashboardToken: async ({ body, caller }) => {
        const transport = parts.api.transport({ name: 'system:shoal', groups: [mastersGroup], through: caller?.credential })
        const { token, expires } = await dashboardToken(transport, body.ttlSeconds ?? dashboardTokenSeconds)
        return { token, expires, address: `https://${parts.host()}:${parts.apiPort}` }
      },
      removePeer: ({ argument, query }) => remove(parts, argument, { isForced: query.force, keepsKeys: query['keep-keys'] }),
      drain: async ({ body }) => {
        if (peer.removed()) return {}
        if (body.step !== 'cancel') peer.survivors.forks.refuse('leaving the cluster')
        if (body.step !== 'cancel' && isLastPeer(readPeers(store), name)) throw lastPeer.make({ name })
        return withDataSafe(name, body, await takeDrainStep(parts.client, clock, name, body), parts.handOverImages)
      },
      leave: async ({ body }) => {
        // It has nothing to hand over any more.
        if (peer.removed()) return parts.leave()
        const isForced = body.force
        // Asked before the Pods are ended: the last peer has nobody to hand over to.
        if (isLastPeer(readPeers(store), name)) throw lastPeer.make({ name })
        const claims = isForced ? [] : await claimsAt(parts.client, name)
        if (claims.length > 0) throw peerHoldsVolumes.make({ peer: name, claims })
        if (!isForced) await parts.handOverImages()
        await parts.leave()
      },
      // What `shoal doctor` on a follower does not see itself.
      findings: async () => complete({ findings: await ofState(), views: [] }),
      loadImage: ({ stream }) => spreadImage(parts, stream),
    }),
    ...refusing(['init', 'join'], () => alreadyMember.make({ name })),
    ...trustRoutes(parts),
    ...survivorRoutes(peer, clock, examine, parts.location, complete, parts.checker),
    ...handling({
      history: async () => {
        const report = await peer.survivors.report()
        return { ...report, findings: [...report.findings, ...unwrittenFindings(peer.health, access.nodes())] }
      },
    }),
    ...volumeRoutes(parts),
    ...volumeContentRoutes(parts),
    ...dockerHandlers(parts.access),
    ...copyRoutes(parts),
    ...replacingRoutes(parts),
    ...deletedVolumeRoutes(parts),
    ...rotationRoutes(parts),
    ...backupRoutes(parts),
  }
  return guardedInFork(routes, () => peer.survivors.forks)
}

const readyNodes = ({ access }: MemberParts): readonly string[] =>
  access.nodes()
    .filter((node) => node.status?.conditions?.some((condition) => condition.type === 'Ready' && condition.status === 'True') === true)
    .map((node) => node.metadata.name ?? '')

/**
 * Takes a peer that is gone out of the API and out of the agreed table, and has the keys replaced that are on its disk. An authority from
 * before its certificates for people were noted goes on: its end would end them all, so people say when. Throws SHOAL_PEER_UNKNOWN,
 * SHOAL_PEER_LIVES, SHOAL_REMOVES_ITSELF, SHOAL_PEER_HOLDS_LAST_COPIES.
 */
async function remove(parts: MemberParts, name: string, { isForced, keepsKeys }: { readonly isForced: boolean; readonly keepsKeys: boolean }): Promise<RemovalView> {
  const state = statusOf(parts).peers.find((peer) => peer.name === name)?.state
  if ((state === 'alive' || state === 'suspect') && !isForced) throw peerLives.make({ peer: name })
  // Nobody hears a removed peer, so its Node would stay. The last peer is refused for being the last.
  if (name === parts.name && !isLastPeer(readPeers(parts.store), name)) throw removesItself.make({ peer: name })
  // One that has left already takes nothing more with it.
  const claims = isForced || state === undefined ? [] : lastCopiesAt(name, storedVolumes(parts.store), parts.access.nodes())
  if (claims.length > 0) throw peerHoldsLastCopies.make({ peer: name, claims })
  const held = readHeld(parts.store)
  const rotates = await removePeer(parts.manage, name, keepsKeys ? undefined : { newKeys: parts.peer.keys.notesIssued() })
  await forgetNode(parts.client, name)
  const askers = new Set(readHeld(parts.store).map(({ askedBy }) => askedBy))
  return { rotates, ended: held.flatMap(({ askedBy, user }) => (askers.has(askedBy) ? [] : [user])) }
}

/** Gives an image archive to every peer: kept on disk once, then sent to each. */
async function spreadImage(parts: MemberParts, archive: Readable): Promise<LoadedImages> {
  mkdirSync(parts.archivesDirectory, { recursive: true, mode: 0o700 })
  const folder = mkdtempSync(join(parts.archivesDirectory, 'spread-'))
  const file = join(folder, 'archive.tar')
  try {
    await pipeline(archive, createWriteStream(file))
    const images = await archiveNames(file, 'that was sent')
    const loaded: { peer: string; images: readonly string[] }[] = []
    const failed: { peer: string; error: string }[] = []
    const targets = parts.peer.peers().filter((record) => record.role === 'peer')
    await Promise.all(
      targets.map(async ({ name }) => {
        try {
          const at = parts.access.endpoint(name)
          if (at === undefined) throw otherPeerFailed.make({ peer: name, reason: 'its address is not known' })
          await callKubelet(name, at, { method: 'POST', path: '/shoal/images', timeoutMs: imageSendTimeoutMs, stream: createReadStream(file) })
          loaded.push({ peer: name, images })
        } catch (error) {
          failed.push({ peer: name, error: messageOf(error) })
        }
      }),
    )
    return { loaded, failed }
  } finally {
    rmSync(folder, { recursive: true, force: true })
  }
}
