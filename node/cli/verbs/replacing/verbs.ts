// The verbs that give a claim another volume: from a copy, or its own data on another peer. They show what will happen
// and ask; the cluster's controllers do it.
import { keyOf } from '../../../client/object-cache.ts'
import { controlRoutes } from '../../../control/routes.ts'
import { inTermsOf } from '../../../deploy/project-words.ts'
import { homeOf } from '../../../objects/volumes/matching.ts'
import {
  type Choice,
  choiceOf,
  choiceWords,
  claimInstants,
  type ClaimReport,
  current,
  newest,
  setAsideAt,
  setAsideOf,
} from '../../../copies/api.ts'
import { confirmed, yesFlag, type YesFlag } from '../../confirming.ts'
import { targetFlags, type TargetFlags } from '../../remote/flags.ts'
import { askDaemon } from '../../target.ts'
import { type CliContext, defineVerb, jsonFlag, type Verb } from '../../verb.ts'
import { noSuchCopy } from './errors.ts'
import { awaitCopies, checkClaim, replaceVolumes, reportOf, toFlag, volumeNaming, type Wish } from './following.ts'
import { claimWords, describeCopies, peerWords, podWarnings } from './words.ts'

/** Says this, and answers whether the person agrees. */
async function agrees(
  context: CliContext,
  flags: YesFlag,
  lines: readonly string[],
  { command, word }: { readonly command: string; readonly word: string },
): Promise<boolean> {
  for (const line of lines) context.out(line)
  const isAgreed = await confirmed(flags, command, word)
  if (!isAgreed) context.out('Nothing was done.')
  return isAgreed
}

const siblingsOf = (
  context: CliContext,
  flags: TargetFlags,
  { siblings }: ClaimReport,
): Promise<readonly ClaimReport[]> => Promise.all(siblings.map((claim) => reportOf(context, flags, claim)))

/** The very copy that was shown, also if a newer one comes meanwhile. */
const wishOf = (report: ClaimReport, choice: Choice): Wish => ({
  report,
  source: choice.kind === 'copy' ? choice.instant.id : (choice.volume.metadata.name ?? ''),
})

const volumeCopiesVerb = defineVerb({
  usage: 'volume copies <volume>',
  summary: "list a volume's copies, and its data that was set aside",
  details: volumeNaming,
  flags: [jsonFlag, ...targetFlags],
  examples: ['shoal volume copies default/data-db-0'],
  run: async (context, [claim], flags) => {
    const report = await reportOf(context, flags, claim)
    const copies = claimInstants(report.claim, report.volumes).map(
      ({ id, at, bytes, volume, isDamaged, copies: all }) => ({
        id,
        at,
        bytes,
        volume,
        isDamaged,
        holders: all.map(({ holder }) => holder),
      }),
    )
    const setAside = setAsideOf(report.claim, report.volumes).map((one) => ({
      volume: one.metadata.name,
      peer: homeOf(one),
      since: setAsideAt(one),
    }))
    for (const line of flags.json === true ? [JSON.stringify({ copies, setAside }, null, 2)] : describeCopies(report))
      context.out(line)
    return 0
  },
})

