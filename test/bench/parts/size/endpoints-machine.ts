// One machine of endpoints.part.ts, in a network namespace of its own: the daemon's Service proxy with the real nft and
// conntrack, its DNS zone, load balancer addresses and Ingress with its thread. For each number that it is sent it
// follows so many changed endpoints, one after the other, and answers the processor time for one: its own, and that of
// its programs and of the kernel on their behalf.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { acmeServing } from '../../../../node/acme/model/serving.ts'
import { silentLogger } from '../../../../node/base/logger.ts'
import { noMetrics } from '../../../../node/base/metrics.ts'
import { createClient } from '../../../../node/client/client.ts'
import { Informers } from '../../../../node/client/informers.ts'
import { Ingress } from '../../../../node/ingress/proxy/ingress.ts'
import { FollowedZone } from '../../../../node/network/dns/followed-zone.ts'
import { Entrances } from '../../../../node/network/entrances.ts'
import { FlowsDriver } from '../../../../node/network/proxy/flows-driver.ts'
import { NftDriver } from '../../../../node/network/proxy/nft-driver.ts'
import { Proxy } from '../../../../node/network/proxy/proxy.ts'
import { systemClock } from '../../../../node/platform/clock.ts'
import { childrenOf } from '../../../../node/platform/process-table.ts'
import { keepShells } from '../../../../node/platform/processes.ts'
import { ServedCluster } from '../../../support/network/served-cluster.ts'
import { timeUsed } from '../processor-time.ts'

/** Milliseconds for one changed endpoint. */
export interface EndpointCost {
  readonly daemonMs: number
  readonly programsMs: number
}

const msPerTick = 10
const clusterCidr = '10.244.0.0/16'

/** Tells when rules are in force. */
class TellingDriver extends NftDriver {
  inForce: () => void = () => undefined

  override async apply(...all: Parameters<NftDriver['apply']>): Promise<void> {
    await super.apply(...all)
    this.inForce()
  }
}

/** Of all that this process has started, be it running or not. */
function ticksBelow(pid: number): number {
  const { childrenTicks, ownTicks } = timeUsed(readFileSync(`/proc/${pid}/stat`, 'utf8'))
  return childrenOf(pid).reduce(
    (sum, child) => sum + ticksBelow(child),
    childrenTicks + (pid === process.pid ? 0 : ownTicks),
  )
}

function spent(): EndpointCost {
  const { user, system } = process.cpuUsage()
  return { daemonMs: (user + system) / 1000, programsMs: ticksBelow(process.pid) * msPerTick }
}

execFileSync('ip', ['link', 'set', 'lo', 'up'])
keepShells()
const cluster = new ServedCluster(Number(process.argv[2]))
const clock = systemClock()
// Rules that are refused, or an Ingress that does not listen, would be cheap.
const fail = (message: string, fields?: object): void => {
  process.stderr.write(`${message} ${JSON.stringify(fields)}\n`, () => process.exit(1))
}
const logger = { ...silentLogger, warn: fail, error: fail }
const informers = new Informers({ client: createClient(cluster.api), clock, logger })
const driver = new TellingDriver([{ family: 'IPv4', podCidr: '10.244.255.0/24', clusterCidr, outside: 'lo' }], logger)
const flows = new FlowsDriver([clusterCidr], logger)
const deps = {
  informers,
  membership: cluster,
  driver,
  flows,
  clock,
  logger,
  metrics: noMetrics,
  events: { event: () => undefined },
}
informers.start()
await new Proxy(deps, cluster.self).start()
new FollowedZone(deps, cluster.self).follow()
const ingress = new Ingress({ ...deps, acme: acmeServing }, cluster.self)
await new Entrances(deps, ingress, cluster.self, 'lo', ['IPv4']).start()

async function follow(changes: number): Promise<EndpointCost> {
  const before = spent()
  for (let change = 0; change < changes; change++) {
    const inForce = Promise.withResolvers<void>()
    driver.inForce = inForce.resolve
    cluster.step()
    await inForce.promise
    await new Promise((resolve) => setImmediate(resolve))
    await flows.idle()
  }
  const after = spent()
  return {
    daemonMs: (after.daemonMs - before.daemonMs) / changes,
    programsMs: (after.programsMs - before.programsMs) / changes,
  }
}

process.on('message', (changes: number) => void follow(changes).then((cost) => process.send?.(cost)))
process.on('disconnect', () => process.exit(0))
process.send?.('ready')
