// A cluster with machines behind these kinds of routers: each pair finds the best path that its two networks allow, and
// their Pods speak.
import { equal, match } from 'node:assert/strict'
import type { Placement } from '../../../node/cli/machines/networks.ts'
import { eventually } from '../../support/eventually.ts'
import { Homes } from '../../support/clusters/homes.ts'
import { pathsBecome } from '../../support/clusters/paths.ts'
import { largeBytes, PodEach } from '../../support/clusters/pod-each.ts'

/** The public machines share a network. */
function best(a: Placement, b: Placement): string {
  const has = (kind: Placement): boolean => a === kind || b === kind
  if (a === 'public' && b === 'public') return 'lan'
  if (has('no-udp')) return has('public') ? 'tcp' : 'relay-tcp'
  if (has('public')) return 'direct'
  return has('symmetric') && !has('cone') ? 'relay' : 'punched'
}

/** The tests, for a `describe`. The last place must be `no-udp`. */
export function everyPair(places: readonly Placement[]): void {
  let homes: Homes
  let pods: PodEach
  const nameOf = (at: number): string => `peer-${at + 1}`
  const blocked = nameOf(places.length - 1)

  before(async () => {
    homes = await Homes.up(places)
    pods = await PodEach.start(homes.cluster)
  })
  after(() => homes?.purge())

  it('each pair has its best path', async () => {
    const pairs = places.flatMap((a, i) =>
      places.slice(0, i).map((b, j) => [[nameOf(i), nameOf(j)].sort().join(' '), best(a, b)]),
    )
    // A router that takes unasked packets may have to forget a failed round first.
    await pathsBecome(homes.cluster, Object.fromEntries(pairs), 150_000)
  })

  it('the Pods of each pair speak, and large answers get through TCP', async () => {
    await pods.reach(homes.cluster.names)
    equal((await pods.get(blocked, 'peer-2', '/large', 30)).length, largeBytes)
    equal((await pods.get('peer-1', blocked, '/large', 30)).length, largeBytes)
  })

  it('doctor names the network that lets no UDP out', async () => {
    const { status, stdout } = await homes.cluster.shoal('doctor')
    equal(status, 0, stdout)
    match(
      stdout,
      new RegExp(
        `warning: ${blocked} reaches peer-1 over TCP.*the network of ${blocked} blocks outgoing UDP. Allow UDP to port 7447`,
      ),
    )
  })

  it("a link over TCP outlasts the server's daemon, and is left once UDP gets through", async () => {
    await homes.cluster.local.killDaemon('peer-1')
    await homes.cluster.member('peer-1')
    await pods.reach(['peer-1', blocked])
    await homes.moveTo(blocked, 'restricted')
    await pathsBecome(homes.cluster, { [`peer-1 ${blocked}`]: 'direct' }, 60_000)
    await eventually(
      'the connection to end',
      async () =>
        (await homes.cluster.inside(
          blocked,
          'ss',
          '-Htn',
          'state',
          'established',
          'dst',
          homes.publicAddress('peer-1'),
        )) === '',
    )
  })
}
