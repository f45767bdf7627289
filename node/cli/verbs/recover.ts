// The verb for a cluster that lost its majority for good: shows what the survivors hold and what may be lost, asks, and has
// the most advanced of them go on alone. Also how a peer that went on apart gives that up, and how a cluster gets new keys.
// The choice between the sides of a fork is in history/choosing.ts.
import type { RecoveryPreview } from '../../base/findings/recovery-preview.ts'
import { controlRoutes } from '../../control/routes.ts'
import { confirmed, yesFlag } from '../confirming.ts'
import { badArgument, keysWouldBeLost, notReady } from '../errors.ts'
import { bumpRevision, keepSide } from '../history/choosing.ts'
import { type Ask, backTimeoutMs, waitForDaemon } from '../history/waiting.ts'
import { targetFlags, type TargetFlags } from '../remote/flags.ts'
import { table } from '../table.ts'
import { askDaemon, findTarget, requireOwnMachine } from '../target.ts'
import { type CliContext, defineVerb, givenFlags } from '../verb.ts'

/** Asking all others takes as long as dialling the dead ones. */
const surveyTimeoutMs = 60_000

const aboutMissing = [
  'Missing nodes that return will join the recovered cluster. Writes that only they have are set aside on their disks.',
  'Continue only if the missing nodes are permanently lost. If they still have a quorum, you will have two clusters.',
]

/** The preview in words. */
export function describePreview(preview: RecoveryPreview): readonly string[] {
  const { chosen, survivors, missing, ahead, keysLost, keyHolders, forgetful = [] } = preview
  const losers = [...(missing.length === 0 ? [] : ['the missing voters']), ...forgetful].join(' and ')
  const newest = survivors.find(({ name }) => name === chosen)
  const rows = survivors.map((s) => [s.name, s.role, String(s.term), String(s.lastIndex), String(s.agreedIndex), s.newest, `${Math.round(s.ageMs / 1000)} s ago`])
  return [
    'Surviving nodes, the most up-to-date first:',
    ...table([['PEER', 'ROLE', 'TERM', 'LAST ENTRY', 'AGREED', 'WRITTEN', ''], ...rows]),
    '',
    `Missing: ${missing.map(({ name, voter }) => (voter ? `${name} (voter)` : name)).join(', ') || 'none'}`,
    ...(forgetful.length === 0 ? [] : [`Log damaged or set back: ${forgetful.join(', ')}`]),
    `${chosen} would continue alone, with everything up to entry ${newest?.lastIndex ?? 0}.`,
    `May be lost: what ${losers || 'the missing voters'} acknowledged after ${newest?.newest ?? 'that'}.`,
    ...(ahead.length === 0 ? [] : [`Lost for certain if they were acknowledged: newer entries of ${ahead.join(', ')}, a witness without state.`]),
    ...(keysLost ? ["Also lost: the cluster's keys, which only voters can decrypt. --new-keys replaces them; you must then recreate kubeconfigs and invitations."] : []),
    ...(keysLost && keyHolders.length > 0 ? [`The disk of ${keyHolders.join(' or ')} would save them, in any machine.`] : []),
    ...(missing.length === 0 ? ['The other nodes will join the recovered cluster.'] : aboutMissing),
  ]
}

/** Waits until a daemon answers that has left the incarnation `before`; answers which one. */
async function waitForIncarnation(context: CliContext, flags: TargetFlags, before: number): Promise<{ readonly ask: Ask; readonly incarnation: number }> {
  const found = await waitForDaemon(context, flags, async (ask) => {
    const { incarnation, leader } = await ask(controlRoutes.status.request({ timeoutMs: 2_000 }))
    return incarnation !== before && leader !== '' ? { ask, incarnation } : undefined
  })
  if (found !== undefined) return found
  throw notReady.make({ what: 'the recovered daemon did not respond', seconds: backTimeoutMs / 1000, hint: 'if it does not run as a service, start it with `shoal daemon`' })
}

const newKeys = 'The cluster has new keys. Recreate kubeconfigs (`shoal kubeconfig`) and invitations now. Restart Pods that use the API.'

