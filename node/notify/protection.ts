// Gathers the facts for model/advice.ts on a full peer. It asks no other node, so it works without a quorum.
import { scheduleFields } from '../backup/state/scheduled.ts'
import { projectBackups } from '../backup/state/coverage.ts'
import { objectAt, objectsUnder, rehearsalIn, systemSecretsPrefix } from '../backup/state/objects.ts'
import { dismissalsMap, type Protection } from '../base/findings/protection.ts'
import type { ConfigMap } from '../objects/generated/core-v1.ts'
import type { StateReader } from '../store/types.ts'
import { type AdviceFacts, protectionOf } from './model/advice.ts'
import { receiverPrefix, receiversIn } from './model/receivers.ts'

const dismissalsKey = `/registry/core/configmaps/${dismissalsMap.namespace}/${dismissalsMap.name}`

/** `state` shows Secrets decrypted. Throws SHOAL_BAD_EXCLUSION for a schedule that was edited by hand. */
export function readProtection(
  state: StateReader,
  known: Pick<AdviceFacts, 'nowMs' | 'deliveries' | 'credentials'>,
): Protection {
  const protection = protectionOf({
    ...known,
    projects: projectBackups(state, known.nowMs),
    hasSchedule: scheduleFields(state) !== undefined,
    receivers: receiversIn(objectsUnder(state, systemSecretsPrefix + receiverPrefix)),
    dismissals: objectAt<ConfigMap>(state, dismissalsKey)?.data ?? {},
  })
  // A rehearsal makes no backups and sends nothing, so the advice could not be followed.
  return rehearsalIn(state) === undefined ? protection : { ...protection, advice: [] }
}
