// Reads the ConfigMap that says what is audited, and how much room that gets on each peer.
import { assert } from '../../../protocol/base/assert.ts'
import type { Logger } from '../../base/logger.ts'
import { stringIn } from '../../objects/access.ts'
import type { JsonObject } from '../../objects/json.ts'
import { type AuditPolicy, readAuditPolicy } from '../../objects/team/audit-policy.ts'
import { auditSetting, type Read } from '../../objects/team/settings.ts'
import { usualAuditPolicy } from '../../objects/team/usual-audit-policy.ts'
import { fileIn } from '../team/setting-data.ts'
import { leastMegabytes, mostMegabytes, usualMegabytes } from './limits.ts'

/** The setting. */
export interface AuditSetting {
  readonly policy: AuditPolicy
  readonly sizeBytes: number
}

/** The setting in the ConfigMap's data, or all that is wrong with it. */
export async function readAuditData(data: JsonObject): Promise<Read<AuditSetting>> {
  const megabytes = Number(stringIn(data, auditSetting.megabytes) || usualMegabytes)
  const isInRange = Number.isInteger(megabytes) && megabytes >= leastMegabytes && megabytes <= mostMegabytes
  if (!isInRange)
    return { problems: [`${auditSetting.megabytes} must be a whole number from ${leastMegabytes} to ${mostMegabytes}`] }
  const file = await fileIn(data, auditSetting.file, [auditSetting.megabytes])
  const policy = 'problems' in file ? file : readAuditPolicy(file.value)
  return 'problems' in policy ? policy : { value: { policy: policy.value, sizeBytes: megabytes * 1_000_000 } }
}

/**
 * The setting to audit by. What cannot be read has not come through admission; somebody wanted an audit log, so there
 * is one.
 */
export async function auditSettingOf(data: JsonObject, logger: Logger): Promise<AuditSetting> {
  const read = await readAuditData(data)
  if ('value' in read) return read.value
  logger.error('the audit policy is wrong, so the usual one is in effect', { problems: read.problems })
  const usual = await readAuditData({ [auditSetting.file]: usualAuditPolicy })
  assert('value' in usual, 'the usual audit policy is valid')
  return usual.value
}
