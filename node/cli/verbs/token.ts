// The verbs of invitations: make one, list them, take one back.
import type { PeerRole } from '../../../protocol/base/roles.ts'
import { timestamp } from '../../base/clock.ts'
import { controlRoutes } from '../../control/routes.ts'
import { badArgument } from '../errors.ts'
import { targetFlags } from '../remote/flags.ts'
import { askDaemon } from '../target.ts'
import { askToken } from './dashboard.ts'
import { table } from '../table.ts'
import { defineVerb, type Flags, integerFlag, jsonFlag, secondsFlag } from '../verb.ts'

const createFlags = [['--uses <n>', 'the number of machines that can join with it (default: 1)'], ['--ttl <seconds>', 'how long it is valid (default: 86400)'], ['--witness', 'invite a witness: a node that votes, but stores no objects and runs no Pods'], ['--guest', 'invite a guest: an untrusted node that runs Pods, but has no state, vote or keys'], ['--dashboard', 'create a dashboard sign-in token instead (--ttl from 600 to 43200, default: 3600)'], ...targetFlags] as const
type CreateFlags = Flags<typeof createFlags>

const longestId = 64

/** As what the machines join that come by an invitation. */
function roleAsked(flags: CreateFlags): PeerRole {
  if (flags.witness === true && flags.guest === true) throw badArgument.make({ argument: '--witness --guest', expected: 'one of the two: a witness votes and runs no Pods, a guest runs Pods and does not vote' })
  return flags.witness === true ? 'witness' : flags.guest === true ? 'guest' : 'peer'
}

export const tokenCreateVerb = defineVerb({
  usage: 'token create',
  summary: 'create an invitation for another machine to join the cluster',
  changes: true,
  flags: createFlags,
  examples: ['shoal token create', 'shoal token create --uses 5 --ttl 3600', 'shoal token create --guest', 'shoal token create --dashboard'],
  run: async (context, _args, flags) => {
    if (flags.dashboard === true) {
      context.out((await askToken(context, flags)).token)
      return 0
    }
    const body = { uses: integerFlag(flags, 'uses', 1, 1, 1000), ttlSeconds: secondsFlag(flags, 'ttl', 86_400, 1, 31_536_000), role: roleAsked(flags) }
    const { invitation } = await askDaemon(context, flags, controlRoutes.invite.request({ body }))
    context.out(invitation)
    // Beside the invitation, so that scripts read nothing else.
    if (context.isWatched === true) {
      const machines = body.uses === 1 ? 'one machine' : `${body.uses} machines`
      context.err(`It lets in ${machines} until ${timestamp(Date.now() + body.ttlSeconds * 1_000)}. Type there: shoal join <this line>`)
    }
    return 0
  },
})

export const tokenListVerb = defineVerb({
  usage: 'token list',
  summary: 'list the valid invitations',
  flags: [jsonFlag, ...targetFlags],
  examples: ['shoal token list'],
  run: async (context, _args, flags) => {
    const all = await askDaemon(context, flags, controlRoutes.invitations.request())
    const tokens = all.flatMap(({ hasExpired, ...one }) => (one.usesLeft === 0 || (hasExpired ?? Date.parse(one.expires) <= Date.now()) ? [] : [one]))
    if (flags.json === true) context.out(JSON.stringify(tokens, null, 2))
    else for (const line of table([['ID', 'EXPIRES', 'USES LEFT', 'ROLE'], ...tokens.map((t) => [t.id, t.expires, String(t.usesLeft), t.role])])) context.out(line)
    return 0
  },
})

export const tokenDeleteVerb = defineVerb({
  usage: 'token delete <id>',
  summary: 'revoke an invitation',
  changes: true,
  flags: targetFlags,
  examples: ['shoal token delete 3f2a9c'],
  run: async (context, [id], flags) => {
    // A whole invitation is a secret, and the path goes into the audit log.
    if (id.length > longestId) throw badArgument.make({ argument: `${id.slice(0, 8)}…`, expected: 'an ID from `shoal token list`' })
    await askDaemon(context, flags, controlRoutes.deleteInvitation.request({ argument: id }))
    context.out(`invitation ${id} is void`)
    return 0
  },
})
