// What the site checks have found by requesting a host, as node/sites has stored it. Pure.
import { objectIn } from '../../acme/model/account.ts'
import { type CheckResult, resultKey, siteChecksLabel, siteChecksMetadata } from '../../ingress/model/site-checks.ts'
import { type Cause, isWell, namedOf, type Subject } from '../answer.ts'
import { kinds } from '../kinds.ts'
import { oncePerWorld, type World } from '../world.ts'

/** By `resultKey`. Empty if the user may not read them. */
export const checkResultsIn = oncePerWorld((world) => {
  const stored = world.marked(kinds.configMaps, siteChecksMetadata.namespace, siteChecksLabel)
  return objectIn<Record<string, CheckResult>>(stored?.[0], 'results') ?? {}
})

/** Adds the findings of the hosts' checks, unless the objects already explain a failure. */
export function withChecks(
  causes: readonly Cause[],
  owner: Subject,
  hosts: readonly string[],
  world: World,
): { readonly causes: readonly Cause[]; readonly check?: CheckResult['state'] | undefined } {
  if (!isWell({ causes })) return { causes }
  const results = [...new Set(hosts)].flatMap((host) => checkResultsIn(world)[resultKey(namedOf(owner), host)] ?? [])
  return { causes: [...causes, ...results.flatMap(({ finding }) => finding ?? [])], check: results[0]?.state }
}
