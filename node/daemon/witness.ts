// What a witness runs on top of its log and vote: a control socket and nothing else. It serves no API and no Pods, and manages
// nothing; the other peers do. It can say how it stands, examine the others, and leave.
import type { Clock } from '../base/clock.ts'
import type { Logger } from '../base/logger.ts'
import { handling, refusing } from '../control/handlers.ts'
import type { Peer } from '../peer/peer.ts'
import { removeSelf } from '../peer/joining/removal.ts'
import type { StateStore } from '../store/types.ts'
import type { ControlRoutes } from '../control/control-server.ts'
import { witnessOnly } from '../control/errors.ts'
import { stateOf } from '../control/fresh-routes.ts'
import type { Location } from '../tunnel/member/location.ts'
import { statusOf } from '../control/status.ts'
import { withOwnPrograms } from '../control/program-findings.ts'
import { answerSurvey, surveyExposure } from '../control/pod-network/survey.ts'
import { survivorRoutes } from '../control/survivor-routes.ts'

export interface WitnessParts {
  readonly store: StateStore
  readonly peer: Peer
  readonly clock: Clock
  readonly logger: Logger
  readonly location?: Pick<Location, 'examine' | 'paths'>
  /** This peer is no member any more: forgets its identity and ends the daemon. */
  readonly farewell: () => void
}

const needingState = [
  'init', 'join', 'kubeconfig', 'invitations', 'invite', 'deleteInvitation', 'removePeer', 'loadImage', 'replaceLostKeys', 'backup', 'restore',
  'rotation', 'rotateKeys', 'upgradeStatus', 'checkUpgrade', 'upgrade', 'abortUpgrade', 'switchOverlay',
] as const

/** What its control socket answers. */
export function witnessRoutes({ store, peer, clock, logger, location, farewell }: WitnessParts): ControlRoutes {
  const { name } = peer.identity.file
  logger.info('this peer witnesses', { name })
  peer.follow({ asked: (from, frame) => answerSurvey({ peer }, from, frame), renewed: () => undefined, removed: () => undefined })
  return {
    ...handling({
      state: () => Promise.resolve(stateOf(name, 'member')),
      status: () => Promise.resolve(statusOf({ store, peer, apiPort: 0 })),
      leave: async () => {
        const removal = { store, clock, commit: peer.agreed.commit.bind(peer.agreed), voters: () => peer.voters(), isPartial: true }
        if (!peer.removed()) await removeSelf(removal, name, () => peer.removed())
        farewell()
      },
    }),
    ...survivorRoutes(peer, clock, undefined, location, async (report) => withOwnPrograms({ ...report, exposure: await surveyExposure({ peer }) }, name, false)),
    ...refusing(needingState, () => witnessOnly.make({ name })),
  }
}
