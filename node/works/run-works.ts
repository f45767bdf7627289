// The loops that run on one peer at a time: controllers and the scheduler, each fenced by the epoch in which this peer
// holds the work. A file of its own so that it is loaded last: no client and no Pod of this machine waits for it.
import type { Random } from '../../protocol/base/random.ts'
import type { ApiServer } from '../apiserver/api-server.ts'
import { rehearsalIn } from '../backup/state/objects.ts'
import type { Clock } from '../base/clock.ts'
import type { ObjectRanges } from '../base/cluster-network.ts'
import type { Startable } from '../base/lifecycle.ts'
import type { Logger } from '../base/logger.ts'
import type { Metrics } from '../base/metrics.ts'
import type { SharedObjects } from '../client/shared-objects.ts'
import { createControllers } from '../controllers/manager.ts'
import { copiesController } from '../copies/controller/controller.ts'
import type { Holders } from '../copies/holding/holders.ts'
import { mastersGroup } from '../identity/users.ts'
import type { OpenImages } from '../images/model/contents.ts'
import type { Peer } from '../peer/peer.ts'
import { refuses } from '../platform/refusal.ts'
import { afterLongTurn } from '../platform/turn.ts'
import { createScheduler } from '../scheduler/scheduler.ts'
import { agreedLevel } from '../peer/writes/feature-levels.ts'
import type { StateStore } from '../store/types.ts'
import type { Location } from '../tunnel/member/location.ts'
import { signOfLifeMs } from './limits.ts'
import { acmeLoader } from './acme-loader.ts'
import { aggregationController } from './aggregation-controller.ts'
import { apiServiceController } from './api-service-controller.ts'
import { certificateSigner, userSigner } from './certificate-signer.ts'
import { dnsLoader } from './dns-loader.ts'
import { loopFeatures } from './loop-features.ts'
import { policyStatusController } from './policy-status.ts'
import { scheduledBackup } from './scheduled-backup.ts'
import { secretsAnew } from './secrets-anew.ts'

/** What the works need of the daemon. */
export interface WorksDeps {
  readonly clock: Clock
  readonly logger: Logger
  readonly metrics: Metrics
  readonly random: Random
  readonly store: StateStore
  readonly peer: Peer
  readonly location: Pick<Location, 'heardMs'>
  /** The cluster's; `earlierNetwork` when absent. */
  readonly ranges?: ObjectRanges | undefined
  /** The option of that name. */
  readonly defaultTolerationSeconds?: number | undefined
  /** The way to those who hold copies of volumes. */
  readonly holders: () => Promise<Holders>
  /** The images that no registry has. */
  readonly images?: OpenImages | undefined
  /** Starts a part, and stops it when the daemon ends. */
  readonly run: <Part extends Startable>(part: Part) => Promise<Part>
}

/** Runs them here while the table of works says so. */
export async function runWorks(
  deps: WorksDeps,
  api: ApiServer,
  apiPort: number,
  objects: SharedObjects,
): Promise<void> {
  const { clock, logger, metrics, random, peer, location, ranges, run, store, holders, images } = deps
  // Each term of holding a work writes under its own epoch: what it still has under way when the work is lost, and
  // given back to this peer later, is refused.
  const fenced = (name: string, work: string) => (epoch: number) =>
    api.transport({ name, groups: [mastersGroup] }, () => ({ work, epoch }))
  await run(
    createControllers({
      features: loopFeatures,
      transport: fenced('system:kube-controller-manager', 'controllers'),
      clock,
      logger,
      metrics,
      random,
      membership: peer.members,
      takeover: peer.takeover,
      health: peer.health,
      works: peer.works,
      agreedTimeMs: () => store.appliedTimeMs(),
      objects,
      afterLongTurn,
      ranges,
      defaultTolerationSeconds: deps.defaultTolerationSeconds,
      rehearsal: () => rehearsalIn(store),
      featureLevel: () => agreedLevel(store),
      refuses: (address, port) => refuses(address, port, signOfLifeMs),
      heardMs: (node) => location.heardMs(node),
      // The cluster may get another authority.
      get rootCa() {
        return peer.identity.authority
      },
      get tokenKeyId() {
        return peer.keys.tokenVerifiers()[0]?.keyId
      },
      more: [
        apiServiceController(apiPort, () => agreedLevel(store)),
        aggregationController,
        certificateSigner(userSigner(peer.signing, api.credentials)),
        secretsAnew(store, peer),
        scheduledBackup({
          store,
          peer,
          clock,
          images,
          summaryOf: (node) => api.usage.summary(node),
          survey: async (node, question) => (await holders()).survey(node, question),
          logger: logger.child('daemon'),
        }),
        acmeLoader(metrics),
        dnsLoader(peer.identity.file.cluster),
        policyStatusController,
        copiesController({ cluster: peer.identity.file.cluster, holders, logger: logger.child('controllers') }),
      ],
    }),
  )
  await run(
    createScheduler({
      features: loopFeatures,
      transport: fenced('system:kube-scheduler', 'scheduler'),
      clock,
      logger,
      metrics,
      random,
      membership: peer.members,
      works: peer.works,
      health: peer.health,
      objects,
      afterLongTurn,
    }),
  )
}
