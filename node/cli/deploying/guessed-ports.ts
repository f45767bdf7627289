// Tells the user of a service that became ready only because the wait for its guessed port ended. Pure.
import { readyAfterMsOf } from '../../objects/docker/annotations.ts'
import { podsOfServices } from '../../objects/docker/shared-network.ts'
import type { Pod } from '../../objects/generated/core-v1.ts'
import { serviceLabel } from '../../objects/pods/projects.ts'

/** A Pod that became ready later than this after the wait had another reason, such as a node that was away. */
const reportingMs = 15_000

function noteOf(pod: Pod): readonly string[] {
  const { metadata, spec, status } = pod
  const waitMs = readyAfterMsOf(pod)
  const readyAt = status?.conditions?.find((one) => one.type === 'Ready' && one.status === 'True')?.lastTransitionTime
  const startedAt = status?.containerStatuses?.[0]?.state?.running?.startedAt
  if (waitMs === undefined || !readyAt || !startedAt || metadata.deletionTimestamp) return []
  const tookMs = Date.parse(readyAt) - Date.parse(startedAt)
  if (tookMs < waitMs || tookMs > waitMs + reportingMs) return []
  const port = spec?.containers[0]?.readinessProbe?.tcpSocket?.port
  const cause = `${metadata.labels?.[serviceLabel]} did not open port ${port}`
  const effect = `it received no connections for ${waitMs / 1000} s after its start`
  return [`warning: ${cause}, so ${effect}. Until it opens the port, its next starts on that node do not wait.`]
}

/** A warning for each such service among these Pods. */
export const guessedPortNotes = (pods: readonly Pod[]): readonly string[] => [
  ...new Set(pods.flatMap(podsOfServices).flatMap(noteOf)),
]
