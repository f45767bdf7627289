// The verb that replaces the cluster's keys while everything runs, after a machine that could open them came into other
// hands.
import type { InvitationSummary, RotationView } from '../../base/control.ts'
import { controlRoutes } from '../../control/routes.ts'
import { confirmed, yesFlag } from '../confirming.ts'
import { notReady } from '../errors.ts'
import { writeOwnKubeconfig } from '../machines/own-kubeconfig.ts'
import { readYardConfig, yardRuns } from '../machines/yard-process.ts'
import { poll } from '../polling.ts'
import { lineProgress, type Progress, seldom } from '../progress.ts'
import { targetFlags, type TargetFlags } from '../remote/flags.ts'
import { askDaemon, findTarget, isRemote, requireOwnMachine, sockets } from '../target.ts'
import { type CliContext, defineVerb } from '../verb.ts'

const pollMs = 1_000
/** The old keys hold for five minutes beside the new ones; Secrets may take longer on a busy cluster. */
const endTimeoutMs = 30 * 60_000
const sayEveryMs = 60_000
const ownTimeoutMs = 30_000
const endsKubeconfigs =
  "This cluster's next rotation invalidates all kubeconfigs, so get a new one there afterwards with `shoal kubeconfig`"
const keptKubeconfigs =
  'Kubeconfigs stay valid. To end one, find it with `shoal user list` and run `shoal user revoke ID`.'

/** What people have to make anew, one line each. */
export function madeAnew(
  invitations: readonly InvitationSummary[],
  { tokenSecrets, keepsKubeconfigs }: RotationView,
  nowMs: number,
): readonly string[] {
  const open = invitations.filter(({ usesLeft, expires }) => usesLeft > 0 && Date.parse(expires) > nowMs)
  return [
    'sessions of the dashboard: shoal dashboard',
    'tokens that were made by hand: kubectl create token (Pods get theirs by themselves)',
    ...(keepsKubeconfigs === true
      ? []
      : ['kubeconfigs, and certificates that were signed for users: shoal kubeconfig']),
    ...(open.length === 0 ? [] : [`invitations (shoal token create): ${open.map(({ id }) => id).join(', ')}`]),
    ...(tokenSecrets.length === 0
      ? []
      : [`copies outside the cluster of the tokens in these Secrets, which get new ones: ${tokenSecrets.join(', ')}`]),
  ]
}

/** Of a cluster of `shoal up` the home has a kubeconfig, which is made anew by whoever made it. */
export async function renewOwn(context: CliContext, flags: TargetFlags, progress: Progress): Promise<void> {
  if ((await findTarget(context, flags)) !== undefined) return
  const config = flags.dataDir !== undefined ? undefined : readYardConfig(context.home)
  if (config === undefined || !yardRuns(context.home)) return
  progress.step(`${await writeOwnKubeconfig(config, sockets(context, flags), ownTimeoutMs)} is made anew`)
}

/** Says what ends with the present keys. Answers whether kubeconfigs outlive them. */
export async function sayMadeAnew(context: CliContext, flags: TargetFlags): Promise<boolean> {
  const invitations = await askDaemon(context, flags, controlRoutes.invitations.request())
  const rotation = await askDaemon(context, flags, controlRoutes.rotation.request())
  const lines = madeAnew(invitations, rotation, Date.now())
  context.out('The current keys expire five minutes after the new ones are created. You must recreate:')
  for (const line of lines) context.out(`  ${line}`)
  return rotation.keepsKubeconfigs === true
}

export const keysRotateVerb = defineVerb({
  usage: 'keys rotate',
  summary: "replace the cluster's signing and encryption keys without downtime",
  changes: true,
  flags: [yesFlag, ...targetFlags],
  examples: ['shoal peer remove beta && shoal keys rotate'],
  run: async (context, _args, flags) => {
    const ask = (): Promise<RotationView> => askDaemon(context, flags, controlRoutes.rotation.request())
    if (isRemote(context, flags) && (await ask()).keepsKubeconfigs !== true)
      requireOwnMachine(context, flags, 'keys rotate', endsKubeconfigs)
    const keepsKubeconfigs = await sayMadeAnew(context, flags)
    if (keepsKubeconfigs) context.out(keptKubeconfigs)
    if (!(await confirmed(flags, 'keys rotate', 'keys'))) {
      context.out('Nothing was done.')
      return 1
    }
    const now = (): number => performance.now()
    const progress = lineProgress(context.out, now)
    const often = seldom(progress, sayEveryMs, now)
    await askDaemon(context, flags, controlRoutes.rotateKeys.request())
    progress.step('the cluster is creating new keys; this continues if you stop the command')
    let isMoving = false
    const end = await poll(
      async () => {
        const view = await ask()
        if (view.stage === 'moving' && !isMoving) {
          progress.step(`the new keys are in use; the old ones end at ${view.ends}`)
          await renewOwn(context, flags, progress)
        }
        isMoving ||= view.stage === 'moving'
        if (view.stage === 'moving') often.step(`certificates, tokens and Secrets move over until ${view.ends}`)
        return view.stage === 'done' ? view : undefined
      },
      { everyMs: pollMs, timeoutMs: endTimeoutMs },
    )
    if (end === undefined)
      throw notReady.make({
        what: 'the old keys were not retired',
        seconds: endTimeoutMs / 1000,
        hint: 'the rotation continues when the cluster has a quorum; see `shoal status`',
      })
    progress.step('the old keys are no longer valid')
    if (keepsKubeconfigs) context.out(keptKubeconfigs)
    return 0
  },
})
