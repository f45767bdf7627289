// Chooses a copy of a claim, and opens it at the first of its holders that answers.
import { filesUnreadable } from '../../../backup/restic/errors.ts'
import { relayedFiles } from '../../../backup/restic/relayed-files.ts'
import { ShoalError } from '../../../base/errors.ts'
import { controlRoutes } from '../../../control/routes.ts'
import { choiceOf, claimInstants, type ClaimReport, holderWords, type Instant, newest } from '../../../copies/api.ts'
import { badArgument } from '../../errors.ts'
import { pastTime } from '../../past-time.ts'
import type { TargetFlags } from '../../remote/flags.ts'
import { askDaemon } from '../../target.ts'
import type { CliContext } from '../../verb.ts'
import { reportOf } from '../replacing/following.ts'
import type { Selection } from './actions.ts'
import { namesIn } from './paths.ts'

type CopyFlags = TargetFlags & { readonly from?: string | undefined; readonly at?: string | undefined }

/** A holder may list a large repository for long before it sends a byte. */
const silenceMs = 600_000

function chosenInstant({ claim, volumes }: ClaimReport, { from, at }: CopyFlags): Instant | undefined {
  if (at === undefined) {
    const choice = choiceOf(claim, volumes, from ?? newest)
    return choice?.kind === 'copy' ? choice.instant : undefined
  }
  if (from !== undefined) throw badArgument.make({ argument: '--at', expected: 'either --at or --from' })
  const atMs = pastTime(at, Date.now(), 'at')
  const earlier = claimInstants(claim, volumes).filter((instant) => Date.parse(instant.at) <= atMs)
  return earlier.toSorted((a, b) => Date.parse(b.at) - Date.parse(a.at))[0]
}

/** Finds a path in a copy of the claim, and tells the user which copy that is. */
export async function selectInCopy(
  context: CliContext,
  flags: CopyFlags,
  claim: string,
  path: string,
): Promise<Selection> {
  const names = namesIn(path)
  const instant = chosenInstant(await reportOf(context, flags, claim), flags)
  if (instant === undefined)
    throw badArgument.make({
      argument: flags.from ?? flags.at ?? claim,
      expected: `a copy that \`shoal volume copies ${claim}\` lists`,
    })
  const failures: string[] = []
  for (const { holder, repository, id, at } of instant.copies) {
    const { password } = await askDaemon(context, flags, controlRoutes.copyPassword.request({ query: { repository } }))
    const files = relayedFiles((file, range) => {
      const query = { holder, path: file, ...range }
      return askDaemon(context, flags, controlRoutes.readCopy.request({ query, timeoutMs: silenceMs }))
    })
    try {
      const snapshots = await files.list(repository, 'snapshots')
      if (snapshots.some(({ name }) => name.startsWith(id))) {
        context.err(`Copy ${id} of ${at}, from ${holderWords(holder)}`)
        return { snapshot: { files, repository, id, password }, title: claim, root: '', names }
      }
      failures.push(`${holderWords(holder)} no longer has the copy`)
    } catch (error) {
      if (!(error instanceof ShoalError)) throw error
      failures.push(`${holderWords(holder)}: ${error.message}`)
    }
  }
  throw filesUnreadable.make({ reason: failures.join('; ') })
}
