// Fills new volumes with a project's existing data, before any service mounts them. A volume is marked as pending until
// its copy is on disk and its source has proved unchanged; a deployment that finds that mark begins again.
import { Readable, Writable } from 'node:stream'
import { messageOf } from '../../base/errors.ts'
import { ifAlreadyExists } from '../../client/errors.ts'
import type { FolderMeasure } from '../../objects/docker/survey.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { isPodTerminal } from '../../objects/pods/lifecycle.ts'
import { dataFromAnnotation, importPendingAnnotation, dataChangedAnnotation } from '../convert/storage/imports.ts'
import type { ProjectObject, WorkloadObject } from '../convert/types.ts'
import type { VolumeCopy } from '../rollout/deploy.ts'
import { healthOf } from '../rollout/health.ts'
import { isVolume, keyOf, serviceOf, typeOf } from '../rollout/kinds.ts'
import { defaultTimeoutMs, stuckMs } from '../rollout/limits.ts'
import { readRunning } from '../rollout/reading.ts'
import type { Failure } from '../rollout/rollout.ts'
import { pause, type Session } from '../rollout/session.ts'
import { apply, patch, remove } from '../rollout/writing.ts'
import { copyFolderScript, copyJob, discardScript, inspectScript, unpackScript } from './copy-job.ts'
import { dataNotCopied } from './errors.ts'
import { packLocal } from './local-files.ts'
import type { DataCopies, DataSource } from './types.ts'

const progressEveryMs = 5_000
/** Of what a script prints, only the end is kept. */
const maxOutputLength = 600
/** A copy must leave a twentieth of its disk free, or this much, for the node and the service. */
const reserveBytes = 1024 ** 3
/** After this long, the space of a partial copy is freed only when its deleted volume expires. */
const discardTimeoutMs = 60_000

/** One volume to fill. */
interface PlannedCopy {
  readonly source: DataSource
  readonly claim: ProjectObject
  readonly job: WorkloadObject
  readonly copies: DataCopies
}

/** Creates the volume with its mark. The annotations are not applied, so later deployments keep them. */
async function createPending(session: Session, { source, claim, copies }: PlannedCopy): Promise<void> {
  const annotations = { [dataFromAnnotation]: copies.addressOf(source), [importPendingAnnotation]: 'true' }
  await session.checkpoint()
  await session.client
    .resource(typeOf(claim.kind))
    .create({ ...claim, metadata: { ...claim.metadata, annotations } })
    .catch(ifAlreadyExists(undefined))
}

/** The Job's running Pod, or undefined if it does not start. */
async function runningPod(session: Session, job: WorkloadObject): Promise<Pod | undefined> {
  const { clock } = session
  const startMs = clock.bootMs()
  let unhinderedMs = startMs
  while (clock.bootMs() - unhinderedMs < stuckMs && clock.bootMs() - startMs < defaultTimeoutMs) {
    await pause(session)
    const running = await readRunning(session)
    const pod = running.pods.find((each) => serviceOf(each) === serviceOf(job) && !each.metadata.deletionTimestamp)
    if (pod?.status?.phase === 'Running') return pod
    if (pod !== undefined && isPodTerminal(pod)) break
    const live = running.workloads.find((object) => keyOf(object) === keyOf(job)) ?? job
    if (pod !== undefined && healthOf(live, running).obstacle === undefined) unhinderedMs = clock.bootMs()
  }
  return undefined
}

/** Keeps the project's lock while `work` runs. Its signal fires if the deployment must end. */
async function whileLocked<T>(session: Session, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const over = new AbortController()
  const keep = async (): Promise<never> => {
    for (;;) {
      over.signal.throwIfAborted()
      await pause(session)
    }
  }
  try {
    return await Promise.race([work(over.signal), keep()])
  } finally {
    over.abort()
  }
}

/** A copy whose container runs. */
interface Transfer extends PlannedCopy {
  readonly session: Session
  readonly pod: Pod
  readonly signal: AbortSignal
}

/** Answers the end of the script's output. Throws SHOAL_DATA_NOT_COPIED. */
async function runScript(
  { source, copies, pod, signal }: Transfer,
  script: string,
  { stdin, onOutput }: { readonly stdin?: Readable; readonly onOutput?: (text: string) => void } = {},
): Promise<string> {
  const printed = { stdout: '', stderr: '' }
  const collecting = (name: keyof typeof printed): Writable =>
    new Writable({
      write: (bytes: Buffer, _encoding, done) => {
        printed[name] = (printed[name] + bytes.toString()).slice(-maxOutputLength)
        if (name === 'stdout') onOutput?.(printed.stdout)
        done()
      },
    })
  const streams = { stdin, stdout: collecting('stdout'), stderr: collecting('stderr'), signal }
  const status = await copies.exec(pod, ['sh', '-c', script], streams).catch((error: unknown) => {
    throw dataNotCopied.make({ source: source.title, reason: messageOf(error) }, error)
  })
  if (status === 0) return printed.stdout
  throw dataNotCopied.make({ source: source.title, reason: printed.stderr.trim() || `exit status ${status}` })
}

