// Runs the site checks (node/sites) in the rounds of the reporter. It is loaded once the cluster has a site.
import { siteChecksLevel } from '../../protocol/base/levels.ts'
import { rehearsalIn } from '../backup/state/objects.ts'
import { messageOf } from '../base/errors.ts'
import { reportIfUnexpected } from '../base/exceptions.ts'
import type { OptionValues } from '../base/options.ts'
import type { Client } from '../client/client.ts'
import { trafficPath } from '../ingress/model/traffic/paths.ts'
import type { Collected, SiteTraffic } from '../ingress/model/traffic/types.ts'
import { agreedLevel } from '../peer/writes/feature-levels.ts'
import { SiteChecker } from '../sites/checker.ts'
import type { siteCheckOptions } from '../sites/options.ts'
import { visitThrough } from '../sites/remote-visits.ts'
import { systemResolver, visitAddress } from '../sites/visit.ts'
import { roundMs } from './model/limits.ts'
import { storedWorld, type SurveyDeps } from './survey.ts'
import type { MonitorDeps } from './types.ts'

/** What the daemon adds for site checks. */
export interface SiteCheckParts {
  readonly client: Client
  readonly options: OptionValues<typeof siteCheckOptions>
}

type Deps = SiteCheckParts & SurveyDeps & Pick<MonitorDeps, 'self' | 'view' | 'ask' | 'logger'>

/** The last hour of the busiest sites. The daemon's own client gets this path's JSON as text. */
export async function readTraffic(client: Client): Promise<readonly SiteTraffic[]> {
  const text = await client.transport.send({ method: 'GET', path: trafficPath })
  const { items }: Collected<SiteTraffic> = JSON.parse(String(text))
  return items
}

function checkerOf(deps: Deps): SiteChecker {
  const { self, clock, client, options, view, ask } = deps
  return new SiteChecker({
    clock,
    client,
    world: () => storedWorld(deps),
    resolver: options.siteCheckWithoutDns ? undefined : systemResolver,
    visitors: () => [self, ...view().peers],
    visit: (node, order) =>
      node === self
        ? visitAddress(new URL(order.url), order.address, order.checkKey)
        : visitThrough((question) => ask(node, question), order),
    traffic: () => readTraffic(client),
  })
}

/** Makes the function that starts the checks that are due. A site that fails is checked in every round. */
export function siteChecks(deps: Deps): () => void {
  const { store, clock, logger, options } = deps
  const checker = checkerOf(deps)
  let dueMs = 0
  let isRunning = false
  return () => {
    const isDue = clock.bootMs() >= dueMs
    if (isRunning || !(isDue || checker.hasFailures) || agreedLevel(store) < siteChecksLevel) return
    if (isDue) dueMs = clock.bootMs() + 1_000 * options.siteCheckSeconds - roundMs / 2
    // The names of a rehearsal lead to the original.
    const isOff = options.siteCheckSeconds === 0 || rehearsalIn(store) !== undefined
    const which = isDue ? 'all' : 'failing'
    isRunning = true
    void checker
      .check(isOff ? 'none' : which)
      .catch((error: unknown) => {
        reportIfUnexpected({ loop: 'site checks' }, error)
        logger.warn('sites could not be checked', { error: messageOf(error) })
      })
      .finally(() => (isRunning = false))
  }
}
