// Keeps a second server off a database's files where the order of a plan cannot: the first one is not the plan's to
// stop, or its workload is gone and its Pod is still terminating.
import { ifOutOfReach } from '../../client/errors.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { serveSameDatabase, writeSameFiles, writesDatabase } from '../../objects/volumes/writers.ts'
import { servicesIn } from '../convert/selection.ts'
import type { Conversion, ProjectObject } from '../convert/types.ts'
import { filesTaken, objectStays } from './errors.ts'
import { keyOf, serviceOf } from './kinds.ts'
import { removalMs } from './limits.ts'
import { writesFiles } from './jobs.ts'
import { podOf } from './plan.ts'
import { readRunning, readWorkloads } from './reading.ts'
import { pause, type Session } from './session.ts'
import { isStopped, replicasOf } from './stopping.ts'

/** A stopped service counts, since `shoal start` would run it. */
const isServer = (object: ProjectObject): boolean =>
  object.kind === 'DaemonSet' || (object.kind === 'Deployment' && (replicasOf(object) !== 0 || isStopped(object)))

/** Two that are deployed so already are not refused: that would only keep the project from being repaired. */
function refuseNewPairs(
  wanted: readonly ProjectObject[],
  others: readonly ProjectObject[],
  live: readonly ProjectObject[],
  conflict: typeof writeSameFiles,
): void {
  const deployed = (object: ProjectObject): ProjectObject | undefined =>
    wanted.includes(object) ? live.find((each) => keyOf(each) === keyOf(object)) : object
  const isPair = (one: ProjectObject | undefined, other: ProjectObject | undefined): boolean =>
    one !== undefined && other !== undefined && [one, other].every(isServer) && conflict(podOf(one), podOf(other))
  for (const one of wanted) {
    const other = others.find((each) => each !== one && isPair(one, each) && !isPair(deployed(one), deployed(each)))
    if (other === undefined) continue
    const { name, namespace = '' } = other.metadata
    throw filesTaken.make({ service: serviceOf(one), other: name, namespace })
  }
}

/** `selected` is the part of `whole` that is deployed. Pure. Throws SHOAL_FILES_TAKEN. */
export function checkWriters(whole: Conversion, selected: Conversion, live: readonly ProjectObject[]): void {
  const untouched = live.filter((object) => selected.inactive.includes(serviceOf(object)))
  refuseNewPairs(selected.objects, [...selected.objects, ...untouched], live, serveSameDatabase)
  const inFile = servicesIn(whole)
  const renamed = untouched.filter((object) => !inFile.has(serviceOf(object)))
  refuseNewPairs(selected.objects, renamed, live, writeSameFiles)
}

/** Throws SHOAL_FILES_TAKEN if another namespace has taken over a database's folder, and the user may see that. */
export async function checkOtherDatabases(
  { client, namespace }: Session,
  { objects }: Conversion,
  live: readonly ProjectObject[],
): Promise<void> {
  if (!objects.map(podOf).some(writesDatabase)) return
  const all = await readWorkloads({ client, namespace: undefined }).catch(ifOutOfReach([]))
  const others = all.filter(({ metadata }) => metadata.namespace !== namespace)
  refuseNewPairs(objects, others, live, serveSameDatabase)
}

/** Waits for the terminating Pods of deleted services that write the same files. Throws SHOAL_OBJECT_STAYS. */
export async function awaitFormerWriters(session: Session, writes: readonly ProjectObject[]): Promise<void> {
  const { clock, namespace } = session
  const coming = writes.filter(writesFiles).map(podOf)
  if (coming.length === 0) return
  const startMs = clock.bootMs()
  for (;;) {
    const { workloads, pods } = await readRunning(session)
    const former = pods
      .filter((pod) => pod.metadata.deletionTimestamp !== undefined && !isPodTerminal(pod))
      .filter((pod) => !workloads.some((object) => serviceOf(object) === serviceOf(pod)))
      .find((pod) => coming.some((other) => writeSameFiles(pod, other)))
    if (former === undefined) return
    const { name, deletionGracePeriodSeconds = 0 } = former.metadata
    if (clock.bootMs() - startMs > removalMs + deletionGracePeriodSeconds * 1000)
      throw objectStays.make({ namespace, object: `pod/${name}` })
    await pause(session)
  }
}
