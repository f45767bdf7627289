// The verbs of the audit log: switch it on, read it from all peers, print its policy, switch it off.
import { clusterFlags } from '../../remote/flags.ts'
import { auditLogFlags, auditSetupFlags } from '../../team/flags.ts'
import { defineVerb, type Verb } from '../../verb.ts'
import { connected } from './run.ts'

const audit = (): Promise<typeof import('../../team/audit.ts')> => import('../../team/audit.ts')

const setupVerb = defineVerb({
  usage: 'audit setup [file]',
  summary: 'enable the audit log, with the default policy or a Kubernetes Policy file',
  changes: true,
  flags: auditSetupFlags,
  examples: ['shoal audit setup', 'shoal audit setup policy.yaml --megabytes 1000'],
  run: connected(async ({ context, connection, args: [file], flags }) =>
    (await audit()).setUpAudit(context, connection, file, flags),
  ),
})

const logVerb = defineVerb({
  usage: 'audit log',
  summary: 'show the recorded requests of all nodes, sorted by time',
  flags: auditLogFlags,
  examples: [
    'shoal audit log --since 1h --user ann',
    'shoal audit log --resource secrets -n shop',
    'shoal audit log --follow --json',
  ],
  run: connected(async ({ context, connection, flags }) => (await audit()).showAuditLog(context, connection, flags)),
})

const policyVerb = defineVerb({
  usage: 'audit policy',
  summary: 'print the current audit policy',
  flags: clusterFlags,
  examples: ['shoal audit policy > policy.yaml'],
  run: connected(async ({ context, connection }) => (await audit()).showPolicy(context, connection)),
})

const offVerb = defineVerb({
  usage: 'audit off',
  summary: 'disable the audit log, and keep the recorded events',
  changes: true,
  destroys: true,
  flags: clusterFlags,
  examples: ['shoal audit off'],
  run: connected(async ({ context, connection }) => (await audit()).switchAuditOff(context, connection)),
})

/** In the order of the help. */
export const auditVerbs: readonly Verb[] = [setupVerb, logVerb, policyVerb, offVerb]
