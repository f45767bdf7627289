// The verbs about volumes: which claims have their data where, and giving up a volume whose peer is gone for good, so that the
// claim is made anew, empty, elsewhere. It shows what is lost and asks; the cluster's controllers do it.
import { controlRoutes } from '../../control/routes.ts'
import { cutOffWarning } from '../../objects/volumes/fencing.ts'
import type { ListedVolume } from '../../copies/api.ts'
import { inProjectTerms } from '../../deploy/project-words.ts'
import { confirmed, yesFlag } from '../confirming.ts'
import { requestRefused } from '../errors.ts'
import { pollUntil } from '../polling.ts'
import { targetFlags, type TargetFlags } from '../remote/flags.ts'
import { table } from '../table.ts'
import { askDaemon } from '../target.ts'
import { type CliContext, defineVerb, jsonFlag } from '../verb.ts'
import { copyCell, sizeCell } from '../volume-words.ts'
import { checkClaim, volumeNaming } from './replacing/following.ts'
import { describeSetAside, peerWords } from './replacing/words.ts'

const remakeWaitMs = 30_000
const pollMs = 500

const areOfProjects = (volumes: readonly ListedVolume[]): boolean =>
  volumes.length > 0 && volumes.every(({ isOfProject }) => isOfProject === true)

const about = (volume: ListedVolume, line: string): string => (areOfProjects([volume]) ? inProjectTerms(line) : line)

/** The list in words. */
export function describeVolumes(all: readonly ListedVolume[]): readonly string[] {
  // One whose node is gone keeps its project from starting, and the user needs its name.
  const volumes = all.filter(({ isInternal, peerState }) => isInternal !== true || /gone|removed/.test(peerState))
  if (volumes.length === 0) return ['There are no volumes.']
  const rows = volumes.map((one) => [
    one.claim, one.phase, one.size, one.storageClass || '-', one.peer === '' ? '-' : peerWords(one.peer, one.peerState),
    one.pods.map((pod) => pod.name).join(',') || '-', one.age, sizeCell(one.sizeBytes), one.peer === '' ? '-' : copyCell(one.copy),
  ])
  const title = areOfProjects(volumes) ? 'VOLUME' : 'CLAIM'
  return table([[title, 'STATUS', 'SIZE', 'CLASS', 'PEER', 'USED BY', 'AGE', 'ON DISK', 'COPY'], ...rows])
}

/** What is lost when the volume is given up. */
export function describeLoss(volume: ListedVolume): readonly string[] {
  const users = volume.pods.map((pod) => pod.name).join(', ')
  const fate = volume.reclaimPolicy === 'Delete'
    ? `If ${volume.peer} returns, the folder of ${volume.volume} is deleted there.`
    : `If ${volume.peer} returns, the folder is kept there, and ${volume.volume} remains as Released.`
  const copied = `It has a copy (${copyCell(volume.copy)}); to recover from it instead: shoal volume recover ${volume.claim}. If you abandon the volume, it is set aside with its copies.`
  return [
    `${volume.claim}: ${volume.size} of class ${volume.storageClass || '-'}, made ${volume.age} ago, on the node ${peerWords(volume.peer, volume.peerState)}; used by ${users || 'no Pod'}.`,
    `If you abandon it, its Pods lose all of its data. The claim is recreated empty on another node.`,
    volume.copy?.ageMs === undefined ? fate : copied,
  ].map((line) => about(volume, line))
}

/** A daemon of an earlier version sets nothing aside. */
const listOf = (context: CliContext, flags: TargetFlags) =>
  askDaemon(context, flags, controlRoutes.volumes.request())

const volumesOf = async (context: CliContext, flags: TargetFlags): Promise<readonly ListedVolume[]> => (await listOf(context, flags)).volumes

/** Waits until the claim is another one; answers whether it is. */
function remade(context: CliContext, flags: TargetFlags, before: ListedVolume): Promise<boolean> {
  return pollUntil(async () => {
    const now = (await volumesOf(context, flags)).find((one) => one.claim === before.claim)
    return now !== undefined && now.uid !== before.uid
  }, { everyMs: pollMs, timeoutMs: remakeWaitMs })
}

export const volumeListVerb = defineVerb({
  usage: 'volume list',
  summary: 'list volumes and the nodes that store their data',
  flags: [jsonFlag, ...targetFlags],
  examples: ['shoal volume list'],
  run: async (context, _args, flags) => {
    const { volumes, setAside = [] } = await listOf(context, flags)
    const json = JSON.stringify(volumes.map((one) => ({ ...one, isOfProject: undefined })), null, 2)
    const lines = [...describeVolumes(volumes), ...describeSetAside(setAside, areOfProjects(volumes))]
    for (const line of flags.json === true ? [json] : lines) context.out(line)
    return 0
  },
})

export const volumeAbandonVerb = defineVerb({
  usage: 'volume abandon <volume>',
  summary: "give up a volume's data on a permanently lost node, and recreate the volume empty",
  details: volumeNaming,
  changes: true,
  flags: [yesFlag, ['--force', 'abandon the data even if its node is running'], ...targetFlags],
  examples: ['shoal volume abandon default/data-counter-1'],
  run: async (context, [claim], flags) => {
    checkClaim(claim)
    const volume = (await volumesOf(context, flags)).find((one) => one.claim === claim)
    // Whatever is wrong with it, the daemon says.
    if (volume !== undefined && volume.peer !== '' && (volume.peerState !== 'alive' || flags.force === true)) {
      for (const line of describeLoss(volume)) context.out(line)
      if (volume.peerState !== 'alive') context.err(about(volume, cutOffWarning(volume.peer)))
      if (!(await confirmed(flags, 'volume abandon', claim))) {
        context.out('Nothing was done.')
        return 1
      }
    }
    const request = controlRoutes.abandonVolume.request({ body: { claim, force: flags.force === true } })
    await askDaemon(context, flags, request)
    if (volume === undefined) throw requestRefused.make({ message: `${claim} was only just created` })
    const users = volume.pods.map((pod) => `${pod.name} on ${pod.node || 'no node'}`).join(', ')
    context.out(about(volume, (await remade(context, flags, volume))
      ? `${claim} is recreated, and gets an empty volume where its Pod runs.`
      : `${claim} is abandoned, and will be recreated when no Pod uses it: ${users}.`))
    return 0
  },
})