export const recoverVerb = defineVerb({
  usage: 'recover',
  summary: 'recover a cluster that has permanently lost its quorum, or whose history has forked',
  changes: (flags) => givenFlags(flags, ['alone', 'rejoin', 'newKeys', 'keep', 'bumpRevision']).length > 0,
  flags: [
    ['--alone', 'show what may be lost, ask for confirmation, and continue from the most up-to-date surviving node'],
    ['--rejoin', "set this node's diverged state aside and join the recovered cluster"],
    ['--new-keys', 'create new signing keys if no surviving node can decrypt the old ones; use it with --alone or afterwards'],
    ['--keep <node>', "end a fork: show what differs, ask for confirmation, and continue with this node's side"],
    ['--bump-revision', 'make all clients list their objects again, after all nodes were restored from snapshots'],
    yesFlag,
    ['--json', 'print what may be lost as JSON, and change nothing'],
    ...targetFlags,
  ],
  examples: ['shoal recover', 'shoal recover --alone', 'shoal recover --rejoin', 'shoal recover --keep peer-2'],
  run: async (context, _args, flags) => {
    const modes = givenFlags(flags, ['keep', 'bumpRevision', 'alone', 'rejoin', 'newKeys'])
    const isChoice = flags.keep !== undefined || flags.bumpRevision === true
    if (isChoice && modes.length > 1)
      throw badArgument.make({ argument: modes.join(' '), expected: 'only one of them' })
    if (flags.keep !== undefined) return keepSide(context, flags, flags.keep)
    if (flags.bumpRevision === true && flags.json === true)
      throw badArgument.make({ argument: '--bump-revision --json', expected: 'only one of them' })
    if (flags.bumpRevision === true) return bumpRevision(context, flags)
    if (flags.rejoin === true) requireOwnMachine(context, flags, 'recover --rejoin', 'Run it on the node that diverged from the others')
    if (flags.newKeys === true) requireOwnMachine(context, flags, 'recover --new-keys', 'New keys invalidate all kubeconfigs, so run it on a surviving node')
    await findTarget(context, flags)
    if (flags.rejoin === true) {
      await askDaemon(context, flags, controlRoutes.rejoin.request())
      context.out('this node takes the newer incarnation; what it held stays beside it on its disk')
      return 0
    }
    if (flags.newKeys === true && flags.alone !== true) {
      context.out('All existing invitations and kubeconfigs will stop working.')
      if (!(await confirmed(flags, 'recover --new-keys', 'keys'))) {
        context.out('Nothing was done.')
        return 1
      }
      await askDaemon(context, flags, controlRoutes.replaceLostKeys.request({ timeoutMs: surveyTimeoutMs }))
      context.out(newKeys)
      return 0
    }
    const preview = await askDaemon(context, flags, controlRoutes.previewRecovery.request({ timeoutMs: surveyTimeoutMs }))
    if (flags.json === true) {
      context.out(JSON.stringify(preview, null, 2))
      return 0
    }
    for (const line of describePreview(preview)) context.out(line)
    if (flags.alone !== true) {
      context.out('Nothing was done. To continue: shoal recover --alone')
      return 0
    }
    if (preview.keysLost && flags.newKeys !== true) throw keysWouldBeLost.make({ chosen: preview.chosen, holders: preview.keyHolders })
    if (!(await confirmed(flags, 'recover --alone', preview.chosen))) {
      context.out('Nothing was done.')
      return 1
    }
    const request = controlRoutes.recover.request({ body: { incarnation: preview.incarnation }, timeoutMs: surveyTimeoutMs })
    await askDaemon(context, flags, request)
    const { ask, incarnation } = await waitForIncarnation(context, flags, preview.incarnation)
    if (preview.keysLost) {
      await ask(controlRoutes.replaceLostKeys.request({ timeoutMs: surveyTimeoutMs }))
      context.out(newKeys)
    }
    const others = preview.missing.length === 0
      ? 'The other nodes fetch its state.'
      : 'Nodes that come back fetch its state; remove the lost ones with `shoal peer remove`.'
    context.out(`${preview.chosen} went on alone: incarnation ${incarnation}. ${others}`)
    return 0
  },
})
