// Gives what an API holds to the network, the kubelet and `shoal why`. Nothing here touches the kernel or a network.
import { acmeServing } from '../../../node/acme/model/serving.ts'
import { reportingLogger } from '../../../node/base/exceptions.ts'
import { silentLogger } from '../../../node/base/logger.ts'
import { explained } from '../../../node/cli/why/reading.ts'
import type { Client } from '../../../node/client/client.ts'
import { Informers } from '../../../node/client/informers.ts'
import { namespaces, networkPolicies, nodes, pods, services } from '../../../node/client/resource-types.ts'
import { refusalOf } from '../../../node/kubelet/pod/admission.ts'
import { planPod } from '../../../node/kubelet/pod/plan.ts'
import { podStatus } from '../../../node/kubelet/pod/status.ts'
import { FollowedZone } from '../../../node/network/dns/followed-zone.ts'
import { ZoneCopy } from '../../../node/network/dns/zone-copy.ts'
import { answer } from '../../../node/network/dns/zone.ts'
import { Ingress } from '../../../node/ingress/proxy/ingress.ts'
import type { IngressOrder } from '../../../node/ingress/proxy/host.ts'
import { WantedAddresses } from '../../../node/network/loadbalancer/wanted.ts'
import { isolations } from '../../../node/network/policy/model.ts'
import { namedPods } from '../../../node/network/policy/named-pods.ts'
import { policyRules } from '../../../node/network/policy/rules.ts'
import { ProxyModel } from '../../../node/network/proxy/model.ts'
import { hostPortsOf } from '../../../node/network/proxy/proxy.ts'
import { elementsOf } from '../../../node/network/proxy/rules.ts'
import { Surroundings } from '../../../node/network/proxy/surroundings.ts'
import { stringIn } from '../../../node/objects/access.ts'
import type { Container, Pod } from '../../../node/objects/generated/core-v1.ts'
import { sitesIn, why, whyAll } from '../../../node/why/for-pages.ts'
import { rootOf } from '../../compare/schema.ts'
import { HandMembership } from '../controllers/control-plane.ts'
import { eventually } from '../eventually.ts'
import { KubeletBench } from '../kubelet/kubelet-bench.ts'
import { ManualClock } from '../manual-clock.ts'
import { ended, makeContainer, makeSandbox, makeView } from '../kubelet/pod-fixtures.ts'
import type { StoredObject } from './odd-objects.ts'

const self = 'n1'

/** Makes all tables and rules of one machine. Returns the number of the Service proxy's rules. */
export async function runNetwork(client: Client): Promise<number> {
  const clock = new ManualClock()
  const logger = reportingLogger(silentLogger)
  const informers = new Informers({ client, clock, logger })
  const deps = { informers, clock, logger, membership: new HandMembership(clock), events: { event: () => undefined } }
  const orders: IngressOrder[] = []
  const tell = (order: IngressOrder): void => void orders.push(order)
  const ingress = new Ingress(
    { acme: acmeServing, ...deps, proxy: { tell, hasEarlierTable: () => false, follow: () => () => {} } },
    self,
  )
  const zone = new FollowedZone(deps, self)
  const addresses = new WantedAddresses(deps, self)
  const surroundings = new Surroundings(deps, self)
  const caches = { pods: informers.of(pods).cache, policies: informers.of(networkPolicies).cache }
  informers.start()
  try {
    await ingress.start()
    await eventually('a table of routes', () => {
      clock.advance(100)
      return orders.length > 0
    })
    addresses.follow(() => undefined)
    addresses.now()
    surroundings.follow(() => undefined)

    const allServices = informers.of(services).cache.list()
    const copy = new ZoneCopy(self, 'cluster.local')
    copy.apply(zone.whole())
    for (const { metadata } of allServices) {
      const name = `${metadata.name}.default.svc.cluster.local`
      for (const prefix of ['', 'a.', '_http._tcp.']) {
        for (const type of ['A', 'AAAA', 'SRV']) answer(copy, { name: prefix + name, type })
      }
    }

    const known = { pods: caches.pods.list(), policies: caches.policies.list() }
    const { cache } = informers.of(namespaces)
    namedPods(known.policies, known.pods, cache.list())
    const isolated = isolations({ ...known, namespace: (name) => cache.get(name), self, early: new Map() })
    policyRules(isolated, [{ family: 'IPv4', podCidr: '10.244.1.0/24', bridgeMac: '02:00:00:00:00:01' }], false)

    const hostPorts = known.pods.flatMap((pod) => hostPortsOf(pod))
    const rules = new ProxyModel().next({ ...surroundings.now(), services: allServices, hostPorts }, [])
    elementsOf(rules)
    return rules.length
  } finally {
    await ingress.stop()
    await informers.stop()
  }
}

/** The Pod on this Node, without what would make a kubelet mount something or dial an address. */
function harmless({ metadata, spec, ...rest }: Pod): Pod {
  const unprobed = { livenessProbe: undefined, readinessProbe: undefined, startupProbe: undefined }
  const quiet = (container: Container): Container => ({
    ...container,
    ...unprobed,
    lifecycle: undefined,
    volumeMounts: undefined,
    volumeDevices: undefined,
  })
  const volumes = spec?.volumes?.filter((one) => (one.configMap ?? one.downwardAPI) !== undefined)
  const containers = { containers: spec?.containers.map(quiet) ?? [], initContainers: spec?.initContainers?.map(quiet) }
  return { ...rest, metadata, spec: { ...spec, ...containers, volumes, nodeName: self } }
}

/** The kubelet's decisions about each Pod; then a whole kubelet, on a fake runtime, with the odd Node as its own. */
export async function runKubelet(client: Client): Promise<void> {
  const { items: all } = await client.resource(pods).list()
  const node = await client.resource(nodes).get(self)
  for (const pod of all) {
    refusalOf(pod, { node, others: all, unsafeSysctls: [] })
    const name = pod.spec?.containers[0]?.name ?? ''
    for (const containers of [[], [makeContainer({ name })], [ended(1, 1_000, { name })]]) {
      const view = makeView({ pod, sandboxes: [makeSandbox()], containers })
      podStatus(view, { plan: planPod(view), hostAddresses: [], messages: new Map() })
    }
  }
  const bench = new KubeletBench()
  bench.api.put('/api/v1/nodes', node)
  for (const pod of all) bench.api.put('/api/v1/namespaces/default/pods', harmless(pod))
  try {
    await bench.start()
    await bench.create('ordinary', { tolerations: [{ operator: 'Exists' }] })
    // The odd Node may say that it has no room.
    await eventually(
      'an ordinary Pod to run, or to be refused for lack of room',
      async () => {
        bench.clock.advance(20)
        const { phase, reason } = (await bench.pod('ordinary'))?.status ?? {}
        return phase === 'Running' || reason === 'OutOfpods'
      },
      60_000,
    )
  } finally {
    await bench.stop()
  }
}

/** Explains everything, and each object by itself. Returns the number of answers. */
export function runWhy(client: Client, stored: readonly StoredObject[]): Promise<number> {
  return explained(client, (world) => {
    const survey = world.surveying([''])
    const each = stored.map(({ object, kind: { resource } }) =>
      why(
        {
          kind: { kind: stringIn(object, 'kind'), root: rootOf(stringIn(object, 'apiVersion')), resource },
          namespace: stringIn(object, 'metadata', 'namespace'),
          name: stringIn(object, 'metadata', 'name'),
        },
        survey,
      ),
    )
    return [...each.filter((found) => typeof found !== 'string'), ...whyAll([''], world), ...sitesIn(survey)].length
  })
}
