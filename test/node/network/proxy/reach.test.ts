// What is reached, Service by Service: it answers what a look at everything would, also where Services share endpoints.
import { deepEqual, equal } from 'node:assert/strict'
import { type Purge, purges, type Reachable, reachable } from '../../../../node/network/proxy/flows-plan.ts'
import { Reach, type Served } from '../../../../node/network/proxy/reach.ts'
import { seededRandom } from '../../../../protocol/base/random.ts'

const addresses = Array.from({ length: 8 }, (_, host) => `10.244.1.${host}`)

/** A Service whose rule leads to `ready`, and whose slice also has `ending`. */
function served(number: number, ready: readonly string[], ending: readonly string[]): Served {
  const protocol = number % 2 === 0 ? 'tcp' : 'udp'
  const backends = ready.map((address) => ({ address, port: 8080 }))
  const endpoints = [...ready, ...ending].map((address) => ({ addresses: [address] }))
  return {
    rules: [{ frontend: { address: `10.96.0.${number}`, protocol, port: 80 }, backends, stickySeconds: undefined }],
    slices: [
      {
        metadata: { name: `s${number}` },
        addressType: 'IPv4',
        endpoints,
        ports: [{ protocol: protocol.toUpperCase(), port: 8080 }],
      },
    ],
  }
}

const whole = (all: ReadonlyMap<string, Served>): Reachable =>
  reachable(
    [...all.values()].flatMap(({ rules }) => rules),
    [...all.values()].flatMap(({ slices }) => slices),
  )

const texts = (found: readonly Purge[]): readonly string[] => found.map((purge) => JSON.stringify(purge)).sort()

describe('network / proxy / reach', () => {
  it('forgets the same connections, and knows the same backends, as a look at all Services', () => {
    const random = seededRandom(5)
    const some = (): readonly string[] => addresses.filter(() => random.integer(5) === 0)
    const reach = new Reach()
    const all = new Map<string, Served>()
    for (let turn = 0; turn < 300; turn++) {
      const numbers = [random.integer(6), random.integer(6)]
      const news = new Map(
        numbers.map((number) => [
          `s${number}`,
          random.integer(6) === 0 ? { rules: [], slices: [] } : served(number, some(), some()),
        ]),
      )
      const before = whole(all)
      for (const [owner, now] of news) all.set(owner, now)
      const after = whole(all)
      deepEqual(texts(reach.change(news)), texts(purges(before, after)))
      const backends = new Set([...after.rules].flatMap((rule) => rule.backends.map(({ address }) => address)))
      for (const address of addresses) equal(reach.leadsTo(address), backends.has(address))
    }
  })

  it('of the connections of an earlier life, those to endpoints that are gone are left over', () => {
    const reach = new Reach()
    reach.change(
      new Map([
        ['s0', served(0, ['10.244.1.1'], ['10.244.1.2'])],
        ['s1', served(1, ['10.244.1.4'], [])],
      ]),
    )
    const found = [1, 2, 3].map((host) => ({ protocol: 'tcp', address: `10.244.1.${host}`, port: 8080 }) as const)
    deepEqual(reach.leftOver(found), [{ kind: 'target', target: found[2] }])
  })
})
