// Whole turns to reboot in virtual time: real upgraders over one agreed state, on machines whose systems are played,
// with Nodes, Pods and disruption budgets in a fake API.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { silentLogger } from '../../../../node/base/logger.ts'
import { createClient } from '../../../../node/client/client.ts'
import type { Transport } from '../../../../node/client/types.ts'
import { newWish } from '../../../../node/control/upgrade-routes.ts'
import type { Node } from '../../../../node/objects/generated/core-v1.ts'
import { peerKeyOf, putJson, upgradeKey } from '../../../../node/peer/records.ts'
import { OwnReboot } from '../../../../node/upgrade/reboots/own-reboot.ts'
import { readReboots } from '../../../../node/upgrade/reboots/records.ts'
import type { StationView } from '../../../../node/upgrade/station.ts'
import { Upgrader } from '../../../../node/upgrade/upgrader.ts'
import { featureLevelKey } from '../../../../protocol/state/rows.ts'
import { FakeApi } from '../../../support/api/fake-api.ts'
import { ManualClock } from '../../../support/manual-clock.ts'
import { SingleAgreed } from '../../../support/api/single-agreed.ts'

const names = ['a', 'b', 'c']
const build = { id: 'old', version: 'old', level: 8, processor: 'x64' }
const station: StationView = {
  build,
  packageFile: () => undefined,
  attempt: () => Promise.resolve(undefined),
  begin: () => Promise.resolve(),
  tidy: () => Promise.resolve(),
  fetch: () => Promise.resolve(false),
  keep: () => Promise.reject(new Error('no package is sent')),
  describe: () => Promise.resolve(build),
  release: () => undefined,
}

class Fleet {
  readonly clock = new ManualClock()
  readonly agreed = new SingleAgreed(this.clock)
  readonly api = new FakeApi({ clock: this.clock })
  /** Reboots and evictions, in order. */
  readonly happened: string[] = []
  readonly asking = new Set(names)
  /** By machine: the looks until it is up again. */
  readonly down = new Map<string, number>()
  readonly upgraders = new Map<string, Upgrader>()
  refusal: string | undefined

  constructor(level: number) {
    void this.agreed.commit({
      conditions: [],
      writes: [putJson(featureLevelKey, level), ...names.map((name) => putJson(peerKeyOf(name), { peer: name, name }))],
    })
    for (const name of names) {
      this.api.put('/api/v1/nodes', {
        metadata: { name },
        status: { conditions: [{ type: 'Ready', status: 'True' }] },
      } as Node)
      this.#boot(name)
    }
  }

  get notes(): { readonly [name: string]: string } {
    return readReboots(this.agreed.store).notes
  }

  tainted(): readonly string[] {
    return names.filter((name) => (this.api.get<Node>(`/api/v1/nodes/${name}`)?.spec?.taints ?? []).length > 0)
  }

  #boot(name: string): void {
    const { clock, agreed } = this
    const transport: Transport = {
      watch: this.api.watch.bind(this.api),
      send: (request) => {
        // The fake knows no selectors of fields.
        if (request.query?.['fieldSelector']?.endsWith('=b') === false)
          return Promise.resolve({ metadata: {}, items: [] })
        if (!request.path.endsWith('/eviction')) return this.api.send(request)
        this.happened.push(`evict from ${this.tainted().join()}`)
        return this.api.send({ method: 'DELETE', path: request.path.replace('/eviction', ''), body: {} })
      },
    }
    const reboot = (): Promise<string | undefined> => {
      this.happened.push(`reboot ${name} while ${this.down.size} are down`)
      if (this.refusal === undefined) this.down.set(name, 5)
      return Promise.resolve(this.refusal)
    }
    const system = { bootId: `${name} ${clock.bootMs()}`, wantsReboot: () => this.asking.has(name), reboot }
    const leader = (): string | undefined => names.find((each) => !this.down.has(each))
    this.upgraders.set(
      name,
      new Upgrader({
        store: agreed.store,
        clock,
        logger: silentLogger,
        commit: (transaction) => agreed.commit(transaction),
        self: name,
        isPartial: false,
        members: () =>
          names.map((each) => ({
            peer: each,
            name: each,
            leads: each === leader(),
            votes: true,
            state: this.down.has(each) ? 'gone' : 'alive',
            ready: !this.down.has(each),
          })),
        station: () => Promise.resolve(station),
        fetch: () => Promise.resolve(false),
        ownReboot: new OwnReboot({ clock, logger: silentLogger, system }, []),
        client: createClient(transport),
      }),
    )
  }

  async run(looks: number): Promise<void> {
    for (let count = 0; count < looks; count++) {
      this.clock.advance(10_000)
      for (const name of names.toReversed()) {
        const left = this.down.get(name)
        if (left === undefined) await this.upgraders.get(name)?.look()
        else if (left > 0) this.down.set(name, left - 1)
        else this.#comeBack(name)
      }
    }
  }

  #comeBack(name: string): void {
    this.down.delete(name)
    this.asking.delete(name)
    this.#boot(name)
  }

  /** A ready Pod on b under a budget. */
  guard(disruptionsAllowed: number, isOwned: boolean): void {
    const ownerReferences = isOwned
      ? [{ apiVersion: 'apps/v1', kind: 'ReplicaSet', name: 'db', uid: 'set', controller: true }]
      : []
    const labels = { app: 'db' }
    const pod = {
      metadata: { name: 'db', labels, ownerReferences },
      spec: { nodeName: 'b', containers: [] },
      status: { conditions: [{ type: 'Ready', status: 'True' }] },
    }
    const budget = {
      metadata: { name: 'db' },
      spec: { selector: { matchLabels: labels } },
      status: { disruptionsAllowed },
    }
    this.api.put('/api/v1/namespaces/default/pods', pod)
    this.api.put('/apis/policy/v1/namespaces/default/poddisruptionbudgets', budget)
  }
}

