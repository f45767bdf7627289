// What a change costs the proxy, DNS and load balancer addresses, counted in what they look at: the same with 10
// machines and with 100. `bench size` measures the time, with the kernel.
import { deepEqual, equal } from 'node:assert/strict'
import { silentLogger } from '../../../node/base/logger.ts'
import { noMetrics } from '../../../node/base/metrics.ts'
import { createClient } from '../../../node/client/client.ts'
import { Informers } from '../../../node/client/informers.ts'
import { endpointSlices, nodes, services } from '../../../node/client/resource-types.ts'
import { FollowedZone } from '../../../node/network/dns/followed-zone.ts'
import { WantedAddresses } from '../../../node/network/loadbalancer/wanted.ts'
import { FlowsDriver } from '../../../node/network/proxy/flows-driver.ts'
import type { Purge } from '../../../node/network/proxy/flows-plan.ts'
import type { RulesChange } from '../../../node/network/proxy/frontends.ts'
import type { Rule } from '../../../node/network/proxy/model.ts'
import { NftDriver } from '../../../node/network/proxy/nft-driver.ts'
import { Proxy } from '../../../node/network/proxy/proxy.ts'
import { fencedPodsAnnotation } from '../../../node/objects/pods/fence.ts'
import { settle } from '../../support/api/fake-api.ts'
import { ManualClock } from '../../support/manual-clock.ts'
import { podsPerMachine, ServedCluster } from '../../support/network/served-cluster.ts'

/** Notes what it is told, and tells no kernel. */
class NotingDriver extends NftDriver {
  come: Rule[] = []
  fenced: readonly string[] = []
  refuses = false

  override apply(
    _rules: Iterable<Rule>,
    fenced: readonly string[],
    _own: readonly string[],
    news?: RulesChange,
  ): Promise<void> {
    this.come.push(...(news?.come ?? []))
    this.fenced = fenced
    return this.refuses ? Promise.reject(new Error('refused')) : Promise.resolve()
  }
}

class NotingFlows extends FlowsDriver {
  readonly forgotten: string[] = []

  override purge(purges: readonly Purge[]): void {
    this.forgotten.push(...purges.map((purge) => (purge.kind === 'target' ? purge.target.address : 'a frontend')))
  }
}

/** The network of one machine among so many. `looks` counts what is read of the whole cluster. */
async function begin(machines: number) {
  const cluster = new ServedCluster(machines)
  const clock = new ManualClock()
  const informers = new Informers({ client: createClient(cluster.api), clock, logger: silentLogger })
  const looks = { count: 0 }
  const counted =
    <Arguments extends unknown[], T>(read: (...all: Arguments) => readonly T[]) =>
    (...all: Arguments): readonly T[] => {
      const found = read(...all)
      looks.count += found.length
      return found
    }
  const [nodeCache, serviceCache, sliceCache] = [
    informers.of(nodes).cache,
    informers.of(services).cache,
    informers.of(endpointSlices).cache,
  ]
  nodeCache.list = counted(nodeCache.list.bind(nodeCache))
  serviceCache.list = counted(serviceCache.list.bind(serviceCache))
  sliceCache.list = counted(sliceCache.list.bind(sliceCache))
  sliceCache.byIndex = counted(sliceCache.byIndex.bind(sliceCache))
  cluster.members = counted(cluster.members.bind(cluster))
  const [driver, flows] = [new NotingDriver([], silentLogger), new NotingFlows([], silentLogger)]
  const deps = { informers, membership: cluster, driver, flows, clock, logger: silentLogger, metrics: noMetrics }
  const proxy = new Proxy(deps, cluster.self)
  const zone = new FollowedZone(deps, cluster.self)
  const wanted = new WantedAddresses(deps, 'm0')
  informers.start()
  await proxy.start()
  zone.follow()
  wanted.follow(() => queueMicrotask(() => wanted.now()))
  await settle()
  looks.count = 0
  driver.come = []
  return { cluster, clock, driver, flows, proxy, zone, wanted, looks }
}

describe('network / growth', () => {
  it('a changed endpoint costs its Service only, and no answer of DNS', async () => {
    const costAt = async (machines: number): Promise<unknown> => {
      const { cluster, driver, zone, looks } = await begin(machines)
      const before = zone.version
      for (let step = 0; step < 20; step++) {
        cluster.step()
        await settle()
      }
      // The first of the ten Services has a load balancer address too.
      deepEqual([driver.come.length, zone.version], [22, before])
      return looks.count
    }
    equal(await costAt(100), await costAt(10))
  })

  it('a suspected machine costs the rules of the Services that have a Pod there', async () => {
    const { cluster, driver, proxy } = await begin(100)
    cluster.suspect('m7')
    await settle()
    equal(driver.come.filter(({ frontend }) => frontend.address.startsWith('10.97.')).length, podsPerMachine)
    equal(await proxy.waitEndpointOut('10.244.0.7', 1_000), true)
  })

  it('an endpoint is out when the kernel has taken that, and its connections are forgotten when it is gone, also after a refusal', async () => {
    const { cluster, clock, driver, flows, proxy } = await begin(10)
    driver.refuses = true
    const address = cluster.step()
    let isOut = false
    void proxy.waitEndpointOut(address, 60_000).then((out) => {
      isOut = out
    })
    cluster.step()
    await settle()
    deepEqual([isOut, flows.forgotten], [false, []])
    driver.refuses = false
    clock.advance(1_000)
    await settle()
    deepEqual([isOut, flows.forgotten], [true, [address]])
  })

  it('Pods are fenced, and let go, with their Node', async () => {
    const { cluster, driver } = await begin(10)
    const fencedBy = async (resourceVersion: string, text: string): Promise<readonly string[]> => {
      cluster.api.tell('nodes', {
        metadata: { name: 'm3', resourceVersion, annotations: { [fencedPodsAnnotation]: text } },
      })
      await settle()
      return driver.fenced
    }
    deepEqual([await fencedBy('2', 'u=10.244.0.3'), await fencedBy('3', '')], [['10.244.0.3'], []])
  })

  it('load balancer addresses follow members, endpoints and Services', async () => {
    const { cluster, wanted } = await begin(10)
    for (let number = 2; number < 10; number++) cluster.suspect(`m${number}`)
    // The Pod of the first Service on m0 ends, so m1 answers for that one.
    cluster.step()
    await settle()
    equal(wanted.now().includes('198.18.0.0'), false)
    cluster.step()
    cluster.suspect('m1')
    await settle()
    deepEqual(wanted.now(), ['198.18.0.0', '198.18.0.10', '198.18.0.20'])
    cluster.api.tell('services', { metadata: { name: 's10', namespace: 'default', uid: 's10', resourceVersion: '2' } })
    await settle()
    deepEqual(wanted.now(), ['198.18.0.0', '198.18.0.20'])
  })
})