const volumeRecoverVerb = defineVerb({
  usage: 'volume recover <volume>',
  summary: 'recover a volume from a copy, and set its current data aside',
  details: volumeNaming,
  changes: true,
  flags: [
    ['--from <name>', 'a copy or volume that `shoal volume copies` lists (default: the newest copy)'],
    toFlag,
    yesFlag,
    ...targetFlags,
  ],
  examples: ['shoal volume recover default/data-db-0', 'shoal volume recover default/data-db-0 --from 3f9a1c07b2de'],
  run: async (context, [claim], flags) => {
    const report = await reportOf(context, flags, claim)
    const from = flags.from
    const choice = choiceOf(report.claim, report.volumes, from ?? newest)
    if (choice === undefined) throw noSuchCopy.make({ claim, source: from })
    const lines = [
      claimWords(report),
      ...choiceWords(choice, report.volume, report.nowMs, report.peerState !== 'alive'),
      ...podWarnings([report]),
    ]
    const wishes = [wishOf(report, choice)]
    // Its Pod cannot start while another of its claims waits for the same peer.
    for (const sibling of report.peerState === 'alive' ? [] : await siblingsOf(context, flags, report)) {
      const its = choiceOf(sibling.claim, sibling.volumes, newest)
      const key = keyOf(sibling.claim)
      if (its === undefined)
        lines.push(`Its Pod also needs ${key}, which has no copy. To recreate it empty: shoal volume abandon ${key}`)
      else if (from !== undefined) lines.push(`Its Pod also needs ${key}. Afterwards: shoal volume recover ${key}`)
      else {
        lines.push(
          `Its Pod also needs ${key}, which comes back too.`,
          ...choiceWords(its, sibling.volume, sibling.nowMs),
        )
        wishes.push(wishOf(sibling, its))
      }
    }
    const said = lines.map((line) => inTermsOf(report.claim, line))
    if (!(await agrees(context, flags, said, { command: 'volume recover', word: claim }))) return 1
    await replaceVolumes(context, flags, wishes)
    return 0
  },
})

const volumeMoveVerb = defineVerb({
  usage: 'volume move <volume>',
  summary: 'move a volume to another node; its containers stop only while the last changes are copied',
  details: volumeNaming,
  changes: true,
  flags: [toFlag, yesFlag, ...targetFlags],
  examples: ['shoal volume move default/data-db-0', 'shoal volume move default/data-db-0 --to beta'],
  run: async (context, [claim], flags) => {
    const report = await reportOf(context, flags, claim)
    const reports = [report, ...(await siblingsOf(context, flags, report))]
    for (const one of reports) context.out(claimWords(one))
    const warnings = podWarnings(reports)
    if (warnings.length > 0 && !(await agrees(context, flags, warnings, { command: 'volume move', word: claim })))
      return 1
    await replaceVolumes(
      context,
      flags,
      reports.map((one) => ({ report: one, source: current })),
    )
    await awaitCopies(context, flags, reports)
    return 0
  },
})

const volumeCancelVerb = defineVerb({
  usage: 'volume cancel <volume>',
  summary: 'cancel an unfinished move or recovery; the volume stays as it is',
  details: volumeNaming,
  changes: true,
  flags: targetFlags,
  examples: ['shoal volume cancel default/data-db-0'],
  run: async (context, [claim], flags) => {
    checkClaim(claim)
    const request = controlRoutes.cancelReplacement.request({ body: { claim } })
    const { isCancelled } = await askDaemon(context, flags, request)
    context.out(isCancelled ? `${claim} keeps its volume.` : `${claim} is neither moving nor coming back.`)
    return 0
  },
})

const volumeDiscardVerb = defineVerb({
  usage: 'volume discard <volume>',
  summary: 'delete a volume that is set aside, with its data and its copies',
  changes: true,
  flags: [yesFlag, ...targetFlags],
  examples: ['shoal volume discard pvc-6e1f0c52-8a7b-4d0e-9c3f-2b5a7d9e1c44'],
  run: async (context, [volume], flags) => {
    const { setAside = [] } = await askDaemon(context, flags, controlRoutes.volumes.request())
    const found = setAside.find((one) => one.volume === volume)
    // Whatever is wrong with it, the daemon says.
    if (found !== undefined) {
      const what = `${volume} on ${peerWords(found.peer, found.peerState)} was set aside ${found.age} ago. It may contain data that ${found.claim} does not have.`
      if (!(await agrees(context, flags, [what], { command: 'volume discard', word: found.claim }))) return 1
    }
    await askDaemon(context, flags, controlRoutes.discardVolume.request({ body: { volume } }))
    context.out(
      found?.peerState === 'removed'
        ? `${volume} is deleted. Its folder stays on the disk of ${found.peer}, which is no longer in the cluster.`
        : `${volume} is deleted.`,
    )
    return 0
  },
})

/** In the order of the help. */
export const replacingVerbs: readonly Verb[] = [
  volumeCopiesVerb,
  volumeRecoverVerb,
  volumeMoveVerb,
  volumeCancelVerb,
  volumeDiscardVerb,
]
