// Finds out whether the API server would accept the successors of Pods that still run: quotas, limit ranges, policies.
import { ApiError, ifOutOfReach } from '../../client/errors.ts'
import { pods, resourceQuotas, resourceType } from '../../client/resource-types.ts'
import { isTrue } from '../../objects/access.ts'
import type { Pod, ResourceQuota } from '../../objects/generated/core-v1.ts'
import { formatQuantity, quantity } from '../../objects/quantity.ts'
import { isCounted, unstated, usageOf } from '../../objects/quota.ts'
import { successorBlocked } from './errors.ts'
import { asJson } from './plan.ts'
import type { Session } from './session.ts'
import type { Successor } from './successors.ts'

const limitRanges = resourceType('', 'v1', 'limitranges', 'LimitRange', true)

/** Whether the API server has judged a Pod, and does not take it. */
export const isRefusal = (error: unknown): error is ApiError =>
  error instanceof ApiError && [400, 403, 422].includes(error.code)

function usedBy(some: readonly Pod[], quota: ResourceQuota, resource: string): bigint {
  const counted = some.map(asJson).filter((pod) => isCounted(asJson(quota), pod))
  return counted.reduce((sum, pod) => sum + (usageOf('', 'pods', pod).get(resource)?.nanos ?? 0n), 0n)
}

/** `hasDefaults`: a LimitRange may supply what a container does not state. Pure. */
function quotaRefusal(
  quota: ResourceQuota,
  pod: Pod,
  others: readonly Pod[],
  hasDefaults: boolean,
): string | undefined {
  if (!isCounted(asJson(quota), asJson(pod))) return undefined
  const title = `the ResourceQuota ${quota.metadata.name}`
  const missing = hasDefaults ? [] : [...unstated(asJson(quota), asJson(pod)).keys()]
  if (missing.length > 0)
    return `${title} needs ${missing.join(', ')} of every container; a LimitRange can set defaults`
  for (const [resource, hard] of Object.entries(quota.spec?.hard ?? {})) {
    const limit = quantity(hard)
    const nanos = usedBy([pod, ...others], quota, resource)
    if (usedBy([pod], quota, resource) > 0n && nanos > limit.nanos)
      return `${title} limits ${resource} to ${hard}, and the project would use ${formatQuantity({ ...limit, nanos })}`
  }
  return undefined
}

async function mayCreatePods({ client, namespace }: Session): Promise<boolean> {
  const spec = { resourceAttributes: { namespace, verb: 'create', resource: 'pods' } }
  const body = { apiVersion: 'authorization.k8s.io/v1', kind: 'SelfSubjectAccessReview', spec }
  const review = await client.transport
    .send({ method: 'POST', path: `/apis/${body.apiVersion}/selfsubjectaccessreviews`, body })
    .catch(ifOutOfReach(undefined))
  return isTrue(asJson(review), 'status', 'allowed')
}

const isPod = (answer: unknown): answer is Pod => typeof answer === 'object' && answer !== null && 'spec' in answer

/** Under a quota a refusal proves nothing, since the old Pod still counts. */
async function dryRun(session: Session, successor: Successor, mayHaveQuota: boolean): Promise<Successor> {
  const { client, namespace } = session
  const { service, pod } = successor
  const body = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...pod.metadata, generateName: `${service}-` },
    spec: pod.spec,
  }
  try {
    const path = client.resource(pods).path(namespace)
    const answer = await client.transport.send({ method: 'POST', path, query: { dryRun: 'All' }, body })
    return isPod(answer) ? { ...successor, pod: { ...pod, spec: answer.spec } } : successor
  } catch (error) {
    if (!isRefusal(error)) throw error
    if (mayHaveQuota || !(await mayCreatePods(session))) return successor
    throw successorBlocked.make({ service, reason: error.message }, error)
  }
}

/** The successors with the defaults of admission. `staying` run beside them. Throws SHOAL_SUCCESSOR_BLOCKED. */
export async function admit(
  session: Session,
  successors: readonly Successor[],
  staying: readonly Pod[],
): Promise<readonly Successor[]> {
  const { client, namespace } = session
  const [quotas, ranges] = await Promise.all([
    client.resource(resourceQuotas).list({ namespace }).catch(ifOutOfReach(undefined)),
    client.resource(limitRanges).list({ namespace }).catch(ifOutOfReach(undefined)),
  ])
  const admitted = await Promise.all(successors.map((each) => dryRun(session, each, quotas?.items.length !== 0)))
  const others = [...staying]
  for (const { service, pod } of admitted) {
    const [reason] = (quotas?.items ?? []).flatMap(
      (quota) => quotaRefusal(quota, pod, others, ranges?.items.length !== 0) ?? [],
    )
    if (reason !== undefined) throw successorBlocked.make({ service, reason })
    others.push(pod)
  }
  return admitted
}
