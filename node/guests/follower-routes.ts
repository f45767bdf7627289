// What the control socket of a follower answers beyond a guest's: everything. Most is a holder's answer as it is; where
// a command speaks of the machine on which it runs, this one puts itself in.
import { type Clock, delay } from '../base/clock.ts'
import type { ClusterStatus, DoctorReport } from '../base/control.ts'
import { required } from '../../protocol/base/assert.ts'
import { handling } from '../control/handlers.ts'
import type { ControlRequest } from '../control/route.ts'
import { controlRoutes } from '../control/routes.ts'
import type { NamedImages } from '../images/keeper.ts'
import type { ClusterAccess } from '../control/cluster-access.ts'
import type { ControlCall, ControlRoutes, Relayed } from '../control/control-server.ts'
import { noHolder } from '../control/errors.ts'
import { otherPeerFailed } from '../kubelet/remote/errors.ts'
import { holderAnswerMs } from './limits.ts'
import type { Passing } from './commands.ts'

export interface FollowerParts {
  readonly passing: Pick<Passing, 'pass' | 'isInReach'>
  readonly clock: Clock
  readonly access: Pick<ClusterAccess, 'adminKubeconfig' | 'sharedApi'>
  /** Where people reach the API through this machine. */
  readonly ownApi: () => string
  /** The cluster as this machine sees it by itself. */
  readonly ownStatus: () => ClusterStatus
}

/**
 * What a holder answers to a question; undefined if none does in time, so that what a follower knows itself is shown
 * all the same.
 */
async function askHolder<Answer>(
  { passing, clock }: Pick<FollowerParts, 'passing' | 'clock'>,
  { method = 'GET', path }: ControlRequest<Answer>,
): Promise<Answer | undefined> {
  if (!passing.isInReach()) return undefined
  const ask = async (): Promise<Answer | undefined> => {
    try {
      const answer = await passing.pass({ method, target: path })
      const text = await answer.text()
      return answer.isOk ? JSON.parse(text) : undefined
    } catch (error) {
      if (!noHolder.is(error) && !otherPeerFailed.is(error) && !isCutOff(error)) throw error
      return undefined
    }
  }
  return Promise.race([ask(), delay(clock, holderAnswerMs).then(() => undefined)])
}

const isCutOff = (error: unknown): boolean => error instanceof Error && 'code' in error && error.code === 'ECONNRESET'

/**
 * A holder's status as that of this machine, which alone knows its process, its lease, and that it was removed. Pure.
 */
export function statusThrough(told: ClusterStatus, own: ClusterStatus): ClusterStatus {
  const self = own.peers.find(({ pid }) => pid !== undefined)
  const peers = told.peers.map(({ pid: _pid, ...peer }) => {
    if (peer.peerId !== self?.peerId) return peer
    return {
      ...peer,
      pid: required(self.pid, 'a process'),
      ...(self.trouble === undefined ? {} : { trouble: self.trouble }),
      ...(self.finding === undefined ? {} : { finding: self.finding }),
    }
  })
  return { ...told, peers, removed: own.removed }
}

/** The report of `shoal doctor` with what only the state shows. */
export async function withFindingsOfState(
  report: DoctorReport,
  parts: Pick<FollowerParts, 'passing' | 'clock'>,
): Promise<DoctorReport> {
  const told = await askHolder(parts, controlRoutes.findings.request())
  if (told === undefined) return report
  // Volumes and single points of failure are only in the holder's report.
  return { ...told, ...report, findings: [...report.findings, ...told.findings] }
}

/** The images that any object names. Without an answer nothing may be removed. */
export async function namedInState(parts: Pick<FollowerParts, 'passing' | 'clock'>): Promise<NamedImages> {
  const told = await askHolder(parts, controlRoutes.namedImages.request())
  return { images: new Set(told?.images), isCurrent: told?.isCurrent === true }
}

/** They take the place of a guest's. */
export function followerRoutes(parts: FollowerParts): ControlRoutes {
  const { passing, access, ownApi, ownStatus } = parts
  const pass = (call: ControlCall): Promise<Relayed> =>
    passing.pass({ ...call, ...required(call.line, 'the line of a request') }, call.argument)
  return {
    ...handling({
      status: async () => {
        const told = await askHolder(parts, controlRoutes.status.request())
        return told === undefined ? ownStatus() : statusThrough(told, ownStatus())
      },
      // Made here, so that it ends if this machine is removed.
      kubeconfig: ({ query }) => access.adminKubeconfig(query.server ?? access.sharedApi() ?? ownApi(), query),
    }),
    [controlRoutes.dashboardToken.name]: async (call) => {
      const answer = await pass(call)
      return answer.isOk ? { ...JSON.parse(await answer.text()), address: ownApi() } : answer
    },
    // The argument names a machine, and no holder removes itself.
    [controlRoutes.removePeer.name]: pass,
    [controlRoutes.trustPeer.name]: pass,
    '*': pass,
  }
}
