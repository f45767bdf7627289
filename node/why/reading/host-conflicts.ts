// Asks the cluster whether a namespace would get the requests for its hosts.
import type { Clock } from '../../base/clock.ts'
import { takenText } from '../../ingress/model/hosts/route-claims.ts'
import { claimsIn } from '../ingress.ts'
import type { Client } from '../../client/client.ts'
import { explainedAt } from './explaining.ts'

/** Describes the first host that belongs to another namespace. Undefined if the user can see none. */
export async function findHostConflict(
  client: Client,
  clock: Clock,
  namespace: string,
  hosts: readonly { readonly host: string }[],
): Promise<string | undefined> {
  const claims = hosts.length === 0 ? undefined : await explainedAt(client, () => clock.wallMs(), claimsIn)
  for (const { host } of hosts) {
    const keeper = claims?.keeperOf({ host, path: '/', match: 'prefix', port: 0, namespace })
    if (keeper !== undefined) return takenText({ host }, keeper)
  }
  return undefined
}
