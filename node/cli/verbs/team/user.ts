// The verbs of personal kubeconfigs, for a team without an OpenID provider: make one, list them, take one back.
import { clusterFlags } from '../../kube-client.ts'
import type { Verb } from '../../verb.ts'
import { addressFlag, connected } from './run.ts'

const users = (): Promise<typeof import('../../team/users.ts')> => import('../../team/users.ts')

const addVerb: Verb = {
  usage: 'user add <name>',
  summary: 'print a kubeconfig for a person, with a role and an end',
  changes: true,
  flags: [
    ['--role <name>', 'view, edit, admin, cluster-admin, or a role of your own'],
    ['-n, --namespace <name>', 'where the role holds; may be repeated (default: in the whole cluster)'],
    ['--for <time>', 'how long it lasts, such as 8h or 12w; at most a year (default: 30d)'],
    ['--group <name>', 'a group that the person is in, for bindings of your own; may be repeated'],
    addressFlag,
    ...clusterFlags,
  ],
  examples: [
    'shoal user add ann --role edit -n shop --for 90d > ann.kubeconfig',
    'shoal user add auditor --role view --for 8h > auditor.kubeconfig',
  ],
  run: connected(async ({ context, connection, args: [name = ''], flags, lists }) =>
    (await users()).addUser(context, connection, name, flags, lists),
  ),
}

const listVerb: Verb = {
  usage: 'user list',
  summary: 'who has a personal kubeconfig, with which role, and until when',
  flags: [['--json', 'as JSON'], ...clusterFlags],
  examples: ['shoal user list'],
  run: connected(async ({ context, connection, flags }) => (await users()).listUsers(context, connection, flags)),
}

const revokeVerb: Verb = {
  usage: 'user revoke <name>',
  summary: 'take back all kubeconfigs of a person, or one by its id; open watches and shells end too',
  changes: true,
  flags: clusterFlags,
  examples: ['shoal user revoke ann'],
  run: connected(async ({ context, connection, args: [name = ''] }) =>
    (await users()).revokeUser(context, connection, name),
  ),
}

/** In the order of the help. */
export const userVerbs: readonly Verb[] = [addVerb, listVerb, revokeVerb]