/** Answers a function that is told how many bytes have arrived. */
function progressOf({ session, source, copies }: Transfer, totalBytes: number): (bytes: number) => void {
  let saidMs = session.clock.bootMs()
  return (bytes) => {
    if (session.clock.bootMs() - saidMs < progressEveryMs) return
    saidMs = session.clock.bootMs()
    session.say(`${source.title}: ${copies.sizeText(Math.min(bytes, totalBytes))} of ${copies.sizeText(totalBytes)}`)
  }
}

async function upload(transfer: Transfer, hasGnuTar: boolean, progress: (bytes: number) => void): Promise<void> {
  const archive = await packLocal(transfer.source, hasGnuTar)
  async function* counted(): AsyncGenerator<Buffer> {
    let bytes = 0
    for await (const chunk of archive) {
      yield chunk
      bytes += chunk.length
      progress(bytes)
    }
  }
  const stdin = Readable.from(counted(), { objectMode: false })
  // Docker Desktop lets every user of a container write, whoever owns the files on the Mac.
  const script = unpackScript(hasGnuTar, process.platform === 'darwin')
  await runScript(transfer, script, { stdin }).finally(() => stdin.destroy())
  if (!archive.readableEnded) throw dataNotCopied.make({ source: transfer.source.title, reason: 'it was cut off' })
}

/** Answers the state of the source that is now in the volume. */
async function copyAndVerify(transfer: Transfer): Promise<FolderMeasure> {
  const { session, source, copies, pod } = transfer
  const { sizeText } = copies
  const failure = (reason: string): Error => dataNotCopied.make({ source: source.title, reason })
  await copies.checkUnused(source)
  const before = await copies.measure(source)
  const inspected = await runScript(transfer, inspectScript)
  const [blockBytes = 0, blocks = 0, freeBlocks = 0] = inspected.split(/\s/).map(Number)
  const roomBytes = Math.max(0, blockBytes * freeBlocks - Math.min(reserveBytes, (blockBytes * blocks) / 20))
  if (before.bytes > roomBytes)
    throw failure(`it needs ${sizeText(before.bytes)}, and ${pod.spec?.nodeName} has room for ${sizeText(roomBytes)}`)
  session.say(`copying ${source.title} (${sizeText(before.bytes)}) into the volume ${source.claim}`)
  const progress = progressOf(transfer, before.bytes)
  const onOutput = (text: string): void => progress(1024 * Number(/(\d+)\s+\/volume\s*$/.exec(text)?.[1] ?? 0))
  try {
    if (source.node === undefined) await upload(transfer, inspected.includes('GNU tar'), progress)
    else await runScript(transfer, copyFolderScript, { onOutput })
    await copies.checkUnused(source)
    const after = await copies.measure(source)
    if (after.changedMs !== before.changedMs) throw failure('it changed during the copy; stop what writes to it')
    return before
  } catch (error) {
    // The failure of the copy is the one to report, and the volume is deleted in any case.
    await Promise.allSettled([runScript({ ...transfer, signal: AbortSignal.timeout(discardTimeoutMs) }, discardScript)])
    throw error
  }
}

/** Fills a pending volume. Answers the Job's failure if it does not start. Throws what errors.ts declares. */
async function copyData(session: Session, planned: PlannedCopy): Promise<Failure | undefined> {
  const { source, claim, job } = planned
  await apply(session, job)
  const pod = await runningPod(session, job)
  if (pod === undefined) {
    const service = `the copy of ${source.title}`
    const workload = { service, name: serviceOf(job), object: job, dependsOn: [], startSeconds: 0 }
    return { workload, reason: 'does not start' }
  }
  const { changedMs } = await whileLocked(session, (signal) => copyAndVerify({ ...planned, session, pod, signal }))
  const annotations = { [importPendingAnnotation]: null, [dataChangedAnnotation]: String(changedMs) }
  await patch(session, claim, { metadata: { annotations } })
  await remove(session, [job])
  session.say(`the volume ${source.claim} has the data now; ${source.title} is unchanged, and is no longer used`)
  return undefined
}

/** The copies into those volumes that do not exist. Data of a node comes first: it decides where the others go. */
export function planCopies(
  copies: DataCopies,
  wanted: readonly ProjectObject[],
  live: readonly ProjectObject[],
): readonly VolumeCopy[] {
  const sources = copies.sources.toSorted((a, b) => Number(a.node === undefined) - Number(b.node === undefined))
  return sources.flatMap((source): readonly VolumeCopy[] => {
    const claim = wanted.filter(isVolume).find(({ metadata }) => metadata.name === source.claim)
    if (claim === undefined || live.map(keyOf).includes(keyOf(claim))) return []
    const planned = { source, claim, job: copyJob(source, claim, wanted), copies }
    const begin = (session: Session): Promise<void> => createPending(session, planned)
    return [{ job: planned.job, begin, complete: (session) => copyData(session, planned) }]
  })
}
