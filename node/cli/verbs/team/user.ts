// The verbs of personal kubeconfigs, for a team without an OpenID provider: make one, list them, take one back.
import { clusterFlags } from '../../remote/flags.ts'
import { userAddFlags } from '../../team/flags.ts'
import { defineVerb, jsonFlag, type Verb } from '../../verb.ts'
import { connected } from './run.ts'

const users = (): Promise<typeof import('../../team/users.ts')> => import('../../team/users.ts')

const addVerb = defineVerb({
  usage: 'user add <name>',
  summary: 'print a personal kubeconfig with a role and an expiry time',
  changes: true,
  flags: userAddFlags,
  examples: [
    'shoal user add ann --role edit -n shop --for 90d > ann.kubeconfig',
    'shoal user add auditor --role view --for 8h > auditor.kubeconfig',
  ],
  run: connected(async ({ context, connection, args: [name], flags }) =>
    (await users()).addUser(context, connection, name, flags),
  ),
})

const listVerb = defineVerb({
  usage: 'user list',
  summary: 'list personal kubeconfigs with their roles and expiry times',
  flags: [jsonFlag, ...clusterFlags],
  examples: ['shoal user list'],
  run: connected(async ({ context, connection, flags }) => (await users()).listUsers(context, connection, flags)),
})

const revokeVerb = defineVerb({
  usage: 'user revoke <name>',
  summary: "revoke all of a user's kubeconfigs, or one by its ID; this also closes their watches and shells",
  changes: true,
  flags: clusterFlags,
  examples: ['shoal user revoke ann'],
  run: connected(async ({ context, connection, args: [name] }) =>
    (await users()).revokeUser(context, connection, name),
  ),
})

/** In the order of the help. */
export const userVerbs: readonly Verb[] = [addVerb, listVerb, revokeVerb]
