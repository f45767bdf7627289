// The volumes as this peer's own copy of the state has them, so that `status`, `doctor` and metrics tell of them
// without a majority too. They are read when somebody asks, and nothing follows them in between.
import { storedReportLease } from '../../backup/state/scheduled.ts'
import type { Clock } from '../../base/clock.ts'
import type { DoctorReport } from '../../base/control.ts'
import type { Family } from '../../base/exposition.ts'
import { lookedUp, type Metrics } from '../../base/metrics.ts'
import type { VolumesStatus, VolumeStatus } from '../../base/volume-status.ts'
import type { Node, PersistentVolume } from '../../objects/generated/core-v1.ts'
import type { StateReader } from '../../store/types.ts'
import {
  copyAge,
  copyDailyBytes,
  copyOverdue,
  copyProblems,
  copyTrialAge,
  deletedBytes,
  volumeBytes,
  volumeRecovered,
} from './metrics.ts'

export interface OverviewParts {
  readonly store: Pick<StateReader, 'range' | 'get'>
  readonly access: { nodes(): readonly Node[] }
  readonly clock: Pick<Clock, 'wallMs'>
}

/** All PersistentVolumes. */
export function storedVolumes(store: Pick<StateReader, 'range'>): readonly PersistentVolume[] {
  const decoder = new TextDecoder()
  return store
    .range('/registry/core/persistentvolumes/')
    .items.map(({ value }): PersistentVolume => JSON.parse(decoder.decode(value)))
}

/** Undefined in a cluster that has no volumes and keeps none. */
export async function readVolumes({ store, access, clock }: OverviewParts): Promise<VolumesStatus | undefined> {
  const { volumesStatusOf } = await import('../../why/volumes/overview.ts')
  const status = volumesStatusOf(storedVolumes(store), access.nodes(), clock.wallMs())
  return status.used.length + status.setAside.length + status.deleted.length === 0 ? undefined : status
}

async function withBackups(report: DoctorReport, { store, clock }: OverviewParts): Promise<DoctorReport> {
  const lease = storedReportLease(store)
  if (lease === undefined) return report
  const { backupFindings } = await import('../../why/volumes/backups.ts')
  return { ...report, findings: [...report.findings, ...backupFindings(lease, clock.wallMs())] }
}

/** The report of `shoal doctor` with the volumes, and with what is wrong with their copies and backups. */
export async function withVolumes(given: DoctorReport, parts: OverviewParts): Promise<DoctorReport> {
  const report = await withBackups(given, parts)
  const volumes = await readVolumes(parts)
  if (volumes === undefined) return report
  const { copyFindings } = await import('../../why/volumes/overview.ts')
  return { ...report, findings: [...report.findings, ...copyFindings(volumes)], volumes }
}

function familiesOf({ used, deleted }: VolumesStatus): readonly Family[] {
  const family = (spec: typeof volumeBytes, figure: (volume: VolumeStatus) => number | undefined): Family =>
    lookedUp(
      spec,
      used.flatMap((volume) => {
        const [namespace = '', persistentvolumeclaim = ''] = volume.claim.split('/')
        const value = figure(volume)
        return value === undefined ? [] : [[{ namespace, persistentvolumeclaim, node: volume.peer }, value] as const]
      }),
    )
  const byPeer = [...Map.groupBy(deleted, ({ peer }) => peer)]
  return [
    family(volumeBytes, ({ sizeBytes }) => sizeBytes),
    family(copyAge, ({ copy }) => (copy?.ageMs === undefined ? undefined : Math.round(copy.ageMs / 1000))),
    family(copyOverdue, ({ copy }) => (copy === undefined ? undefined : Number(copy.isOverdue))),
    family(copyProblems, ({ copy }) => copy?.problems.length),
    family(copyDailyBytes, ({ copy }) => copy?.dailyBytes),
    family(copyTrialAge, ({ copy }) => (copy?.trial === undefined ? undefined : Math.round(copy.trial.ageMs / 1000))),
    family(volumeRecovered, ({ isRecovered }) => Number(isRecovered === true)),
    lookedUp(
      deletedBytes,
      byPeer.map(([node, own]) => [{ node }, own.reduce((sum, { sizeBytes = 0 }) => sum + sizeBytes, 0)]),
    ),
  ]
}

/**
 * Has the metrics tell of all volumes and of backups. Every full peer does: the one with an overdue copy may be dead.
 */
export function recordVolumes(metrics: Metrics, parts: OverviewParts): void {
  metrics.lookUp(async () => {
    const status = await readVolumes(parts)
    return status === undefined ? [] : familiesOf(status)
  })
  metrics.lookUp(async () => {
    const lease = storedReportLease(parts.store)
    if (lease === undefined) return []
    const { backupFamilies } = await import('./backup-metrics.ts')
    return backupFamilies(lease, parts.clock.wallMs())
  })
}
