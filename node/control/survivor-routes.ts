// What the control socket answers when agreement may be gone: what is wrong, the preview of a recovery, the recovery itself, new
// keys after one without the old, and taking a newer incarnation. Full peers and witnesses share them; guests can recover nothing.
import type { PeerId } from '../../protocol/base/ids.ts'
import type { Clock } from '../base/clock.ts'
import { timestamp } from '../base/clock.ts'
import type { DoctorReport } from '../base/control.ts'
import type { RecoveryPreview } from '../base/findings/recovery-preview.ts'
import { reportOrShorter } from '../health/doctor.ts'
import { healthFindings } from '../health/node-checks.ts'
import type { Peer } from '../peer/peer.ts'
import type { RecoveryPlan } from '../peer/recovery/recovery-plan.ts'
import { keysNotLost } from './errors.ts'
import type { Location } from '../tunnel/member/location.ts'
import { type ControlRoutes } from './control-server.ts'
import { podNetworkProblems } from '../why/network/check-words.ts'
import { handling } from './handlers.ts'
import type { PodNetworkChecker } from './pod-network/on-demand.ts'
import { ownExceptionFindings } from './exception-findings.ts'

/** What is wrong beside the peers' own ways, on the ways to the Nodes that are examined; a witness has no Pods. */
export type ExamineNetwork = (isExamined: (node: string) => boolean) => Promise<DoctorReport['findings']>

/** What is known of the tunnel and the machine's networks. */
type Located = Pick<Location, 'examine' | 'paths'>

type ExaminedPeer = Pick<Peer, 'survivors' | 'agreed' | 'health' | 'time' | 'identity'>

/** Adds what only a full peer knows. */
type Complete = (report: DoctorReport) => Promise<DoctorReport>

/** The routes of `shoal doctor`, of the paths between machines, and of taking a newer incarnation: every machine has them. */
export function doctorRoutes(
  peer: ExaminedPeer,
  network: ExamineNetwork = () => Promise.resolve([]),
  location?: Located,
  complete?: Complete,
  checker?: PodNetworkChecker,
): ControlRoutes {
  const { survivors, agreed, health } = peer
  const examine = async (): Promise<DoctorReport> => {
    const names = new Set(survivors.examined().asked.map(({ name }) => name))
    const [{ findings, ...seen }, more, below, podNetwork, exposure] = await Promise.all([
      survivors.examine(),
      network((node) => names.has(node)),
      location?.examine(),
      checker?.check(),
      checker?.exposure(),
    ])
    const tried = (podNetwork ?? []).flatMap(podNetworkProblems)
    const disks = [...agreed.disks.troubles(), ...healthFindings(health)]
    const exceptions = ownExceptionFindings()
    const own = {
      ...below,
      findings: [...disks, ...(below?.findings ?? []), ...findings, ...more, ...tried, ...exceptions],
      ...seen,
      podNetwork,
      exposure,
    }
    const report = await complete?.(own) ?? own
    return {
      ...report,
      findings: report.findings.toSorted((a, b) => Number(a.level === 'warning') - Number(b.level === 'warning')),
    }
  }
  return handling({
    doctor: () => {
      const [clock, name] = [peer.time.clock, peer.identity.file.name]
      return reportOrShorter({ clock, health, name, examinePeers: () => survivors.examine() }, examine())
    },
    history: () => survivors.report(),
    paths: async () => ({ paths: await location?.paths() }),
    rejoin: () => {
      survivors.rejoin()
      return Promise.resolve()
    },
  })
}

/** The same with those of `shoal recover`. */
export function survivorRoutes(
  peer: ExaminedPeer & Pick<Peer, 'keys'>,
  clock: Clock,
  network?: ExamineNetwork,
  location?: Located,
  complete?: Complete,
  checker?: PodNetworkChecker,
): ControlRoutes {
  const { survivors, keys } = peer
  return {
    ...doctorRoutes(peer, network, location, complete, checker),
    ...handling({
      previewRecovery: async () => preview(await survivors.plan(), keys.signers(), clock.wallMs()),
      recover: async ({ body }) => ({ chosen: (await survivors.recover(body.incarnation)).name }),
      fork: async () => ({ fork: await survivors.forks.view() }),
      keepSide: async ({ body }) => ({ chosen: await survivors.forks.keep(body.node, body.incarnation) }),
      bumpRevision: async ({ body }) => ({ chosen: await survivors.forks.bumpRevision(body.incarnation) }),
      replaceLostKeys: async () => {
        const signers = keys.signers()
        // Each is asked: a peer of whom nothing was heard yet, as after a recovery, counts as alive.
        const present = [survivors.sight(), ...(await survivors.look()).flatMap(({ sight }) => sight ?? [])]
        const holders = present.filter(({ peer: one }) => signers.includes(one)).map(({ name }) => name)
        if (holders.length > 0) throw keysNotLost.make({ holders })
        await keys.replace(clock.wallMs())
      },
    }),
  }
}

/** The plan as people read it. `signers` can open the keys that the cluster signs by. */
export function preview({ chosen, survivors, missing, ahead }: RecoveryPlan & { readonly kind: 'recover' }, signers: readonly PeerId[], nowMs: number): RecoveryPreview {
  const forgetful = survivors.filter(({ mayVote }) => !mayVote).map(({ name }) => name)
  return {
    incarnation: chosen.lineage.incarnation,
    chosen: chosen.name,
    survivors: survivors.map(({ name, role, lastTerm, lastIndex, commit, newestMs }) => ({
      name, role, term: lastTerm, lastIndex, agreedIndex: commit, newest: timestamp(newestMs), ageMs: Math.max(0, nowMs - newestMs),
    })),
    missing: missing.map(({ peer, name }) => ({ name, voter: chosen.voters.includes(peer) })),
    keysLost: !survivors.some(({ opensKeys }) => opensKeys),
    keyHolders: missing.filter(({ peer }) => signers.includes(peer)).map(({ name }) => name),
    ahead: ahead.map(({ name }) => name),
    ...(forgetful.length === 0 ? {} : { forgetful }),
  }
}
