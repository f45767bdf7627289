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
    'Survivors, the most advanced first:',
    ...table([['PEER', 'ROLE', 'TERM', 'LAST ENTRY', 'AGREED', 'WRITTEN', ''], ...rows]),
    '',
    `Missing: ${missing.map(({ name, voter }) => (voter ? `${name} (voter)` : name)).join(', ') || 'none'}`,
    `${chosen} would go on alone, with everything up to entry ${newest?.lastIndex ?? 0}.`,
    `May be lost: what the missing voters acknowledged after ${newest?.newest ?? 'that'}.`,
    ...(ahead.length === 0 ? [] : [`Lost for certain if they were acknowledged: newer entries of ${ahead.join(', ')}, a witness without state.`]),
    ...(keysLost ? ["Lost too: the cluster's keys, which only voters can open. With --new-keys others take their place: kubeconfigs and invitations have to be made anew."] : []),
    ...(keysLost && keyHolders.length > 0 ? [`The disk of ${keyHolders.join(' or ')} would save them, in any machine.`] : []),
    'Missing peers that come back follow the new incarnation; what only they hold is set aside on their disks.',
    'Do this only when the missing machines cannot come back: if they still agree among themselves, there are two clusters afterwards.',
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
  throw notReady.make({ what: 'no daemon of the new incarnation answered', seconds: backTimeoutMs / 1000, hint: 'without a supervisor it has to be started by hand: shoal daemon' })
}

const newKeys = 'The cluster signs by new keys. Make kubeconfigs anew now (`shoal kubeconfig`), and invitations too. Restart Pods that use the API.'

export const recoverVerb = defineVerb({
  usage: 'recover',
  summary: 'a majority of the voters is lost for good: the most advanced survivor goes on alone',
  changes: (flags) => givenFlags(flags, ['alone', 'rejoin', 'newKeys']).length > 0,
  flags: [
    ['--alone', 'show what may be lost, ask, and begin a new incarnation of the cluster'],
    ['--rejoin', 'this peer agreed apart from the recovered cluster: give that up and take its newer incarnation'],
    ['--new-keys', 'nobody who is left can open the keys that the cluster signs by: make new ones; with --alone, or later'],
    yesFlag,
    ['--json', 'show what may be lost as JSON, and do nothing'],
    ...targetFlags,
  ],
  examples: ['shoal recover', 'shoal recover --alone', 'shoal recover --rejoin'],
  run: async (context, _args, flags) => {
    if (flags.rejoin === true) requireOwnMachine(context, flags, 'recover --rejoin', 'It is for the peer that went on apart from the others')
    if (flags.newKeys === true) requireOwnMachine(context, flags, 'recover --new-keys', 'New keys end all kubeconfigs, so it needs a surviving peer')
    await findTarget(context, flags)
    if (flags.rejoin === true) {
      await askDaemon(context, flags, controlRoutes.rejoin.request())
      context.out('this peer takes the newer incarnation; what it held stays beside it on its disk')
      return 0
    }
    if (flags.newKeys === true && flags.alone !== true) {
      context.out('Invitations end, and the kubeconfigs that there are will not trust the API any more.')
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
      context.out('Nothing was done. To go on: shoal recover --alone')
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
    context.out(`${preview.chosen} went on alone: incarnation ${incarnation}. Peers that come back fetch its state; remove the lost ones with \`shoal peer remove\`.`)
    return 0
  },
})
