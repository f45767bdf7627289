// The backup policy as the fields of its Secret: how some of them are changed, and what may be shown of them. Pure.
import { backupPolicyLevel } from '../../protocol/base/levels.ts'
import { policyTooEarly } from './errors.ts'
import { periods } from './retention.ts'
import { trialStartField } from './schedule.ts'

/** The fields by name. In a change, an empty one is removed. */
export type PolicyFields = { readonly [name: string]: string }

/** The fields that nodes below `backupPolicyLevel` ignore. They would delete backups that the policy keeps. */
const newerFields = ['at', 'time-zone', ...periods.map((period) => `keep-${period}`), 'keep-removed']

/** The fields that say where a bucket is, beside its address. */
export const serverFields = ['AWS_ENDPOINT_URL', 'AWS_REGION']

const settings = ['to', 'every', 'keep', 'volumes', 'host-folders', 'exclude', 'allow-live', trialStartField]

/** The stored fields with a change. Credentials belong to their location, and are replaced together with it. */
export function changedPolicy(stored: PolicyFields, change: PolicyFields): PolicyFields {
  const kept = Object.entries(stored).filter(([name]) => change['to'] === undefined || !name.startsWith('AWS_'))
  const merged = { ...Object.fromEntries(kept), ...change }
  return Object.fromEntries(Object.entries(merged).filter(([, value]) => value !== ''))
}

/** The fields without the passphrase, the credentials, and whatever else people have put into the Secret. */
export function shownFields(fields: PolicyFields): PolicyFields {
  const shown = new Set([...settings, ...newerFields, ...serverFields])
  return Object.fromEntries(Object.entries(fields).filter(([name]) => shown.has(name)))
}

/** The flag of a field that needs `backupPolicyLevel`, if there is one. */
export function newerFlagIn(fields: PolicyFields): string | undefined {
  const name = newerFields.find((one) => (fields[one] ?? '') !== '')
  return name === undefined ? undefined : `--${name}`
}

/** Throws SHOAL_BACKUP_POLICY_TOO_EARLY if a node at this feature level would ignore one of the fields. */
export function checkPolicyLevel(fields: PolicyFields, featureLevel: number): void {
  const what = newerFlagIn(fields)
  if (what !== undefined && featureLevel < backupPolicyLevel) throw policyTooEarly.make({ what })
}
