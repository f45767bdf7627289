// The verb for a cluster that lost its majority for good: shows what the survivors hold and what may be lost, asks, and has
// the most advanced of them go on alone. Also how a peer that went on apart gives that up, and how a cluster gets new keys.
import { existsSync } from 'node:fs'
import type { RecoveryPreview } from '../../base/control.ts'
import type { ControlRequest } from '../../control/route.ts'
import { controlRoutes } from '../../control/routes.ts'
import { confirmed, yesFlag } from '../confirming.ts'
import { controlRequest } from '../control-client.ts'
import { keysWouldBeLost, notReady, requestRefused } from '../errors.ts'
import { poll } from '../polling.ts'
import { targetFlags, type TargetFlags } from '../remote/flags.ts'
import { remoteRequest } from '../remote/request.ts'
import { table } from '../table.ts'
import { askDaemon, findTarget, isUnanswered, requireOwnMachine, sockets } from '../target.ts'
import { type CliContext, defineVerb, givenFlags } from '../verb.ts'

/** Asking all others takes as long as dialling the dead ones. */
const surveyTimeoutMs = 60_000
/** A daemon that its supervisor starts again is back within this time. */
const backTimeoutMs = 60_000
const pollMs = 300

/** The preview in words. */
export function describePreview(preview: RecoveryPreview): readonly string[] {
  const { chosen, survivors, missing, ahead, keysLost, keyHolders } = preview
  const newest = survivors.find(({ name }) => name === chosen)
  const rows = survivors.map((s) => [s.name, s.role, String(s.term), String(s.lastIndex), String(s.agreedIndex), s.newest, `${Math.round(s.ageMs / 1000)} s ago`])
  return [
    'Surviving nodes, the most up-to-date first:',
    ...table([['PEER', 'ROLE', 'TERM', 'LAST ENTRY', 'AGREED', 'WRITTEN', ''], ...rows]),
    '',
    `Missing: ${missing.map(({ name, voter }) => (voter ? `${name} (voter)` : name)).join(', ') || 'none'}`,
    `${chosen} would continue alone, with everything up to entry ${newest?.lastIndex ?? 0}.`,
    `May be lost: what the missing voters acknowledged after ${newest?.newest ?? 'that'}.`,
    ...(ahead.length === 0 ? [] : [`Lost for certain if they were acknowledged: newer entries of ${ahead.join(', ')}, a witness without state.`]),
    ...(keysLost ? ["Also lost: the cluster's keys, which only voters can decrypt. --new-keys replaces them; you must then recreate kubeconfigs and invitations."] : []),
    ...(keysLost && keyHolders.length > 0 ? [`The disk of ${keyHolders.join(' or ')} would save them, in any machine.`] : []),
    'Missing nodes that return will join the recovered cluster. Writes that only they have are set aside on their disks.',
    'Continue only if the missing nodes are permanently lost. If they still have a quorum, you will have two clusters.',
  ]
}

/** Sends a request to one daemon. */
type Ask = <Answer>(request: ControlRequest<Answer>) => Promise<Answer>

async function daemonsOf(context: CliContext, flags: TargetFlags): Promise<readonly Ask[]> {
  const access = await findTarget(context, flags)
  if (access !== undefined) return [(request) => remoteRequest(access, request)]
  return sockets(context, flags).filter((path) => existsSync(path)).map((socket): Ask => (request) => controlRequest(socket, request))
}

/** Waits until a daemon answers that has left the incarnation `before`; answers which one. */
async function waitForIncarnation(context: CliContext, flags: TargetFlags, before: number): Promise<{ readonly ask: Ask; readonly incarnation: number }> {
  const found = await poll(async () => {
    for (const ask of await daemonsOf(context, flags)) {
      try {
        const status = await ask(controlRoutes.status.request({ timeoutMs: 2_000 }))
        if (status.incarnation !== before && status.leader !== '') return { ask, incarnation: status.incarnation }
      } catch (error) {
        // It ends, starts, or has no state yet.
        if (!isUnanswered(error) && !requestRefused.is(error)) throw error
      }
    }
    return undefined
  }, { everyMs: pollMs, timeoutMs: backTimeoutMs })
  if (found !== undefined) return found
  throw notReady.make({ what: 'the recovered daemon did not respond', seconds: backTimeoutMs / 1000, hint: 'if it does not run as a service, start it with `shoal daemon`' })
}

const newKeys = 'The cluster has new keys. Recreate kubeconfigs (`shoal kubeconfig`) and invitations now. Restart Pods that use the API.'

export const recoverVerb = defineVerb({
  usage: 'recover',
  summary: 'recover a cluster that has permanently lost its quorum',
  changes: (flags) => givenFlags(flags, ['alone', 'rejoin', 'newKeys']).length > 0,
  flags: [
    ['--alone', 'show what may be lost, ask for confirmation, and continue from the most up-to-date surviving node'],
    ['--rejoin', "set this node's diverged state aside and join the recovered cluster"],
    ['--new-keys', 'create new signing keys if no surviving node can decrypt the old ones; use it with --alone or afterwards'],
    yesFlag,
    ['--json', 'print what may be lost as JSON, and change nothing'],
    ...targetFlags,
  ],
  examples: ['shoal recover', 'shoal recover --alone', 'shoal recover --rejoin'],
  run: async (context, _args, flags) => {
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
    context.out(`${preview.chosen} went on alone: incarnation ${incarnation}. Nodes that come back fetch its state; remove the lost ones with \`shoal peer remove\`.`)
    return 0
  },
})