const alone = (name: string): string => `reboot ${name} while 0 are down`

describe('upgrade / reboots / conductor', () => {
  it('all reboot once, one at a time, after what is under a budget has left; then nothing is left of it, and nothing is written', async () => {
    const fleet = new Fleet(8)
    fleet.guard(1, true)
    await fleet.run(70)
    deepEqual(fleet.happened, ['evict from b', ...['b', 'c', 'a'].map(alone)])
    deepEqual([fleet.notes, fleet.tainted()], [{}, []])
    const { commits } = fleet.agreed
    await fleet.run(3)
    equal(fleet.agreed.commits, commits)
  })

  it('the leader is last also if it is the first to notice that its system asks', async () => {
    const fleet = new Fleet(8)
    await fleet.upgraders.get('a')?.look()
    await fleet.run(70)
    deepEqual(fleet.happened, ['b', 'c', 'a'].map(alone))
  })

  it('a budget that allows nothing holds up its machine alone', async () => {
    const fleet = new Fleet(8)
    fleet.guard(0, true)
    await fleet.run(50)
    deepEqual(fleet.happened, ['c', 'a'].map(alone))
    deepEqual(fleet.notes, { b: 'it waits to reboot: the disruption budget default/db lets none of its Pods go' })
  })

  it('a Pod that nobody would replace is never evicted', async () => {
    const fleet = new Fleet(8)
    fleet.guard(1, false)
    await fleet.run(5)
    deepEqual(fleet.happened, [alone('b')])
  })

  it('a reboot that the system refuses is tried once, and told', async () => {
    const fleet = new Fleet(8)
    fleet.refusal = 'a backup inhibits it'
    await fleet.run(30)
    deepEqual([fleet.happened.length, fleet.tainted()], [3, []])
    ok(fleet.notes['a']?.includes('a backup inhibits it'))
  })

  it('nobody reboots beside older versions, or during an upgrade', async () => {
    const [mixed, upgraded] = [new Fleet(7), new Fleet(8)]
    await upgraded.run(1)
    const wish = newWish(
      { ...build, id: 'new' },
      { hash: 'cd'.repeat(32), sizeBytes: 9 },
      upgraded.upgraders.get('a')?.machines() ?? [],
      upgraded.clock.wallMs(),
    )
    await upgraded.agreed.commit({ conditions: [], writes: [putJson(upgradeKey, wish)] })
    for (const fleet of [mixed, upgraded]) await fleet.run(5)
    deepEqual(
      [mixed.happened, mixed.notes['b']],
      [[], 'it waits to reboot: not all machines run a version that takes turns'],
    )
    deepEqual([upgraded.happened, upgraded.notes['b']], [[], 'it waits to reboot: an upgrade is under way'])
  })

  it('an upgrade waits for a machine that reboots', async () => {
    const fleet = new Fleet(8)
    await fleet.run(4)
    const leader = fleet.upgraders.get('a')
    const wish = newWish(
      { ...build, id: 'new' },
      { hash: 'cd'.repeat(32), sizeBytes: 9 },
      leader?.machines() ?? [],
      fleet.clock.wallMs(),
    )
    await fleet.agreed.commit({ conditions: [], writes: [putJson(upgradeKey, wish)] })
    equal(leader?.status()?.waitsFor, 'the reboot of b')
  })

  it('reads the record of version 1', async () => {
    const fleet = new Fleet(8)
    const stored =
      '{"version":1,"turn":{"peer":"b","bootId":"x","stage":"rebooting","sinceMs":5},"leaderNextMs":4,"past":{"c":{"endedMs":3,"failure":"no"}},"notes":{"b":"it reboots"}}'
    await fleet.agreed.commit({ conditions: [], writes: [putJson('/shoal/upgrade/reboots', JSON.parse(stored))] })
    deepEqual(readReboots(fleet.agreed.store), JSON.parse(stored))
  })
})
