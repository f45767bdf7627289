// The verbs that make a personal kubeconfig, and that list and revoke kubeconfigs of all kinds.
import { yesFlag } from '../../confirming.ts'
import { clusterFlags } from '../../remote/flags.ts'
import { userAddFlags } from '../../team/flags.ts'
import { defineVerb, jsonFlag, type Verb } from '../../verb.ts'
import { connected } from './run.ts'

const users = (): Promise<typeof import('../../team/users.ts')> => import('../../team/users.ts')
const credentials = (): Promise<typeof import('../../team/credentials.ts')> => import('../../team/credentials.ts')

const addVerb = defineVerb({
  usage: 'user add <name>',
  summary: 'print a personal kubeconfig with a role and an expiry time',
  changes: true,
  flags: userAddFlags,
  examples: [
    'shoal user add ann --project shop --for 90d > ann.kubeconfig',
    'shoal user add auditor --role view --for 8h > auditor.kubeconfig',
  ],
  run: connected(async ({ context, connection, args: [name], flags }) =>
    (await users()).addUser(context, connection, name, flags),
  ),
})

const listVerb = defineVerb({
  usage: 'user list',
  summary: 'list admin and personal kubeconfigs with their roles, expiry times, issuers and last use',
  flags: [jsonFlag, ...clusterFlags],
  examples: ['shoal user list'],
  run: connected(async ({ context, connection, flags }) => (await credentials()).listUsers(context, connection, flags)),
})

const revokeVerb = defineVerb({
  usage: 'user revoke <name>',
  summary: "revoke all of a user's kubeconfigs, or one by its ID; this also closes their watches and shells",
  changes: true,
  flags: [
    ['--issued', 'also revoke the kubeconfigs, tokens and invitations that were issued through them'],
    yesFlag,
    ...clusterFlags,
  ],
  examples: ['shoal user revoke ann', 'shoal user revoke 3f9c01d27a4e --issued'],
  run: connected(async ({ context, connection, args: [name], flags }) =>
    (await credentials()).revokeUser(context, connection, name, flags),
  ),
})

/** In the order of the help. */
export const userVerbs: readonly Verb[] = [addVerb, listVerb, revokeVerb]
