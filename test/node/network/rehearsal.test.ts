// During the rehearsal of a restore, Pods reach nothing outside, as a real kernel shows, and the node answers for none
// of the original's addresses.
import { deepEqual } from 'node:assert/strict'
import { silentLogger } from '../../../node/base/logger.ts'
import { createClient } from '../../../node/client/client.ts'
import { Informers } from '../../../node/client/informers.ts'
import { WantedAddresses } from '../../../node/network/loadbalancer/wanted.ts'
import { apiBalancer } from '../../../node/objects/api-services.ts'
import { rehearsalAnnotation } from '../../../node/objects/returning/rehearsal.ts'
import { FakeApi, settle } from '../../support/api/fake-api.ts'
import { HandMembership } from '../../support/controllers/control-plane.ts'
import { onOwnMachine, sources, withPod } from '../../support/network/own-machine.ts'

const rehearsing = { name: 'kube-system', annotations: { [rehearsalAnnotation]: '{}' } }

/** Behind `wan` lies a namespace with three addresses: a stranger, another node, and a guest. */
const script = `${withPod}
import { createClient } from '${sources}/client/client.ts'
import { Informers } from '${sources}/client/informers.ts'
import { namespaces, nodes } from '${sources}/client/resource-types.ts'
import { RehearsalFilter } from '${sources}/network/rehearsal-filter.ts'
import { FakeApi, settle } from '${sources}/../test/support/api/fake-api.ts'
sh(\`sysctl -q net.ipv4.ip_forward=1; ip netns add outside; ip link add wan up type veth peer name eth0 netns outside
  ip addr add 192.0.2.1/24 dev wan; ip -n outside link set eth0 up
  for last in 2 3 4; do ip -n outside addr add 192.0.2.$last/24 dev eth0; done
  ip -n outside route add default via 192.0.2.1\`)
const listen = ['socat', 'TCP-LISTEN:80,fork,reuseaddr', 'SYSTEM:true']
spawn('ip', ['netns', 'exec', 'outside', ...listen])
inPod(...listen)
const fromPod = 'nsenter -t ' + pod.pid + ' -n'
const connects = (from, to) => sh(from + ' socat -u TCP:' + to + ':80 - 2> /dev/null && echo yes || true') !== ''
const reached = () => [2, 3, 4].filter((last) => connects(fromPod, '192.0.2.' + last))
await until(() => reached().length === 3 && connects('', '10.244.1.9'))

const api = new FakeApi()
const putNode = (name, address, labels) =>
  api.put('/api/v1/nodes', { metadata: { name, labels }, status: { addresses: [{ type: 'InternalIP', address }] } })
putNode('peer', '192.0.2.3', {})
putNode('guest', '192.0.2.4', { 'shoal.dev/guest': 'true' })
api.put('/api/v1/namespaces', { metadata: ${JSON.stringify(rehearsing)} })
const informers = new Informers({ client: createClient(api), clock, logger })
for (const type of [namespaces, nodes]) informers.of(type)
const filter = new RehearsalFilter({ informers, clock: fastClock, logger })
informers.start()
const refusal = await filter.admit()
const during = { refusal, reached: reached(), isVisited: connects('ip netns exec outside', '10.244.1.9') }

filter.follow()
sh('nft flush ruleset')
await until(() => sh('nft list tables') !== '')
api.change('/api/v1/namespaces/kube-system', (old) => ({ ...old, metadata: { ...old.metadata, annotations: {} } }))
await until(() => sh('nft list tables') === '')
answer({ during, after: reached() })`

describe('network / rehearsal', () => {
  it('lets Pods reach only the nodes, answers visitors, outlasts a flush, and ends with the rehearsal', function () {
    this.timeout(60_000)
    deepEqual(onOwnMachine(script), { during: { reached: [3], isVisited: true }, after: [2, 3, 4] })
  })

  it('answers for the address of the API, and for no restored one', async () => {
    const api = new FakeApi()
    const put = (path: string, metadata: object, fields: object = {}) => api.put(path, { metadata, ...fields })
    const putService = (namespace: string, name: string, ip: string): void => {
      const fields = { spec: { type: 'LoadBalancer' }, status: { loadBalancer: { ingress: [{ ip }] } } }
      put(`/api/v1/namespaces/${namespace}/services`, { name }, fields)
    }
    put('/api/v1/namespaces', rehearsing)
    put('/api/v1/nodes', { name: 'a' }, { status: { addresses: [{ type: 'InternalIP', address: '192.0.2.1' }] } })
    putService('shop', 'door', '192.0.2.7')
    putService(apiBalancer.namespace, apiBalancer.name, '192.0.2.8')
    const informers = new Informers({ client: createClient(api), clock: api.clock, logger: silentLogger })
    const wanted = new WantedAddresses({ informers, membership: new HandMembership(api.clock) }, 'a')
    informers.start()
    await informers.whenSynced()
    let held: readonly string[] = []
    wanted.follow(() => queueMicrotask(() => (held = wanted.now())))
    await settle()
    deepEqual(held, ['192.0.2.8'])
    api.change('/api/v1/namespaces/kube-system', () => ({ metadata: { name: 'kube-system' } }))
    await settle()
    deepEqual(held, ['192.0.2.7', '192.0.2.8'])
    await informers.stop()
  })
})
