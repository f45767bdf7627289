// What a restore checks besides its objects: whether the cluster that made the backup still runs, whether this one may
// rehearse, and whether the services that it stops can start again.
import { rehearsalLevel } from '../../../protocol/base/levels.ts'
import type { Backup } from '../../backup/file/types.ts'
import type { Candidate } from '../../backup/restoring/order.ts'
import { mergedOrigin, originOf } from '../../backup/restoring/origin.ts'
import { claimNamed, claimsPrefix, rehearsalIn } from '../../backup/state/objects.ts'
import type { Review } from '../../backup/state/restore-wish.ts'
import type { RestoringParts } from '../../backup/state/restoring.ts'
import { scheduleSecretKey } from '../../backup/state/scheduled.ts'
import type { RestoreReport } from '../../base/control.ts'
import type { OriginReport } from '../../base/restoring/status.ts'
import { stringIn } from '../../objects/access.ts'
import { agreedLevel } from '../../peer/writes/feature-levels.ts'
import type { Requests } from '../handlers.ts'
import { checkWrites } from '../undo-check.ts'
import { cannotRehearse, originalResponds } from './errors.ts'
import { type Unplaceable, unplaceable, withMissingNodes } from './missing-nodes.ts'
import { respondingEndpoint, setRehearsal } from './takeover.ts'
import { isWorkload } from './workloads.ts'

interface Parts extends Pick<RestoringParts, 'store' | 'client' | 'clock'> {
  readonly peer: Pick<RestoringParts['peer'], 'identity'>
}

type Query = Partial<Requests['restore']['query']>

const stoppingKinds = new Map([
  ['apps/deployments', 'Deployment'],
  ['apps/daemonsets', 'DaemonSet'],
])

/** Throws SHOAL_SUCCESSOR_BLOCKED if reverting these objects stops a service that could not start again. */
export async function checkReverted(
  parts: Pick<Parts, 'client' | 'clock'>,
  reverted: readonly Candidate[],
): Promise<void> {
  const workloads = reverted.flatMap((candidate) => {
    const kind = stoppingKinds.get(candidate.place.resource)
    return kind === undefined ? [] : [{ ...candidate.object, apiVersion: 'apps/v1', kind }]
  })
  // A restore has one answer, and no way to report progress.
  await checkWrites({ ...parts, say: () => undefined }, workloads, [])
}

function whyNoRehearsal({ store, peer }: Parts, { head }: Backup): string | undefined {
  const has = (resource: string): boolean => store.range(`/registry/${resource}/`, { limit: 1 }).items.length > 0
  if (agreedLevel(store) < rehearsalLevel) return 'some of its nodes need `shoal upgrade`'
  if (head.cluster === peer.identity.file.cluster) return 'it made the backup'
  if (has('core/pods') || has('batch/cronjobs')) return 'it has workloads of its own'
  return store.get(scheduleSecretKey) === undefined ? undefined : 'it has a backup schedule of its own'
}

const emptyLine = (claim: string): string =>
  `the data of ${claim}: the backup was made without --volumes. If you have an archive of it, run ` +
  `\`shoal volume restore ${claim} FILE\`. To accept empty volumes, use --without-volumes`

/** The review of one restore. */
export class RestoreReview implements Review {
  readonly #parts: Parts
  readonly #query: Query
  #origin: OriginReport | undefined
  #workloads: readonly string[] = []
  #unplaceable: readonly Unplaceable[] = []
  /** The missing claims that come back from a backup without volumes. */
  #unsavedClaims: readonly Candidate[] = []

  constructor(parts: Parts, query: Query) {
    this.#parts = parts
    this.#query = query
  }

  /** The restore's report with what the review has found. */
  completed(report: RestoreReport): RestoreReport {
    const emptied = this.#unsavedClaims.flatMap(({ place, object }) => {
      const name = `${place.namespace}/${place.name}`
      const had = stringIn(object, 'spec', 'volumeName')
      const now = claimNamed(this.#parts.store, name)
      const isFilled = report.volumes?.some(({ claim }) => claim === name) === true
      return had === '' || now === undefined || now.spec?.volumeName === had || isFilled ? [] : emptyLine(name)
    })
    const found = { failed: [...report.failed, ...emptied], origin: this.#origin, workloads: this.#workloads }
    return withMissingNodes(this.#parts.store, { ...report, ...found }, this.#unplaceable)
  }

  async selected(backup: Backup, wanted: readonly Candidate[]): Promise<void> {
    const { store, peer } = this.#parts
    const { rehearse = false, namespace, selector } = this.#query
    const workloads = wanted.filter(isWorkload)
    this.#workloads = workloads.map(({ key }) => key)
    this.#unplaceable = unplaceable(store, workloads)
    if (backup.head.volumes === undefined && this.#query['without-volumes'] !== true)
      this.#unsavedClaims = wanted.filter(({ key }) => key.startsWith(claimsPrefix) && store.get(key) === undefined)
    const rehearsed = rehearsalIn(store)
    const reason = rehearse && rehearsed === undefined ? whyNoRehearsal(this.#parts, backup) : undefined
    if (reason !== undefined) throw cannotRehearse.make({ reason })
    if (backup.head.cluster === peer.identity.file.cluster) return
    const origin = originOf(backup, namespace === undefined && selector === undefined)
    const isRehearsal = rehearse || rehearsed !== undefined
    const endpoint = isRehearsal ? undefined : await respondingEndpoint(store, origin)
    if (endpoint !== undefined && this.#query['unless-alive'] === true) throw originalResponds.make({ endpoint })
    this.#origin = { ...mergedOrigin(rehearsed ?? origin, origin), isRehearsal, respondsAt: endpoint }
  }

  async beforeWriting(reverted: readonly Candidate[]): Promise<void> {
    await checkReverted(this.#parts, reverted)
    if (this.#origin?.isRehearsal === true) await setRehearsal(this.#parts.client, this.#origin)
  }
}
