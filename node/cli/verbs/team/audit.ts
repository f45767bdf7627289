// The verbs of the audit log: switch it on, read it from all peers, print its policy, switch it off.
import { clusterFlags } from '../../kube-client.ts'
import type { Verb } from '../../verb.ts'
import { connected } from './run.ts'

const audit = (): Promise<typeof import('../../team/audit.ts')> => import('../../team/audit.ts')

const setupVerb: Verb = {
  usage: 'audit setup [file]',
  summary: "record who does what, by a ready-made policy or by a file with Kubernetes' Policy",
  changes: true,
  flags: [['--megabytes <n>', "room on each peer's disk; the oldest events give way (default: 100)"], ...clusterFlags],
  examples: ['shoal audit setup', 'shoal audit setup policy.yaml --megabytes 1000'],
  run: connected(async ({ context, connection, args: [file], flags }) =>
    (await audit()).setUpAudit(context, connection, file, flags),
  ),
}

const logVerb: Verb = {
  usage: 'audit log',
  summary: 'the recorded requests of all peers, by time',
  flags: [
    ['--since <time>', 'how long ago (90m, 2d) or when (14:05, 2026-01-31)'],
    ['--until <time>', 'the same for the end'],
    ['--tail <n>', 'only the last so many (default: 50, and all with --since)'],
    ['--user <name>', 'who asked, or as whom'],
    ['--verb <verb>', 'such as create, delete or list'],
    ['-n, --namespace <name>', 'default: all'],
    ['--resource <name>', 'in the plural, such as secrets or pods/exec'],
    ['--name <name>', 'of the object'],
    ['--id <id>', 'the Audit-ID of one request'],
    ['--failed', 'only what was refused or went wrong'],
    ['-f, --follow', 'go on with new events'],
    ['--json', 'whole events of audit.k8s.io/v1, one a line'],
    ...clusterFlags,
  ],
  examples: [
    'shoal audit log --since 1h --user ann',
    'shoal audit log --resource secrets -n shop',
    'shoal audit log --follow --json',
  ],
  run: connected(async ({ context, connection, flags }) => (await audit()).showAuditLog(context, connection, flags)),
}

const policyVerb: Verb = {
  usage: 'audit policy',
  summary: 'print the policy that is in effect',
  flags: clusterFlags,
  examples: ['shoal audit policy > policy.yaml'],
  run: connected(async ({ context, connection }) => (await audit()).showPolicy(context, connection)),
}

const offVerb: Verb = {
  usage: 'audit off',
  summary: 'record no more; what is recorded stays',
  changes: true,
  flags: clusterFlags,
  examples: ['shoal audit off'],
  run: connected(async ({ context, connection }) => (await audit()).switchAuditOff(context, connection)),
}

/** In the order of the help. */
export const auditVerbs: readonly Verb[] = [setupVerb, logVerb, policyVerb, offVerb]
